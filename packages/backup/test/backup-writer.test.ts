import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { StoredBackup } from '@quorate/log/backup/stored-backups'
import type { LogPage } from '@quorate/replica/persistence/log-page'
import { BackupWriter, type WriterParts } from '../src/schedule/backup-writer.ts'
import { DirectoryError } from '../src/directory/directory-calls.ts'
import { environment } from './test-environment.ts'

/** A writer with one backup of groups 0, 1 and 2, whose logs have one transaction per zxid. */
async function writerWith(committed: (number | 'gap' | 'down')[], failing = new Set<string>()) {
  const calls: string[] = []
  const state: { committed: typeof committed; afterAppend?: number[] } = { committed: [5, 5, 5] }
  const readLog: WriterParts['source']['readLog'] = (group, after) => {
    const zxid = state.committed[group]
    if (zxid === 'down') return Promise.reject(new Error('no leader'))
    const page: LogPage =
      zxid === 'gap'
        ? { head: { type: 'gap' }, records: new Uint8Array(0) }
        : {
            head: { type: 'records', tail: { zxid }, committedZxid: zxid },
            records: new Uint8Array(zxid - after.zxid),
          }
    return Promise.resolve(page)
  }
  const call = (name: string, ...args: unknown[]): Promise<unknown> => {
    const ends = name === 'writeManifest' ? (args[0] as StoredBackup).manifest.ends : {}
    calls.push([name, ...(name === 'append' ? [args[1]] : Object.values(ends))].join(' '))
    if (name === 'append') state.committed = state.afterAppend ?? state.committed
    if (failing.has(name)) return Promise.reject(new DirectoryError('full'))
    if (name === 'isWhole') return Promise.resolve(!failing.has('files'))
    return Promise.resolve(name === 'begin' ? '/b' : undefined)
  }
  const starts = { 0: 5, 1: 5, 2: 5 }
  const release = (): void => void calls.push('release')
  const writer = new BackupWriter({
    chain: 'h',
    serverId: 1,
    retainCount: 1,
    source: {
      isPartitioned: true,
      dataGroups: [1, 2],
      readLog,
      async committedZxid(group) {
        const { head } = await readLog(group, { zxid: 0 })
        return head.type === 'records' ? head.committedZxid : 5
      },
      cursorAt: () => Promise.resolve({ zxid: 5 }),
      takeSnapshot: () => Promise.resolve({ path: '/s', zxid: 5, starts, release }),
    },
    directory: { call } as WriterParts['directory'],
    memory: { structureBytes: 0 },
    clock: environment,
    volume: { check: () => Promise.resolve() },
    lineage: {
      proven: starts,
      continues: () => Promise.resolve(!(failing.has('evidence') && calls.includes('store'))),
      extended() {},
    },
    ended: () => calls.push('ended'),
    diverged: () => calls.push('diverged'),
  })
  await writer.archive()
  await writer.take()
  state.committed = committed
  calls.length = 0
  return { writer, calls, failing, state }
}

it('archives the root group first, and then records how far the logs reach', async () => {
  const { writer, calls } = await writerWith([7, 5, 9])
  assert.equal(await writer.archive(), 6)
  assert.deepEqual(calls, ['append 0', 'append 2', 'writeManifest 7 5 9'])
})

it('records the moment before its first write, however far the groups get meanwhile', async () => {
  const { writer, calls, state } = await writerWith([7, 5, 9])
  state.afterAppend = [20, 20, 20]
  await writer.archive()
  assert.deepEqual(calls, ['append 0', 'append 1', 'append 2', 'writeManifest 7 5 9'])
  assert.deepEqual(writer.newest?.manifest.committed, { 0: 7, 1: 5, 2: 9 })
})

it('archives the other groups while one is down, and claims no later time', async () => {
  const { writer, calls } = await writerWith([7, 'down', 9])
  await assert.rejects(writer.archive(), /no leader/)
  assert.deepEqual(calls, ['append 0', 'append 2'])
})

it('ends a backup whose log has been purged', async () => {
  const { writer, calls } = await writerWith([7, 'gap', 9])
  await writer.archive()
  assert.deepEqual(calls, ['append 0', 'ended'])
  assert.equal(writer.newest, null)
})

it('removes a backup that cannot be stored, and no older one', async () => {
  const { writer, calls, failing } = await writerWith([5, 5, 5])
  failing.add('store')
  await assert.rejects(writer.take(), /full/)
  assert.deepEqual(calls, ['newest', 'begin', 'store', 'release', 'remove'])
})

it('keeps the files of a backup whose manifest may have been written', async () => {
  const { writer, calls, failing } = await writerWith([5, 5, 5])
  failing.add('writeManifest')
  await assert.rejects(writer.take(), /full/)
  assert.equal(calls.at(-1), 'writeManifest 5 5 5')
})

it('counts its log files, and ends a backup that has lost one', async () => {
  const { writer, calls, failing } = await writerWith([7, 5, 5])
  const pace = { idleMs: 0, inspectMs: 0 }
  await writer.archive(pace)
  assert.deepEqual(writer.newest?.manifest.logFiles?.[0], { count: 1, zxid: 7 })
  assert.deepEqual(calls.splice(0), ['isWhole', 'append 0', 'writeManifest 7 5 5'])
  failing.add('files')
  await writer.archive(pace)
  assert.deepEqual(calls, ['isWhole', 'newest', 'ended'])
})

it('adds no backup if the data was replaced while it was taken', async () => {
  const { writer, calls, failing } = await writerWith([5, 5, 5])
  failing.add('evidence')
  await assert.rejects(writer.take(), /stopped taking/)
  assert.equal(calls.at(-1), 'diverged')
})

it('reads the directory again after a failed write, and reports a backup that is gone', async () => {
  const { writer, calls, failing } = await writerWith([7, 5, 5])
  failing.add('append')
  await assert.rejects(writer.archive(), /full/)
  await writer.archive()
  assert.deepEqual(calls, ['append 0', 'newest', 'ended'])
})

it('renews the manifest of an idle log rarely, but archives a transaction at once', async (t) => {
  t.mock.timers.enable({ apis: ['Date'], now: 1_000 })
  const committed = [5, 5, 5]
  const { writer, calls } = await writerWith(committed)
  const callsIn = async (roundCount: number): Promise<number> => {
    for (let i = 0; i < roundCount; i++) {
      t.mock.timers.tick(10_000)
      await writer.archive({ idleMs: 60_000, inspectMs: Infinity })
    }
    return calls.splice(0).length
  }
  assert.deepEqual([await callsIn(6), await callsIn(60)], [6, 10])
  committed[2] = 6
  assert.deepEqual([await callsIn(1), await callsIn(1)], [2, 1])
})
