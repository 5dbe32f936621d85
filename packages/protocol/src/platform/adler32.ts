/** The checksum of ZooKeeper's logs and snapshots. Every logged byte passes here, and Node does not expose zlib's function (ADR 20). */
import { vectorChecksums } from './vector-checksums.ts'

const modulus = 65_521
/** The measured length from which the vector routine makes up for its copy. */
const vectorBytesMin = 48
/** The sums of this many bytes fit into 32 bits. */
const runBytesMax = 2_048

/** Adler-32 of `bytes[start, end)`, continued from `seed` (1 at the start). */
export function adler32(seed: number, bytes: Uint8Array, start: number, end: number): number {
  const vector = end - start < vectorBytesMin ? null : vectorChecksums()
  if (vector !== null) return vector.run(vector.adler32, seed, bytes, start, end)
  let a = seed & 0xffff
  let b = seed >>> 16
  for (let at = start; at < end; a %= modulus, b %= modulus)
    for (const runEnd = Math.min(end, at + runBytesMax); at < runEnd; at++) {
      a += bytes[at]!
      b += a
    }
  return ((b << 16) | a) >>> 0
}
