/** The uncompressed bytes of a snapshot file, streamed from disk whatever its compression. */
import { type ByteSource, bytesSource } from '../disk/chunk-reader.ts'
import type { Decompressor, GunzipStream } from './compression.ts'
import type { SnapshotFile } from '../disk/data-directories.ts'
import type { Disk, DiskFile } from '../disk/disk.ts'
import { asError, LogError } from '../log-error.ts'
import type { LoadProgress } from '../recovery/sliced-load.ts'
import { SnappyFraming } from './snappy.ts'

export class SnapshotSource implements ByteSource {
  /** The size of the file on disk. */
  readonly fileBytes: number
  readonly #snapshot: SnapshotFile
  readonly #decompressor: Decompressor | undefined
  readonly #file: DiskFile
  readonly #stored: ByteSource = {
    read: (target, start, end) => {
      const count = this.#file.read(target, start, end, this.#position)
      this.#position += count
      return count
    },
  }
  #position = 0
  #snappy: SnappyFraming | undefined
  #block = bytesSource(new Uint8Array(0))
  #gunzip: GunzipStream | undefined

  constructor(disk: Disk, snapshot: SnapshotFile, decompressor: Decompressor | undefined) {
    this.#snapshot = snapshot
    this.#decompressor = decompressor
    this.#file = disk.openForRead(snapshot.path)
    try {
      this.fileBytes = this.#file.size()
    } catch (error) {
      this.#file.close()
      throw error
    }
  }

  get progress(): LoadProgress {
    return { file: this.#snapshot.path, doneBytes: this.#position, totalBytes: this.fileBytes }
  }

  /** @throws LogError SNAPSHOT_COMPRESSION */
  read(target: Uint8Array, start: number, end: number): number {
    const { compression, path } = this.#snapshot
    if (compression === 'none') return this.#stored.read(target, start, end)
    if (compression === 'snappy') return this.#readSnappy(target, start, end)
    try {
      this.#gunzip ??= this.#openGunzip()
      return this.#gunzip.read(target, start, end)
    } catch (cause) {
      const message = `cannot decompress the snapshot: ${asError(cause).message}`
      throw new LogError('SNAPSHOT_COMPRESSION', message, { file: path, cause })
    }
  }

  close(): void {
    this.#gunzip?.close()
    this.#file.close()
  }

  #readSnappy(target: Uint8Array, start: number, end: number): number {
    const framing = (this.#snappy ??= new SnappyFraming(this.#snapshot.path))
    for (;;) {
      const count = this.#block.read(target, start, end)
      if (count > 0 || start === end) return count
      const part = new Uint8Array(framing.wantedBytes)
      const block = framing.take(part.subarray(0, this.#stored.read(part, 0, part.length)))
      if (block === undefined) return 0
      this.#block = bytesSource(block)
    }
  }

  #openGunzip(): GunzipStream {
    const decompressor = this.#decompressor
    if (decompressor === undefined) throw new Error('no gzip decompressor was provided')
    if (decompressor.openGunzip !== undefined) return decompressor.openGunzip(this.#stored)
    const bytes = new Uint8Array(this.fileBytes)
    const count = this.#stored.read(bytes, 0, bytes.length)
    return { ...bytesSource(decompressor.gunzip(bytes.subarray(0, count))), close() {} }
  }
}
