/**
 * Implements the `Platform` port of the I/O-free packages with Node's native code.
 *
 * A native call costs about 150–300 ns, so short spans are handled in TypeScript. The thresholds are the measured break-even points (Node
 * 24, x64): CRC-32 at 110 bytes, Adler-32 at 160, copies at 80, UTF-8 at 14.
 */
import { hash, randomInt } from 'node:crypto'
import { crc32 as nativeCrc32 } from 'node:zlib'
import { adler32, crc32 } from '@quorate/protocol/platform/checksums'
import type { Platform } from '@quorate/protocol/platform/platform'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { seedPathHash } from '@quorate/tree/store/path-hash'
import { progressed } from '../event-loop/progress.ts'
import { vectorAdler32 } from './vector-adler32.ts'
import { vectorCrc32, vectorCrcBytesMin } from './vector-crc32.ts'
import { discardPages } from './discard-pages.ts'

seedPathHash(randomInt(2 ** 32))

const crcNativeFrom = 112
const adlerNativeFrom = 160
const copyNativeFrom = 80
const decodeNativeFrom = 14

/** Compiled when they are first needed. */
let longCrc32: typeof crc32 | undefined
let nativeAdler32: typeof adler32 | undefined

/** Buffer's decoder works on any Uint8Array when it is called as a plain function, which saves making a Buffer. */
const utf8Slice = Buffer.prototype.utf8Slice as (
  this: Uint8Array,
  start: number,
  end: number,
) => string

/** Creating a view costs as much as a short native call, so a span that covers the whole array uses the array itself. */
function span(bytes: Uint8Array, start: number, end: number): Uint8Array {
  return start === 0 && end === bytes.length ? bytes : bytes.subarray(start, end)
}

function zlibCrc32(seed: number, bytes: Uint8Array, start: number, end: number): number {
  return nativeCrc32(span(bytes, start, end), seed)
}

export const nativePlatform: Platform = {
  discard: discardPages,
  crc32(seed, bytes, start, end) {
    if (end - start < crcNativeFrom) return crc32(seed, bytes, start, end)
    if (end - start < vectorCrcBytesMin) return zlibCrc32(seed, bytes, start, end)
    // On ARM, zlib uses the processor's CRC instructions.
    longCrc32 ??= (process.arch === 'x64' && vectorCrc32()) || zlibCrc32
    return longCrc32(seed, bytes, start, end)
  },
  adler32(seed, bytes, start, end) {
    if (end - start < adlerNativeFrom) return adler32(seed, bytes, start, end)
    nativeAdler32 ??= vectorAdler32()
    return nativeAdler32(seed, bytes, start, end)
  },
  sha1(bytes) {
    return hash('sha1', bytes, 'buffer')
  },
  copy(source, start, end, target, at) {
    if (end - start >= copyNativeFrom) {
      target.set(span(source, start, end), at)
      return
    }
    // Copy backwards if a forward copy could overwrite the source. TypedArray.set handles overlap too.
    if (source === target && at > start) {
      for (let i = end - 1; i >= start; i--) target[at + i - start] = source[i]!
      return
    }
    for (let i = start; i < end; i++) target[at++] = source[i]!
  },
  utf8Decode(bytes, start, end) {
    if (end - start < decodeNativeFrom) return utf8Decode(bytes, start, end)
    return utf8Slice.call(bytes, start, end)
  },
  utf8Encode,
  progressed,
}
