/**
 * Reads a byte stream through one sliding buffer, so that a file of any size needs only about one chunk of memory.
 *
 * Callers read fields directly from {@link ChunkReader.bytes} at {@link ChunkReader.position}, after {@link ChunkReader.ensure} has
 * confirmed that the bytes are buffered.
 */
import { adler32 } from '@quorate/protocol/platform/adler32'
import type { DiskFile } from './disk.ts'

/** A sequential source of bytes. */
export interface ByteSource {
  /** Reads into `target[start, end)` and returns the number of bytes read, or 0 at the end of the stream. */
  read(target: Uint8Array, start: number, end: number): number
}

/** A file's bytes from `offset` on. */
export function fileSource(file: DiskFile, offset = 0): ByteSource {
  let position = offset
  return {
    read(target, start, end) {
      const count = file.read(target, start, end, position)
      position += count
      return count
    },
  }
}

/** Bytes in memory. */
export function bytesSource(bytes: Uint8Array): ByteSource {
  let position = 0
  return {
    read(target, start, end) {
      const count = Math.min(end - start, bytes.length - position)
      target.set(bytes.subarray(position, position + count), start)
      position += count
      return count
    },
  }
}

export const chunkBytesDefault = 1_048_576

export class ChunkReader {
  bytes: Uint8Array
  /** The next byte, as an index into {@link bytes}. */
  position = 0
  readonly #source: ByteSource
  #end = 0
  /** The stream's offset of bytes[0]. */
  #base: number
  readonly #isSummed: boolean
  #adler = 1
  #summed = 0

  constructor(
    source: ByteSource,
    options: {
      readonly chunkBytes?: number
      readonly offset?: number
      /** Required if {@link checksum} will be called. */
      readonly isSummed?: boolean
    } = {},
  ) {
    this.#source = source
    this.bytes = new Uint8Array(options.chunkBytes ?? chunkBytesDefault)
    this.#base = options.offset ?? 0
    this.#isSummed = options.isSummed ?? false
  }

  /** The stream's offset of the next byte. */
  get offset(): number {
    return this.#base + this.position
  }

  /** Bytes that can be read without another {@link ensure}. */
  get available(): number {
    return this.#end - this.position
  }

  /** Buffers `length` bytes at {@link position}, possibly moving them to the buffer's start. False if the stream ends first. */
  ensure(length: number): boolean {
    return this.#end - this.position >= length || this.#fill(length)
  }

  /** Adler-32 of everything before {@link position}. */
  checksum(): number {
    if (this.#isSummed && this.#summed < this.position) {
      this.#adler = adler32(this.#adler, this.bytes, this.#summed, this.position)
      this.#summed = this.position
    }
    return this.#adler
  }

  #fill(length: number): boolean {
    this.checksum()
    this.bytes.copyWithin(0, this.position, this.#end)
    this.#base += this.position
    this.#end -= this.position
    this.position = 0
    this.#summed = 0
    while (this.#end < length) {
      if (this.#end === this.bytes.length) this.#grow(length)
      const count = this.#source.read(this.bytes, this.#end, this.bytes.length)
      if (count === 0) return false
      this.#end += count
    }
    return true
  }

  /** The buffer grows with the bytes that have arrived, so a damaged length cannot claim more memory than the stream holds. */
  #grow(length: number): void {
    const doubled = Math.max(2 * this.bytes.length, 64)
    const larger = new Uint8Array(Math.min(doubled, length + chunkBytesDefault))
    larger.set(this.bytes)
    this.bytes = larger
  }
}
