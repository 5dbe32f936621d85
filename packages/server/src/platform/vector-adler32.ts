/**
 * Computes Adler-32 (RFC 1950, section 8.2) sixteen bytes at a time. Every logged byte is checksummed, and Node has no native Adler-32.
 *
 * A block adds its bytes to `a`. To `b` it adds the old `a` once per byte, and each byte multiplied by its distance from the block's end.
 * Leading zeros change neither sum, so each block is aligned to a fixed end address and zero-padded in front to whole vectors.
 */
import { adler32 } from '@quorate/protocol/platform/checksums'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import * as wasm from './web-assembly.ts'

const modulus = 65_521
const vectorBytes = 16
/** The largest block whose weighted sum stays below 2^31. */
const blockBytesMax = 4_096
// Offsets in the routine's memory.
const sumsAt = 0
const weightedAt = 16
const factorsAt = 32
const blockEnd = 2 * blockBytesMax
/** Three vectors, loaded from memory. As constants in the code they would be rebuilt in every iteration. */
const factors = [1, 1, 1, 1, 1, 1, 1, 1, 16, 15, 14, 13, 12, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1]

/** Sums the vectors from its argument up to {@link blockEnd}, in four lanes. */
function compileSums(): wasm.Routine {
  const { get, set, i32, i32x4Add: add, i32x4Dot: dot } = wasm
  // The indexes of the routine's locals. The first is its argument.
  const at = 0
  const low = 1
  const high = 2
  const sums = 3
  const earlierSums = 4
  const weighted = 5
  const ones = 6
  const lowWeights = 7
  const highWeights = 8
  const round = [
    set(low, wasm.i16x8OfLowBytes(wasm.v128Load(get(at)))),
    set(high, wasm.i16x8OfHighBytes(wasm.v128Load(get(at)))),
    set(earlierSums, add(get(earlierSums), get(sums))),
    set(sums, add(get(sums), dot(wasm.i16x8Add(get(low), get(high)), get(ones)))),
    set(low, dot(get(low), get(lowWeights))),
    set(high, dot(get(high), get(highWeights))),
    set(weighted, add(get(weighted), add(get(low), get(high)))),
    set(at, wasm.i32Add(get(at), i32(vectorBytes))),
  ]
  // Each later vector moves a byte sixteen positions further from the end.
  const allWeighted = add(get(weighted), wasm.i32x4ShiftLeft(get(earlierSums), i32(4)))
  return wasm.compile(
    [low, high, sums, earlierSums, weighted, ones, lowWeights, highWeights].map(
      () => wasm.ValueType.v128,
    ),
    [
      ...[ones, lowWeights, highWeights].map((local, i) =>
        set(local, wasm.v128Load(i32(factorsAt + i * vectorBytes))),
      ),
      wasm.doWhile(round, wasm.i32IsLess(get(at), i32(blockEnd))),
      wasm.v128Store(i32(sumsAt), get(sums)),
      wasm.v128Store(i32(weightedAt), allWeighted),
    ],
  )
}

/** @returns the scalar {@link adler32} if this process cannot run WebAssembly vector code */
export function vectorAdler32(): typeof adler32 {
  return ifReadable(() => adler32By(compileSums())) ?? adler32
}

function adler32By({ memory, run }: wasm.Routine): typeof adler32 {
  const block = new Uint8Array(memory)
  const view = new DataView(memory)
  for (const [i, factor] of factors.entries()) view.setInt16(factorsAt + 2 * i, factor, true)
  const lane = (at: number): number => view.getInt32(at, true)
  const total = (at: number): number => lane(at) + lane(at + 4) + lane(at + 8) + lane(at + 12)
  return (seed, bytes, start, end) => {
    let a = seed & 0xffff
    let b = seed >>> 16
    for (let at = start; at < end; at += blockBytesMax) {
      const length = Math.min(end - at, blockBytesMax)
      const firstVector = (blockEnd - length) & -vectorBytes
      for (let i = 0; i < vectorBytes; i += 4) view.setInt32(firstVector + i, 0)
      block.set(
        length === bytes.length ? bytes : bytes.subarray(at, at + length),
        blockEnd - length,
      )
      run(firstVector)
      b = (b + length * a + (total(weightedAt) % modulus)) % modulus
      a = (a + total(sumsAt)) % modulus
    }
    return ((b << 16) | a) >>> 0
  }
}
