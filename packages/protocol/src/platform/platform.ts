import { adler32, crc32, sha1 } from './checksums.ts'
import { utf8Decode, utf8Encode } from './utf8.ts'

/**
 * Functions that the I/O-free packages take from the platform, only for speed. Each has a pure TypeScript default with the same results, so
 * that the same code runs in the simulator. The driver supplies native implementations.
 */
export interface Platform {
  /** CRC-32 (IEEE) of `bytes[start, end)`, continued from `seed` (0 at the start). */
  crc32(seed: number, bytes: Uint8Array, start: number, end: number): number
  /** Adler-32 of `bytes[start, end)`, continued from `seed` (1 at the start). */
  adler32(seed: number, bytes: Uint8Array, start: number, end: number): number
  /** SHA-1 of the whole of `bytes`: 20 bytes. */
  sha1(bytes: Uint8Array): Uint8Array
  /** Copies `source[start, end)` to `target[at, …)`, which must be large enough. */
  copy(source: Uint8Array, start: number, end: number, target: Uint8Array, at: number): void
  utf8Decode(bytes: Uint8Array, start: number, end: number): string
  utf8Encode(text: string): Uint8Array
  /** Returns the memory of an array to the operating system without waiting for the garbage collector. Its contents are lost. */
  discard?(array: ArrayBufferView): void
  /** Long computations call this between their steps, so that a busy server can show its peers that it is alive. It changes no state. */
  progressed?(): void
}

/** Shorter copies are faster byte by byte, because a native copy needs a subarray view. */
const nativeCopyBytesMin = 64

export const purePlatform: Platform = {
  crc32,
  adler32,
  sha1,
  copy(source, start, end, target, at) {
    if (start === 0 && end === source.length) target.set(source, at)
    else if (end - start >= nativeCopyBytesMin) target.set(source.subarray(start, end), at)
    else if (source !== target) for (let i = start; i < end; i++) target[at++] = source[i]!
    else target.copyWithin(at, start, end)
  },
  utf8Decode,
  utf8Encode,
}
