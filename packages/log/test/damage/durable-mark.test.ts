import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { MemoryDisk } from '../../src/disk/memory-disk.ts'
import {
  expectedZxidsOf,
  formatDurableMark,
  readDurableMark,
} from '../../src/damage/durable-mark.ts'
import { readRepairNote } from '../../src/damage/repair-note.ts'

const fixture = (name: string) =>
  readFileSync(new URL(`../fixtures/${name}.version-1`, import.meta.url))
const epochs = { engine: 'zab', epoch: 2, currentEpoch: 2 }
const mark = {
  ...epochs,
  durable: 0x2_0000_0009,
  committed: 0x2_0000_0008,
  epochEnds: [0x1_0000_0005],
  peers: [2, 3],
}

function diskWith(name: string, bytes: Uint8Array): MemoryDisk {
  const disk = new MemoryDisk()
  disk.install(`/d/${name}`, bytes)
  return disk
}

const read = (bytes: Uint8Array) => readDurableMark(diskWith('durableMark', bytes), '/d')

test('a mark of version 1 is read, also with any one byte changed', () => {
  const intact = fixture('durableMark')
  assert.deepEqual(read(intact), mark)
  for (let at = 0; at < intact.length; at++)
    assert.deepEqual(read(intact.with(at, intact[at] ^ (1 << (at % 8)))), mark, `byte ${at}`)
})

test('a write that is torn at any byte leaves the old or the new mark', () => {
  const [old, next] = [mark, { ...mark, durable: mark.durable + 1 }].map((it) =>
    formatDurableMark(it),
  )
  for (let at = 0; at <= old.length; at++) {
    const found = read(Buffer.concat([next.subarray(0, at), old.subarray(at)]))
    assert.ok([0, 1].includes(found!.durable - mark.durable), `byte ${at}`)
  }
})

test('a mark that is missing, cut short or from a later version is no evidence', () => {
  assert.equal(readDurableMark(new MemoryDisk(), '/d'), undefined)
  assert.equal(read(fixture('durableMark').subarray(0, 60)), undefined)
  const later = { ...mark, version: 2 }
  assert.equal(read(formatDurableMark(later)), undefined)
})

test('only committed transactions are expected once another program has changed the epoch', () => {
  assert.equal(expectedZxidsOf(mark, epochs).at(-1), mark.durable)
  assert.equal(expectedZxidsOf(mark, { ...epochs, epoch: 3 }).at(-1), mark.committed)
})

test('the start of an epoch is expected only at the end, and nothing after the end', () => {
  const end = mark.epochEnds[0]
  const start = 0x2_0000_0000
  const expected = (fields: Partial<typeof mark>) => [
    ...new Set(expectedZxidsOf({ ...mark, ...fields }, epochs)),
  ]
  assert.deepEqual(expected({ committed: start }), [end, mark.durable])
  assert.deepEqual(expected({ committed: 0, durable: start }), [end, start])
  assert.deepEqual(expected({ committed: 0, engine: 'raft' }), [])
})

test('a repair note with an invalid field starts a new repair', () => {
  for (const fields of [{ reason: 1 }, { number: 0 }, { number: 1.5 }]) {
    const bytes = Buffer.from(JSON.stringify({ reason: 'a', number: 3, ...fields }))
    assert.equal(readRepairNote(diskWith('repair.json', bytes), '/d')?.number, 1)
  }
})

test('a repair note of version 1 is read, and any part of one still counts', () => {
  const bytes = fixture('repair.json')
  const note = { reason: 'the log is damaged', number: 3, isSetAside: true }
  assert.deepEqual(readRepairNote(diskWith('repair.json', bytes), '/d'), note)
  for (let at = 0; at < bytes.length - 1; at++)
    assert.equal(readRepairNote(diskWith('repair.json', bytes.subarray(0, at)), '/d')?.number, 1)
})
