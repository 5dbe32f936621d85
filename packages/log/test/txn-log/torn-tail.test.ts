import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryDisk } from '../../src/disk/memory-disk.ts'
import { LogFileReader } from '../../src/txn-log/log-file-reader.ts'
import {
  frameLength,
  logHeaderLength,
  unsyncedBytesMax,
  writeLogHeader,
  writeRecord,
} from '../../src/txn-log/log-format.ts'
import type { LogTail } from '../../src/txn-log/torn-tail.ts'
import { concatBytes } from '@quorate/protocol/jute/bytes'
import { createTxn, range } from '../log-builder.ts'

function framed(txn: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(frameLength + txn.length)
  writeRecord(bytes, 0, txn)
  return bytes
}

const emptyLength = framed(createTxn(1, new Uint8Array(0))).length
const record = (zxid: number, length = 200, fill = 7) =>
  framed(createTxn(zxid, new Uint8Array(length - emptyLength).fill(fill)))
/** Like a closeSession, it has only a header. */
const shortest = (zxid: number) => framed(createTxn(zxid).subarray(0, 32))
const junk = (length: number) => new Uint8Array(length).fill(9)
const zeros = (length: number) => new Uint8Array(length)

/** The tail of a log whose first record ends at `offset`. */
function tailOf(parts: readonly Uint8Array[], offset = 512): LogTail {
  const disk = new MemoryDisk()
  const header = zeros(logHeaderLength)
  writeLogHeader(header, 0)
  disk.install('/log.1', concatBytes([header, record(1, offset - logHeaderLength), ...parts]))
  const reader = new LogFileReader(disk, '/log.1')
  while (reader.next());
  assert.equal(reader.tail?.offset, offset)
  return reader.tail
}

function verdictOf({ kind, corruptAfter, isUnexplained }: LogTail): string {
  if (corruptAfter !== undefined && isUnexplained === true) return 'corrupt'
  return isUnexplained === true || corruptAfter !== undefined ? 'unexplained' : kind
}

const holding = (inner: Uint8Array) =>
  framed(createTxn(2, concatBytes([junk(9).fill(0x42), inner])))
const sparse = (byte: number) => framed(createTxn(2, zeros(1_500).with(700, byte)))
const unknownType = framed(createTxn(3).with(30, 99))

// prettier-ignore
const cases: [name: string, verdict: string, parts: () => Uint8Array[], offset?: number][] = [
  ['nothing', 'clean', () => []],
  ['zeros', 'padding', () => [zeros(99)]],
  ['one byte', 'torn', () => [junk(1)]],
  ['a frame without a transaction', 'torn', () => [framed(zeros(0))]],
  ['a frame that is too short for a transaction', 'torn', () => [framed(junk(31)).fill(1, 20, 24)]],
  ['a record without its end', 'torn', () => [record(2).fill(0, 150)]],
  ['a record without a sector', 'torn', () => [record(2, 1_500).fill(0, 512, 1_024)]],
  ['a record with changed bytes', 'corrupt', () => [record(2).fill(1, 90, 99)]],
  ['the shortest record with a changed end', 'corrupt', () => [shortest(2).with(44, 1).fill(9, 12, 16)]],
  ['a record with a changed header', 'corrupt', () => [record(2).fill(9, 28, 44)]],
  ['junk with a plausible length', 'torn', () => [record(2).fill(9, 12)]],
  ['junk with a plausible header', 'torn', () => [record(2).fill(9, 44).with(3, 1)]],
  ['junk before a record', 'damaged', () => [junk(99), record(3)]],
  ['junk before the shortest record', 'damaged', () => [junk(99), shortest(3)]],
  ['junk before an old record', 'torn', () => [junk(99), record(1)]],
  ['junk before a broken record', 'torn', () => [junk(99), record(3).with(99, 1)]],
  ['junk before a record of an unknown type', 'torn', () => [junk(99), unknownType]],
  ['junk before a frame that is too short', 'torn', () => [junk(99), record(3).fill(0xf0, 8, 9)]],
  ['junk before a record and a lost sector', 'damaged', () => [junk(512), record(3, 512), zeros(512)]],
  ['a lost sector before a record', 'torn', () => [zeros(512), record(3)]],
  ['a changed record before a lost sector', 'damaged', () => [record(2, 512).fill(1, 90, 99), zeros(512), record(4)]],
  ['a changed record with four bytes in its first sector', 'damaged', () => [record(2).fill(1, 90, 99), record(3)], 508],
  ['a record that has lost its first five bytes', 'torn', () => [record(2).fill(0, 0, 5), record(3)], 507],
  ['a record that has lost a sector with one bit', 'torn', () => [sparse(4).fill(0, 512, 1_024), record(3)]],
  ['a cut record that holds another', 'torn', () => [holding(record(3)).subarray(0, -9)]],
  ['a record with a longer length', 'damaged', () => [holding(junk(9)).with(9, 1), record(3)]],
  ['a large record with a longer length', 'damaged', () => [record(2, 1_048_576 + 13).with(8, 1), record(3)]],
  ['two bytes that have lost a bit', 'torn', () => [framed(createTxn(2, zeros(1_500).fill(0xff, 9, 12))).with(64, 0x7f).with(66, 0x7f)]],
  ['the longest unsynced write', 'torn', () => [zeros(512), record(3), junk(unsyncedBytesMax - 712)]],
  ['more junk than a write leaves', 'unexplained', () => [junk(unsyncedBytesMax + 1)]],
]

for (const [name, verdict, parts, offset] of cases)
  test(`${name} at the end of a log counts as ${verdict}`, () => {
    assert.equal(verdictOf(tailOf(parts(), offset)), verdict)
  })

test('in a record with a sector of zeros, exactly the changes of one bit are damage', () => {
  for (const before of [0, 0x55, 0xff]) {
    const intact = framed(createTxn(2, zeros(1_500).with(9, before)))
    for (const byte of range(0, 255).filter((it) => it !== before)) {
      const isOneBit = Number.isInteger(Math.log2(byte ^ before))
      const changed = intact.with(64, byte)
      assert.equal(verdictOf(tailOf([changed])), isOneBit ? 'corrupt' : 'torn', `${before} ${byte}`)
      if (!isOneBit) continue
      for (const framing of [11, -1])
        assert.equal(verdictOf(tailOf([changed.with(framing, 1)])), 'torn')
    }
  }
})

const tornWrites: [name: string, verdict: string, parts: Uint8Array[]][] = [
  ['the start of a record', 'corrupt', [record(3).subarray(0, 13)]],
  ['a lost sector and a record', 'damaged', [zeros(1_200), record(4)]],
]

for (const [name, verdict, following] of tornWrites) {
  test(`a flipped bit in a record is noticed although ${name} follows`, () => {
    for (const [intact, offsets] of [
      [record(2), range(0, 199)],
      [sparse(4), [...range(0, 3), ...range(8, 11), -1]],
    ] as const)
      for (const at of offsets)
        for (const bit of range(0, 7)) {
          const tail = tailOf([intact.with(at, intact.at(at)! ^ (1 << bit)), ...following])
          const found = tail.kind === 'damaged' ? 'damaged' : verdictOf(tail)
          assert.equal(found, verdict, `bit ${bit} of byte ${at} in ${intact.length} bytes`)
        }
  })

  test(`a record that has lost a sector is torn although ${name} follows`, () => {
    // The last sector of the first one has only its end marker.
    for (const intact of [record(2, 1_025), record(2, 1_500), sparse(4)])
      for (const at of [0, 512, 1_024].filter((it) =>
        intact.subarray(it, it + 512).some(Boolean),
      )) {
        const tail = tailOf([intact.slice().fill(0, at, at + 512), ...following])
        assert.equal(verdictOf(tail), 'torn', `the sector at ${at} of ${intact.length} bytes`)
      }
  })
}

test('lost sectors that change a checksum as one bit would are torn if the start of a record follows', () => {
  const intact = framed(createTxn(2, zeros(3_000).with(700, 1).with(1_500, 1).with(2_300, 1)))
  const torn = intact.fill(0, 512, 1_024).fill(0, 2_048, 2_560)
  assert.equal(verdictOf(tailOf([torn, record(3).subarray(0, 30)])), 'torn')
})
