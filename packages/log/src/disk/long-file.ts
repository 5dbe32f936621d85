/**
 * A long file that is written from its beginning to its end, and synced as it grows.
 *
 * A disk that is handed hundreds of megabytes in one sync does little else until it has them, and the syncs of the log, for which
 * clients wait, take their turn behind it.
 */
import type { DiskFile, Done } from './disk.ts'

const syncedBytes = 4 * 1_048_576

export class LongFile {
  readonly #file: DiskFile
  #position = 0
  #unsyncedBytes = 0

  /** @param file an empty one */
  constructor(file: DiskFile) {
    this.#file = file
  }

  /** Bytes that were written. */
  get position(): number {
    return this.#position
  }

  /** Appends `bytes`, which may not change until `done` is called. */
  write(bytes: Uint8Array, done: Done): void {
    this.#file.write(bytes, 0, bytes.length, this.#position, (error) => {
      if (error !== undefined) return done(error)
      this.#position += bytes.length
      this.#unsyncedBytes += bytes.length
      if (this.#unsyncedBytes < syncedBytes) done()
      else this.sync(done)
    })
  }

  sync(done: Done): void {
    this.#unsyncedBytes = 0
    this.#file.sync(done)
  }

  close(): void {
    this.#file.close()
  }
}
