/**
 * Computes the CRC-32 of long spans sixteen bytes at a time. The tree's digest and the change journal both checksum every value, and Node's
 * own function uses no vector instructions on x64.
 *
 * x^300 + x^155 + x^117 + x^89 + 1 is a multiple of the CRC's polynomial, and so is its eighth power, whose terms are whole bytes apart.
 * Dividing a block by that leaves its CRC unchanged, and takes four XORs per vector (Russell, "Chorba", 2024). Only the remainder then goes
 * through lookup tables. Leading zeros change nothing, so each block is aligned to a fixed end address.
 */
import { crc32 } from '@quorate/protocol/platform/checksums'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import * as wasm from './web-assembly.ts'

const vectorBytes = 16
/** A byte of the quotient is added to the bytes that are this much later. */
const distances = [145, 183, 211, 300]
const remainderBytes = 304
const blockBytesMax = 16_384
/** Offsets in the routine's memory. It begins with one table for each byte of a vector. */
const tableBytes = 1_024
const crcAt = vectorBytes * tableBytes
const blockEnd = 3 * blockBytesMax
/** Shorter spans have no quotient. */
export const vectorCrcBytesMin: number = remainderBytes + 1

/** Its argument is the start of the block. It continues the CRC's register at {@link crcAt}. */
function compileCrc(): wasm.Routine {
  const { get, set, i32, i32Add: add, i32Xor: xor, i32Load: load } = wasm
  // The indexes of the routine's locals. The first is its argument.
  const start = 0
  // `at` is always `remainderBytes` before the current vector, because the offset of a load cannot be negative.
  const at = 1
  const crc = 2
  const zeros = 3
  const until = (end: wasm.Code, ...body: wasm.Code[]): wasm.Code =>
    wasm.doWhile([...body, set(at, add(get(at), i32(vectorBytes)))], wasm.i32IsLess(get(at), end))
  const divided = [0, ...distances]
    .map((distance) => wasm.v128Load(get(at), remainderBytes - distance))
    .reduce((a, b) => wasm.v128Xor(a, b))
  const lookups = Array.from({ length: vectorBytes }, (_, table) => {
    const index = vectorBytes - 1 - table
    const byte =
      index < 4
        ? wasm.i32And(wasm.i32ShiftRight(get(crc), i32(8 * index)), i32(0xff))
        : wasm.i32LoadByte(get(at), index)
    return load(wasm.i32ShiftLeft(byte, i32(2)), table * tableBytes)
  })
  const before = (bytes: number): wasm.Code => wasm.i32Subtract(get(start), i32(bytes))
  return wasm.compile(
    [wasm.ValueType.i32, wasm.ValueType.i32, wasm.ValueType.v128],
    [
      wasm.i32Store(get(start), xor(load(get(start)), load(i32(crcAt)))),
      set(at, before(remainderBytes + vectorBytes)),
      until(get(start), wasm.v128Store(get(at), get(zeros))),
      set(at, wasm.i32And(before(remainderBytes), i32(0x1_0000 - vectorBytes))),
      until(i32(blockEnd - 2 * remainderBytes), wasm.v128Store(get(at), divided, remainderBytes)),
      // The remainder moves behind the block, so that it is not read as a part of the quotient.
      until(
        i32(blockEnd - remainderBytes),
        wasm.v128Store(get(at), divided, 2 * remainderBytes),
        wasm.v128Store(get(at), get(zeros), remainderBytes),
      ),
      set(at, i32(blockEnd)),
      until(
        i32(blockEnd + remainderBytes),
        set(crc, xor(get(crc), load(get(at)))),
        set(
          crc,
          lookups.reduce((a, b) => xor(a, b)),
        ),
      ),
      wasm.i32Store(i32(crcAt), get(crc)),
    ],
  )
}

/** @returns undefined if this process cannot run WebAssembly vector code */
export function vectorCrc32(): typeof crc32 | undefined {
  return ifReadable(() => crc32By(compileCrc()))
}

function crc32By({ memory, run }: wasm.Routine): typeof crc32 {
  const block = new Uint8Array(memory)
  const view = new DataView(memory)
  for (let byte = 0; byte < 256; byte++)
    view.setInt32(4 * byte, ~crc32(-1, Uint8Array.of(byte), 0, 1), true)
  for (let at = tableBytes; at < crcAt; at += 4) {
    const shorter = view.getInt32(at - tableBytes, true)
    view.setInt32(at, view.getInt32(4 * (shorter & 0xff), true) ^ (shorter >>> 8), true)
  }
  return (seed, bytes, start, end) => {
    let at = start
    view.setInt32(crcAt, ~seed, true)
    while (end - at >= vectorCrcBytesMin) {
      const length = Math.min(end - at, blockBytesMax)
      // Copying a little more, such as the rest of a transaction, is faster than making a view.
      if (bytes.length - length <= remainderBytes) block.set(bytes, blockEnd - length - at)
      else block.set(bytes.subarray(at, at + length), blockEnd - length)
      run(blockEnd - length)
      at += length
    }
    return crc32(~view.getInt32(crcAt, true), bytes, at, end)
  }
}
