/** Compressed snapshots: gzip in native code, on Node's thread pool while a snapshot is written. */
import { createGzip, gunzipSync } from 'node:zlib'
import type { ByteSource } from '@quorate/log/disk/chunk-reader'
import type { Compressor, Decompressor, GunzipStream } from '@quorate/log/snapshot/compression'
import { Gunzip } from 'minizlib'

export const nativeDecompressor: Decompressor = {
  gunzip: (bytes) => gunzipSync(bytes),
  openGunzip: (compressed) => new NativeGunzipStream(compressed),
}

/** Deflate expands by a factor of 1,032 at most, so one read yields no more than 17 MB. */
const inputBytes = 16_384

/** Node's zlib streams are asynchronous and the snapshot reader is not; minizlib drives the same native code synchronously. */
class NativeGunzipStream implements GunzipStream {
  readonly #compressed: ByteSource
  readonly #gunzip = new Gunzip({})
  readonly #input = Buffer.allocUnsafe(inputBytes)
  #output: Buffer[] = []
  /** The next unread byte is `#output[#chunkIndex][#chunkOffset]`. */
  #chunkIndex = 0
  #chunkOffset = 0
  #hasEnded = false
  #failure: unknown

  constructor(compressed: ByteSource) {
    this.#compressed = compressed
    this.#gunzip.on('data', (chunk) => this.#output.push(chunk))
    this.#gunzip.on('error', (error) => (this.#failure ??= error))
  }

  read(target: Uint8Array, start: number, end: number): number {
    for (;;) {
      const chunk = this.#output[this.#chunkIndex]
      if (chunk === undefined) {
        if (this.#hasEnded) return 0
        this.#inflate()
      } else if (this.#chunkOffset === chunk.length) {
        this.#chunkIndex++
        this.#chunkOffset = 0
      } else {
        const count = Math.min(end - start, chunk.length - this.#chunkOffset)
        chunk.copy(target, start, this.#chunkOffset, this.#chunkOffset + count)
        this.#chunkOffset += count
        return count
      }
    }
  }

  close(): void {
    this.#gunzip.close()
  }

  #inflate(): void {
    this.#output = []
    this.#chunkIndex = 0
    const count = this.#compressed.read(this.#input, 0, inputBytes)
    this.#hasEnded = count === 0
    if (this.#hasEnded) this.#gunzip.end()
    else this.#gunzip.write(this.#input.subarray(0, count))
    if (this.#failure !== undefined) throw this.#failure
  }
}

/** A compressor for one snapshot. */
export function newGzipCompressor(): Compressor {
  const gzip = createGzip()
  let output: Buffer[] = []
  let failed: ((error: Error) => void) | undefined
  gzip.on('data', (chunk: Buffer) => output.push(chunk))
  gzip.on('error', (error) => failed?.(error))
  return {
    compress(bytes, start, end, isLast, done) {
      const finish = (error?: Error | null): void => {
        const compressed = Buffer.concat(output)
        output = []
        failed = undefined
        done(error ?? undefined, compressed)
      }
      failed = finish
      const part = bytes.subarray(start, end)
      if (isLast) {
        gzip.once('end', finish)
        gzip.end(part)
      } else gzip.write(part, finish)
    },
  }
}
