import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import type { PausedLoad } from '@quorate/log/recovery/sliced-load'
import { range } from '../../../log/test/log-builder.ts'
import { proposals, started, stateOf, streamOf, TestLedger, treeOf } from './disk-ledger-fixture.ts'
import { StoredMachine } from './stored-fixture.ts'

function pacedLedger() {
  const disk = new MemoryDisk()
  const paused: PausedLoad[] = []
  const member = started(disk, { loadSliceBytes: 1_000, pauseLoad: (load) => paused.push(load) })
  function finish(): number {
    let slices = 0
    for (; paused.length > 0; slices++) paused.shift()!.resume()
    return slices
  }
  return { disk, member, paused, finish }
}

test('a received snapshot is loaded in slices, and each slice is reported', () => {
  const { disk, member, finish } = pacedLedger()
  const tree = treeOf(proposals(1, range(1, 200)))
  const stream = streamOf(tree)
  const receiver = member.ledger.receiveState(tree.lastZxid)
  receiver.push(stream, 0, stream.length)
  let isInstalled = false
  let reports = 0
  receiver.install(
    () => (isInstalled = true),
    () => reports++,
  )
  assert.equal(isInstalled, false)
  assert.equal(member.ledger.lastZxid, 0, 'the old history stands until the load is complete')
  const slices = finish()
  assert.ok(slices >= 15, `${slices} slices`)
  assert.equal(reports, slices)
  assert.ok(isInstalled)
  assert.equal(stateOf(member.ledger.tree), stateOf(tree))
  assert.equal(stateOf(started(disk).ledger.tree), stateOf(tree))
})

test('no image is opened during a load, and a failure ends the load at once', () => {
  for (const mode of ['stored', 'memory'] as const) {
    const machine = new StoredMachine()
    const member = started(machine.disk, { ...machine.options(mode), pauseLoad() {} })
    member.replace(treeOf(proposals(1, range(1, 9))))
    for (const method of ['openImage', 'openFileImage'] as const)
      member.ledger[method](() => assert.fail('there is no tree'))
    member.ledger.upkeep.failStore('test')
    assert.deepEqual([machine.disk.openCount, machine.openCount], [0, 0])
  }
})

test('a replay into a store pauses after each slice, and writes only when the cache is full', () => {
  const machine = new StoredMachine()
  const logged = proposals(1, range(1, 6))
  machine.cacheBytes = 1 << 20
  machine.start().log(logged)
  machine.crash()
  const paused: PausedLoad[] = []
  const { ledger } = new TestLedger(machine.disk, {
    ...machine.options(),
    loadSliceBytes: 2 * logged[0].bytes.length,
    pauseLoad: (load) => paused.push(load),
  })
  ledger.start(() => {})
  for (const load of paused) load.resume()
  // One pass checks the log, and another applies it.
  assert.deepEqual([paused.length, ledger.storeStatus()?.storedZxid], [6, 0])
})

test('a crash between two slices leaves the old history', () => {
  const { disk, member, paused } = pacedLedger()
  const old = proposals(1, [1, 2])
  member.log(old)
  assert.equal(member.replace(treeOf(proposals(2, range(1, 200)))), false)
  paused.shift()!.resume()
  assert.equal(stateOf(started(disk).ledger.tree), stateOf(treeOf(old)))
})

test('the snapshot and the log are both reloaded in slices after a truncation', () => {
  const { disk, member, paused } = pacedLedger()
  const ledger = proposals(1, range(1, 200))
  member.log(ledger.slice(0, 100))
  member.snapshot(disk)
  member.log(ledger.slice(100))
  let outcome: boolean | undefined
  member.ledger.truncate(ledger[189].zxid, (isDone) => (outcome = isDone))
  const kinds = new Set<string>()
  while (paused.length > 0) {
    assert.equal(outcome, undefined)
    const load = paused.shift()!
    const { progress } = load
    assert.ok(progress.doneBytes > 0 && progress.doneBytes <= progress.totalBytes)
    kinds.add(/(\w+)\.\w+$/.exec(progress.file)![1])
    load.resume()
  }
  assert.deepEqual([...kinds], ['snapshot', 'log'])
  assert.equal(outcome, true)
  assert.equal(stateOf(member.ledger.tree), stateOf(treeOf(ledger.slice(0, 190))))
})
