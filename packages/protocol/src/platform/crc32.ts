/** The checksum of the tree's digest and of the change journal. */
import { crc32 as zlibCrc32 } from 'node:zlib'
import { shortCrc32 } from './short-crc32.ts'

/** The measured length from which zlib's speed makes up for the cost of calling it. */
const zlibBytesMin = 256

/** CRC-32 (IEEE 802.3) of `bytes[start, end)`, continued from `seed` (0 at the start). */
export function crc32(seed: number, bytes: Uint8Array, start: number, end: number): number {
  if (end - start < zlibBytesMin) return shortCrc32(seed, bytes, start, end)
  return zlibCrc32(bytes.subarray(start, end), seed >>> 0)
}
