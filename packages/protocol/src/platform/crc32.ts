/** The checksum of the tree's digest and of the change journal. Node's own function uses no vector instructions on x64. */
import { shortCrc32 } from './short-crc32.ts'
import { vectorChecksums } from './vector-checksums.ts'

/** The measured length from which the vector routine makes up for its copy. */
const vectorBytesMin = 48

/** CRC-32 (IEEE 802.3) of `bytes[start, end)`, continued from `seed` (0 at the start). */
export function crc32(seed: number, bytes: Uint8Array, start: number, end: number): number {
  const vector = end - start < vectorBytesMin ? null : vectorChecksums()
  if (vector === null) return shortCrc32(seed, bytes, start, end)
  return vector.run(vector.crc32, seed, bytes, start, end)
}
