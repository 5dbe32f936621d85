/**
 * A large file that is written sequentially and fsynced periodically as it grows.
 *
 * A single fsync of hundreds of megabytes would keep the disk busy and delay the fsyncs of the log, which clients are waiting for.
 */
import type { Done, WritableFile } from './disk.ts'

const unsyncedBytesDefault = 4 * 1_048_576

export class LongFile {
  readonly #file: WritableFile
  #position = 0
  #unsyncedBytes = 0

  /** @param file an empty file */
  constructor(file: WritableFile) {
    this.#file = file
  }

  /** Bytes that were written. */
  get position(): number {
    return this.#position
  }

  /** Appends `bytes`, which must not change until `done` is called. */
  write(bytes: Uint8Array, done: Done, unsyncedBytesMax: number = unsyncedBytesDefault): void {
    this.#file.write(bytes, 0, bytes.length, this.#position, (error) => {
      if (error !== undefined) return done(error)
      this.#position += bytes.length
      this.#unsyncedBytes += bytes.length
      if (this.#unsyncedBytes < unsyncedBytesMax) done()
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
