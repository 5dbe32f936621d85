/** The checksum of ZooKeeper's logs and snapshots. Every logged byte passes here, and Node does not expose zlib's function (ADR 20). */
import { ifReadable } from './if-readable.ts'
import { loadVectorAdler32, vectorBytesMax, type VectorAdler32 } from './vector-adler32.ts'

const modulus = 65_521
/** The measured length from which the vector routine makes up for its copy. */
const vectorBytesMin = 128

/** Compiled when it is first needed. It is null without WebAssembly (`--jitless`), or with too little address space (`ulimit -v`). */
let vector: VectorAdler32 | null | undefined

/** Adler-32 of `bytes[start, end)`, continued from `seed` (1 at the start). */
export function adler32(seed: number, bytes: Uint8Array, start: number, end: number): number {
  let sum = seed
  for (let at = start; at < end; at += vectorBytesMax)
    sum = addBlock(sum, bytes, at, Math.min(end, at + vectorBytesMax))
  return sum >>> 0
}

function addBlock(sum: number, bytes: Uint8Array, start: number, end: number): number {
  if (end - start < vectorBytesMin) return addBytes(sum, bytes, start, end)
  if (vector === undefined) vector = ifReadable(loadVectorAdler32) ?? null
  if (vector === null) return addBytes(sum, bytes, start, end)
  vector.block.set(end - start === bytes.length ? bytes : bytes.subarray(start, end))
  return vector.adler32(sum, end - start)
}

function addBytes(sum: number, bytes: Uint8Array, start: number, end: number): number {
  let a = sum & 0xffff
  let b = sum >>> 16
  for (let at = start; at < end; at++) {
    a += bytes[at]!
    b += a
  }
  return ((b % modulus) << 16) | (a % modulus)
}
