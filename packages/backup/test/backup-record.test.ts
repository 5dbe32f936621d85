import assert from 'node:assert/strict'
import { it } from 'node:test'
import { writeFileAtomically } from '@quorate/log/disk/epoch-files'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { rethrow } from '@quorate/log/disk/steps'
import { BackupRecord } from '../src/schedule/backup-record.ts'
import { environment } from './test-environment.ts'

/** As the first release with this format wrote it. */
const text =
  '{"format":1,"history":"history-20261227T094555205Z-1b7d99","startedAtMs":1798364755205,"epoch":0,"last":{"timeMs":1798364756006,"zxid":4,"bytes":919,"serverId":0,"path":"/b"},"archivedUntilMs":1798364756043}\n'
const stored = JSON.parse(text) as NonNullable<BackupRecord['current']>

async function recordOf(content: string): Promise<BackupRecord> {
  const disk = new MemoryDisk()
  disk.makeDirectory('/data/version-2')
  writeFileAtomically(disk, '/data/version-2/backups.json', Buffer.from(content), rethrow)
  const record = new BackupRecord(disk, '/data', environment)
  await record.load(0)
  return record
}

it('keeps its history through elections, but not through a restore', async () => {
  const record = await recordOf(text)
  assert.deepEqual(record.current, stored)
  for (const epoch of [400, 800, 1_200]) record.enterEpoch(epoch)
  assert.equal(record.current?.history, stored.history)
  record.enterEpoch(2_200)
  record.merge(stored, 2_200)
  assert.equal(record.current, undefined)
})

it('expects the folder of the last backup that an earlier release took here', async () => {
  assert.equal(
    (await recordOf(text.replace('/b', '/backups/history/b'))).folder,
    '/backups/history',
  )
})

it('trusts its proof only up to its anchor, and only for its history', async () => {
  const local = '"local":{"location":"/data/version-2","anchor":{"zxid":7},"proven":{"0":9,"1":2}}'
  const record = await recordOf(text.replace('{', `{${local},`))
  assert.deepEqual([record.current, record.proven], [stored, { 0: 7, 1: 2 }])
  record.merge((await recordOf(text)).begin(0), 0)
  record.prove(stored.history, { 0: 9 })
  assert.equal(record.proven, undefined)
})

it('offers no time of a backup whose logs have not been archived', async () => {
  const record = await recordOf(text)
  const fromMs = stored.archivedUntilMs! + 6_000
  const { history: chain } = stored
  const facts = { history: chain, serverId: 0, isPartitioned: false, zxid: 9, bytes: 1, fromMs }
  const manifest = { format: 1, ...facts, starts: { 0: 9 }, ends: { 0: 9 } } as const
  record.stored({ path: '/c', manifest: { ...manifest, untilMs: fromMs - 1 } })
  assert.equal(record.current?.last?.path, '/c')
  assert.equal(record.current.archivedUntilMs, stored.archivedUntilMs)
  record.stored({ path: '/c', manifest: { ...manifest, untilMs: fromMs } })
  assert.equal(record.current.archivedUntilMs, fromMs)
})

it('ignores a file that is damaged or names no valid folder', async () => {
  const changes = [{ format: 2 }, { history: '..' }, { last: null }, { epoch: '1' }]
  const texts = changes.map((change) => JSON.stringify({ ...stored, ...change }))
  for (const each of ['', 'null', text.slice(0, 50), ...texts])
    assert.equal((await recordOf(each)).current, undefined, each)
})

it('does not let a backup that is dated in the future hide later ones', async () => {
  const nowMs = Date.now()
  const timeMs = Date.now() + 86_400_000
  const present = { ...stored, last: { ...stored.last, timeMs: nowMs }, archivedUntilMs: nowMs }
  const future = { ...stored, last: { ...stored.last, timeMs }, archivedUntilMs: timeMs }
  const record = await recordOf(JSON.stringify(future))
  record.merge(present, 0)
  record.merge(future, 0)
  assert.deepEqual(record.current, present)
})

it('takes the newest history and its newest backup from the other members', async () => {
  const record = await recordOf(text)
  const last = { ...stored.last!, timeMs: Date.now(), serverId: 2 }
  record.merge({ ...stored, last }, 0)
  record.merge({ ...stored, last: { ...stored.last, timeMs: last.timeMs - 1 } }, 0)
  assert.deepEqual(record.current?.last, last)
  const next = (await recordOf(text)).begin(0)
  record.merge(next, 0)
  record.merge(stored, 0)
  assert.deepEqual(record.current, next)
})
