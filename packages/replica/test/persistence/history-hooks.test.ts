/** What each kind of history tells its owner, its observer and its change journal. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { counterOf } from '@quorate/protocol/txn/zxid'
import type { DiskHistoryOptions } from '../../src/persistence/disk-history-options.ts'
import { DiskHistory } from '../../src/persistence/disk-history.ts'
import { DisklessHistory } from '../../src/persistence/diskless-history.ts'
import type { ChangeJournal } from '../../src/change-journal/change-journal.ts'
import { folder, historyOptions, proposals, streamOf, treeOf } from './disk-history-fixture.ts'
import { StoredMachine } from './stored-fixture.ts'
import { quietObserver } from '../basic-driver.ts'

const all = proposals(1, [1, 2, 3, 4])
const ignore = (): void => {}

/** Two transactions and a torn log are on disk. `told` returns the calls since its last call. */
function hooked(mode: 'stored' | 'memory') {
  const machine = new StoredMachine()
  machine.cacheBytes = 1 << 20
  machine.start(mode).log(all.slice(0, 2))
  machine.crash()
  machine.disk.install(`${folder}/log.100000003`, Uint8Array.of(1))
  const calls: string[] = []
  const hook =
    (name: string) =>
    (done?: unknown): void => {
      calls.push(name)
      if (typeof done === 'function') done()
    }
  const journal = [
    'start',
    'leaveLog',
    'leaveTree',
    'treeLoaded',
    'logRemoved',
    'flush',
    'ticked',
    'close',
    'abandon',
  ]
  const owner = [
    'failed',
    'abortSnapshot',
    'applied',
    'reported',
    'imageOpening',
    'storeFlushed',
    'checkpointSaved',
  ]
  const hooks = (names: string[]): object =>
    Object.fromEntries(names.map((name) => [name, hook(name)]))
  const options: DiskHistoryOptions = {
    ...historyOptions(machine.disk),
    ...machine.options(mode),
    ...hooks(owner),
    changeJournal: hooks(journal) as ChangeJournal,
    observer: {
      ...quietObserver,
      tailTruncated: hook('tailTruncated'),
      applied: (zxid) => calls.push(`${counterOf(zxid)}`),
      loaded: (_tree, cause) => calls.push(cause),
    },
  }
  return { machine, options, done: hook('done'), told: () => calls.splice(0).join(' ') }
}

for (const kind of ['memory', 'stored', 'diskless'] as const)
  test(`a ${kind} history reports each of its changes`, () => {
    const { machine, options, done, told } = hooked(kind === 'stored' ? kind : 'memory')
    const history = kind === 'diskless' ? new DisklessHistory(options) : new DiskHistory(options)
    const expect = (withDisk: string, without = withDisk): void =>
      assert.equal(told(), kind === 'diskless' ? without : withDisk)
    assert.equal(history.tree.znodes.count, treeOf([]).znodes.count)
    history.start(done)
    expect('start leaveTree reported 1 2 treeLoaded recovered done', '1 2 treeLoaded held done')
    assert.deepEqual([history.acceptedEpoch, history.membershipText], [1, undefined])
    for (const proposal of all.slice(2)) history.append(proposal)
    history.apply(all[2])
    history.ticked()
    history.writeEpoch('acceptedEpoch', 2, done)
    history.whenLogIdle(done)
    expect('3 applied ticked done done')
    history.truncate(all[2].zxid, done)
    expect('tailTruncated done', 'done')
    history.openImage((image) => image.close())
    expect('imageOpening', '')
    const receiver = history.receiveState(all[3].zxid)
    const stream = streamOf(treeOf(all))
    receiver.push(stream, 0, stream.length)
    receiver.install(done)
    expect(
      'leaveLog abortSnapshot leaveTree logRemoved treeLoaded replaced done',
      'abortSnapshot leaveTree treeLoaded held done',
    )
    history.close(done)
    expect('leaveLog abortSnapshot close done', 'done')
    assert.deepEqual(machine.codes, [])
  })

test('the journal is flushed before each write of the store, and the owner is notified after it', () => {
  const { machine, options, told } = hooked('stored')
  const history = new DiskHistory({
    ...options,
    store: { directory: machine.directory, cacheBytes: 1 },
  })
  history.start(ignore)
  assert.equal(told(), 'start leaveTree flush flush reported 1 2 treeLoaded recovered')
  history.append(all[2])
  history.apply(all[2])
  assert.equal(told(), '3 applied flush storeFlushed')
  history.requestCheckpoint()
  history.maintainStore(true)
  assert.equal(told(), 'flush storeFlushed checkpointSaved')
  assert.equal(history.storeStatus()?.checkpointCount, 1)
  history.openFileImage((image) => image.close())
  assert.equal(told(), 'imageOpening storeFlushed')
  machine.held = []
  history.requestCheckpoint()
  history.maintainStore(true)
  history.close(ignore)
  machine.release()
  assert.equal(told(), 'flush leaveLog abortSnapshot close')
})

test('a marker that failed to load counts again once a checkpoint has rewritten it', () => {
  const { machine, options } = hooked('stored')
  const marker = `${folder}/snapshot.100000002`
  machine.disk.install(marker, Uint8Array.of(1))
  const history = new DiskHistory(options)
  history.start(ignore)
  assert.deepEqual([...history.upkeep.unloadable.paths], [marker])
  history.requestCheckpoint()
  history.maintainStore(true)
  assert.deepEqual([...history.upkeep.unloadable.paths], [])
})

for (const History of [DiskHistory, DisklessHistory])
  test(`a ${History.name} fails once if it cannot load, or cannot abort a snapshot`, () => {
    const stream = streamOf(treeOf(all))
    const orphans = Buffer.from(
      Buffer.from(stream).toString('latin1').replaceAll('/n1', '/n/'),
      'latin1',
    )
    for (const cause of ['acceptedEpoch', 'snapshot.0', 'order', 'abort', 'stream']) {
      const { machine, options, done, told } = hooked('memory')
      if (machine.disk.has(`${folder}/${cause}`))
        machine.disk.install(`${folder}/${cause}`, Uint8Array.of(1))
      if (cause === 'order') machine.disk.remove(`${folder}/currentEpoch`)
      const history = new History({
        ...options,
        abortSnapshot: () => assert.notEqual(cause, 'abort'),
      })
      history.start(() => {
        assert.match(cause, /abort|stream/)
        const receiver = history.receiveState(all[3].zxid)
        receiver.push(cause === 'stream' ? orphans : stream, 0, stream.length)
        receiver.install(done)
      })
      assert.equal(
        told()
          .match(/abandon|failed.*/g)
          ?.join(' '),
        History === DiskHistory ? 'abandon failed' : 'failed',
        cause,
      )
      if (history instanceof DiskHistory)
        assert.equal(history.upkeep.copyFailure !== undefined, cause === 'stream')
    }
  })
