import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { StateImage } from '@quorate/consensus/engine/engine-ports'
import { listLogs } from '@quorate/log/disk/data-directories'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { folder, holdSyncs, proposals, streamOf, treeOf } from './disk-ledger-fixture.ts'
import { checkpoint, codeOf, commit, failing, filesOf, StoredMachine } from './stored-fixture.ts'

const all = proposals(1, [1, 2, 3, 4])

function running() {
  const machine = new StoredMachine()
  const member = machine.start()
  return { machine, member, ledger: member.ledger }
}

test('a checkpoint waits for the fsync that covers it, and only a checkpoint rolls the log', () => {
  const { machine, member, ledger } = running()
  const syncs = holdSyncs(machine.disk, (path) => path.includes('/log.'))
  ledger.append(all[0])
  ledger.sync(() => {})
  ledger.append(all[1])
  for (const { bytes } of all.slice(0, 2)) ledger.tree.apply(bytes, 0, bytes.length)
  checkpoint(member)
  machine.held = []
  for (const state of ['awaiting-log', 'saving']) {
    syncs.shift()!()
    assert.equal(ledger.checkpointState, state)
  }
  machine.release()
  for (const proposal of all.slice(2)) {
    ledger.append(proposal)
    ledger.apply(proposal)
    assert.equal(ledger.checkpointState, 'idle')
    if (proposal === all[3]) {
      checkpoint(member)
      assert.equal(ledger.checkpointState, 'awaiting-log')
    }
    syncs.shift()!()
  }
  assert.equal(listLogs(machine.disk, folder).length, 2)
})

test('between terms, a checkpoint waits for a transaction that is known to be committed', () => {
  const { ledger } = running()
  const checkpointCounts = [false, true, false].map((isCommitted, at) => {
    ledger.append(all[at])
    ledger.sync(() => {})
    ledger.requestCheckpoint()
    ledger.apply(all[at], isCommitted)
    assert.equal(ledger.isCatchingUp, isCommitted)
    return ledger.storeStatus()!.checkpointCount
  })
  assert.deepEqual(checkpointCounts, [0, 1, 1])
})

test('an export that is cancelled or outlives its store leaves nothing open, and calls nobody', () => {
  for (const end of ['queued', 'exporting', 'closed', 'failed', 'fallback']) {
    const { machine, member, ledger } = running()
    let other: StateImage | undefined
    let exportCount = 0
    machine.fault = (operation) => void (operation === 'exportFiles' && exportCount++)
    if (end === 'fallback') {
      machine.fault = failing('exportFiles', 1)
      ledger.openImage((image) => (other = image))
    } else machine.held = []
    if (end === 'queued' || end === 'closed') commit(member, all.slice(0, 1))
    const opening = ledger.openFileImage(() => assert.fail(end))!
    if (end === 'closed') ledger.close(() => {})
    else if (end === 'failed') {
      machine.held!.shift()!()
      ledger.upkeep.failStore('test')
      assert.ok(machine.disk.has(`${folder}/checkStore`))
    } else opening.cancel()
    other?.close()
    machine.release()
    assert.equal(machine.openCount, end === 'closed' || end === 'failed' ? 0 : 1, end)
    assert.equal(exportCount, end === 'exporting' || end === 'failed' ? 1 : 0, end)
  }
})

test('an image of files waits for each read, and holds back checkpoints until it is closed', () => {
  const { machine, member, ledger } = running()
  const images: StateImage[] = []
  const steps = (machine.held = [] as (() => void)[])
  for (let count = 0; count < 2; count++) ledger.openFileImage((image) => images.push(image))
  while (images.length < 2) steps.pop()!()
  const ready: number[] = []
  for (const [index, image] of images.entries()) {
    image.writeNext(new JuteWriter(), 1)
    assert.ok(image.writeNext(new JuteWriter(), 1) && image.waitsForDisk!(() => ready.push(index)))
    images[0].close()
  }
  machine.release()
  checkpoint(member)
  assert.deepEqual([ready, machine.openCount, ledger.checkpointState], [[1], 2, 'saving'])
})

test('received files drain once, and a failed write ends their transfer at the next bytes', () => {
  const stream = filesOf(proposals(1, [1, 2, 3, 4], 'a'.repeat(5_000)))
  for (const isHeld of [true, false]) {
    const { machine, ledger } = running()
    const receiver = ledger.receiveState(all[3].zxid)
    const queued: number[] = []
    receiver.onDrained = () => queued.push(receiver.queuedBytes)
    if (isHeld) machine.held = []
    machine.fault = failing('writeFile', 1)
    assert.equal(receiver.push(new Uint8Array(0), 0, 0), -1)
    receiver.push(stream, 0, stream.length - 1)
    machine.release()
    assert.deepEqual(queued, isHeld ? [0] : [])
    assert.throws(() => receiver.push(stream, stream.length - 1, stream.length), {
      code: 'STORE_COPY_FAILED',
    })
  }
})

test('an abort discards a transfer, but not an installation', () => {
  for (const stream of [filesOf(all), streamOf(treeOf(all))])
    for (const isInstalling of [true, false]) {
      const { machine, ledger } = running()
      const receiver = ledger.receiveState(all[3].zxid)
      machine.held = []
      receiver.push(stream, 0, stream.length)
      if (isInstalling) receiver.install(assert.ifError)
      receiver.abort()
      machine.release()
      assert.deepEqual(
        [ledger.lastZxid > 0, machine.openCount, machine.disk.openCount],
        [isInstalling, 1, 0],
      )
    }
})

test('applied nodes are evicted, and a failed prefetch fails the history before its caller', () => {
  for (const count of [0, 1]) {
    const { machine, member, ledger } = running()
    commit(member, all)
    machine.fault = failing('prefetch', count)
    const seen: number[] = []
    ledger.tree.storage!.prefetch([utf8Encode('/n100000001')], () =>
      seen.push(member.failures.length),
    )
    assert.deepEqual(seen, [count])
  }
})

test('a failed read in a callback fails the history, and any other exception is passed on', () => {
  for (const method of ['sync', 'openFileImage'] as const) {
    const { machine, member, ledger } = running()
    commit(member, all.slice(0, 1))
    ledger.maintainStore(true)
    machine.fault = failing('get', Infinity)
    ledger[method](() => ledger.tree.apply(all[1].bytes, 0, all[1].bytes.length))
    assert.deepEqual(member.failures.map(codeOf), ['STORE_FAILED'])
    assert.throws(() => running().ledger[method](() => assert.fail('a bug')), /a bug/)
  }
})

test('an acknowledgement waits only for a write in flight, and never follows a failure', () => {
  const { machine, member, ledger } = running()
  let count = 0
  ledger.append(all[0])
  ledger.tree.apply(all[0].bytes, 0, all[0].bytes.length)
  ledger.sync(() => count++)
  machine.held = []
  commit(member, all.slice(1, 3))
  ledger.sync(() => ledger.upkeep.failStore('test'))
  ledger.sync(() => count++)
  machine.release()
  assert.deepEqual([count, member.failures.length], [1, 1])
})

test('a stop waits for the write in flight through any tick, and saves no checkpoint', () => {
  const { machine, member, ledger } = running()
  commit(member, all)
  machine.held = []
  checkpoint(member)
  ledger.close(() => {})
  ledger.ticked()
  assert.equal(machine.openCount, 1)
  machine.release()
  assert.deepEqual([machine.openCount, machine.directory.listCheckpoints()], [0, [0]])
})

test('a write that a failure elsewhere cuts short does not make the next start check the store', () => {
  const { machine, member, ledger } = running()
  machine.held = []
  commit(member, all.slice(0, 1))
  ledger.append(all[3])
  machine.release()
  assert.equal(machine.disk.has(`${folder}/checkStore`), false)
})

test('changes that fill the cache are flushed without waiting for a tick', () => {
  const { member, ledger } = running()
  commit(member, proposals(1, [1, 2], 'a'.repeat(1_048_576)))
  assert.equal(ledger.storeStatus()?.flushCount, 2)
})
