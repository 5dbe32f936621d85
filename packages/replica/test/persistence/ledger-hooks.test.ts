/** What each kind of ledger tells its owner, its observer and its change journal. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { counterOf } from '@quorate/protocol/txn/zxid'
import type { DiskLedgerOptions } from '../../src/persistence/disk-ledger-options.ts'
import { DiskLedger } from '../../src/persistence/disk-ledger.ts'
import { DisklessLedger } from '../../src/persistence/diskless-ledger.ts'
import type { ChangeJournal } from '../../src/change-journal/change-journal.ts'
import { folder, ledgerOptions, proposals, streamOf, treeOf } from './disk-ledger-fixture.ts'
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
  const options: DiskLedgerOptions = {
    ...ledgerOptions(machine.disk),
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
    const ledger = kind === 'diskless' ? new DisklessLedger(options) : new DiskLedger(options)
    const expect = (withDisk: string, without = withDisk): void =>
      assert.equal(told(), kind === 'diskless' ? without : withDisk)
    assert.equal(ledger.tree.znodes.count, treeOf([]).znodes.count)
    ledger.start(done)
    expect('start leaveTree reported 1 2 treeLoaded recovered done', '1 2 treeLoaded held done')
    assert.deepEqual([ledger.acceptedEpoch, ledger.membershipText], [1, undefined])
    for (const proposal of all.slice(2)) ledger.append(proposal)
    ledger.apply(all[2])
    ledger.ticked()
    ledger.writeEpoch('acceptedEpoch', 2, done)
    ledger.whenLogIdle(done)
    expect('3 applied ticked done done')
    ledger.truncate(all[2].zxid, done)
    expect('tailTruncated done', 'done')
    ledger.openImage((image) => image.close())
    expect('imageOpening', '')
    const receiver = ledger.receiveState(all[3].zxid)
    const stream = streamOf(treeOf(all))
    receiver.push(stream, 0, stream.length)
    receiver.install(done)
    expect(
      'leaveLog abortSnapshot leaveTree logRemoved treeLoaded replaced done',
      'abortSnapshot leaveTree treeLoaded held done',
    )
    ledger.close(done)
    expect('leaveLog abortSnapshot close done', 'done')
    assert.deepEqual(machine.codes, [])
  })

test('the journal is flushed before each write of the store, and the owner is notified after it', () => {
  const { machine, options, told } = hooked('stored')
  const ledger = new DiskLedger({
    ...options,
    store: { directory: machine.directory, cacheBytes: 1 },
  })
  ledger.start(ignore)
  assert.equal(told(), 'start leaveTree flush flush reported 1 2 treeLoaded recovered')
  ledger.append(all[2])
  ledger.apply(all[2])
  assert.equal(told(), '3 applied flush storeFlushed')
  ledger.requestCheckpoint()
  ledger.maintainStore(true)
  assert.equal(told(), 'flush storeFlushed checkpointSaved')
  assert.equal(ledger.storeStatus()?.checkpointCount, 1)
  ledger.openFileImage((image) => image.close())
  assert.equal(told(), 'imageOpening storeFlushed')
  machine.held = []
  ledger.requestCheckpoint()
  ledger.maintainStore(true)
  ledger.close(ignore)
  machine.release()
  assert.equal(told(), 'flush leaveLog abortSnapshot close')
})

test('a marker that failed to load counts again once a checkpoint has rewritten it', () => {
  const { machine, options } = hooked('stored')
  const marker = `${folder}/snapshot.100000002`
  machine.disk.install(marker, Uint8Array.of(1))
  const ledger = new DiskLedger(options)
  ledger.start(ignore)
  assert.deepEqual([...ledger.upkeep.unloadable.paths], [marker])
  ledger.requestCheckpoint()
  ledger.maintainStore(true)
  assert.deepEqual([...ledger.upkeep.unloadable.paths], [])
})

for (const Ledger of [DiskLedger, DisklessLedger])
  test(`a ${Ledger.name} fails once if it cannot load, or cannot abort a snapshot`, () => {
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
      const ledger = new Ledger({
        ...options,
        abortSnapshot: () => assert.notEqual(cause, 'abort'),
      })
      ledger.start(() => {
        assert.match(cause, /abort|stream/)
        const receiver = ledger.receiveState(all[3].zxid)
        receiver.push(cause === 'stream' ? orphans : stream, 0, stream.length)
        receiver.install(done)
      })
      assert.equal(
        told()
          .match(/abandon|failed.*/g)
          ?.join(' '),
        Ledger === DiskLedger ? 'abandon failed' : 'failed',
        cause,
      )
      if (ledger instanceof DiskLedger)
        assert.equal(ledger.upkeep.copyFailure !== undefined, cause === 'stream')
    }
  })
