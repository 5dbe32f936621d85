/** Scheduled backups of a standalone server into MinIO, with the real child process. */
import assert from 'node:assert/strict'
import * as fs from 'node:fs'
import { basename, dirname } from 'node:path'
import { test, type TestContext } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { quorate, startQuorate } from '../../harness/quorate-server.ts'
import { until } from '../../harness/wait.ts'
import { backupsIn, untilArchived } from '../../packages/cli/test/restore/archive.ts'
import { openBackupDirectory } from '../../packages/server/src/features/backup/node-directory.ts'
import { startStandalone, temporaryDirectory } from '../../packages/server/test/server-fixture.ts'
import { faultyStore, hang, minio, refuse } from './faulty-store.ts'

const options = { timeout: 120_000 }

async function start(t: TestContext, url: string, dataDir = temporaryDirectory()) {
  const lines = `quorate.backup.dir=${url}/\nquorate.backup.retainCount=2\nquorate.backup.interval=30s`
  const started = await startStandalone(t, lines, { dataDir })
  const backups = started.server.parts.views.backups.schedule!
  const write = async (count = 1, bytes = 1): Promise<void> => {
    await using zk = new ZooKeeper(`127.0.0.1:${started.port}`)
    for (let i = 0; i < count; i++) await zk.create('/n-', 'x'.repeat(bytes), { sequential: true })
  }
  const archived = (nowMs = Date.now()) => until(() => backups.status.archivedUntilMs! > nowMs)
  const take = () => backups.takeNow().then(() => backups.status.last!.path)
  const count = (code: string) => started.log.lines.filter((line) => line.code === code).length
  await archived()
  await until(() => !backups.status.isRunning)
  return { ...started, backups, write, archived, take, count, first: backups.status.last!.path }
}

test('retention deletes only its own names, and ignores a late manifest', options, async (t) => {
  const { bucket, url, names, inject } = await faultyStore(t)
  inject(/^POST.*\?delete/, refuse(400, 'NotImplemented'))
  const { first, take, write } = await start(t, url)
  const foreign = ['notes.txt', 'snapshot.0.copy', 'version-2/log.1.copy']
  for (const name of foreign) await bucket.put(`${first}/${name}`, 'x')
  const rival = `${dirname(first)}/20200101T000000000Z-server9`
  await bucket.put(`${rival}/snapshot.1`, 'x')
  await write()
  const good = await take()
  const hollow = await take()
  assert.deepEqual(await names(first), foreign)
  await bucket.delete((await names(hollow)).slice(1).map((name) => `${hollow}/${name}`))
  await take()
  assert.ok((await names(good)).includes('backup.json'))
  await take()
  assert.deepEqual(
    [await names(good), await names(hollow), await names(rival)],
    [[], [], ['snapshot.1']],
  )
})

test('backups count without the right to delete, which is reported', options, async (t) => {
  const { url, inject, heal, names } = await faultyStore(t)
  inject(/^DELETE/, refuse(403, 'AccessDenied'))
  const { port, first, take, backups, archived, count } = await start(t, url)
  await take()
  await take()
  await archived()
  assert.match(backups.status.problem!, /new backup is good.*DeleteObject failed \(AccessDenied/)
  assert.equal(count('BACKUP_SAVED'), 3)
  const { output } = await quorate.run(['status', '--server', `127.0.0.1:${port}`])
  assert.match(output, /^Healthy.*\nBackups are failing: s3:DeleteObject failed with .*\n$/m)
  heal()
  await take()
  assert.deepEqual([backups.status.problem, await names(first)], [undefined, []])
})

test('a failing store shows in status, and costs no snapshot or backup', options, async (t) => {
  const { url, inject, heal } = await faultyStore(t)
  const { port, backups, write, archived, count } = await start(t, url)
  const snapshotCount = count('SNAPSHOT_WRITTEN')
  inject(/^PUT/, refuse(507, 'XMinioStorageFull'))
  await write()
  await assert.rejects(backups.takeNow(), /Free space in the store/)
  await until(() => /could not be archived/.test(backups.status.problem!))
  const { output } = await quorate.run(['status', '--server', `127.0.0.1:${port}`])
  assert.match(output, /Backups are failing: s3:PutObject failed with XMinioStorageFull\./)
  inject(/^GET.*backup\.json\?/, refuse(500, 'InternalError'))
  await until(() => /GetObject failed \(InternalError/.test(backups.status.problem!))
  heal()
  await archived()
  assert.equal(backups.status.problem, undefined)
  assert.deepEqual(['SNAPSHOT_WRITTEN', 'BACKUP_ARCHIVE_ENDED'].map(count), [snapshotCount, 0])
})

test('an emptied bucket is reported, and gets a new backup', options, async (t) => {
  const { bucket, names } = await faultyStore(t)
  const { first, log, count } = await start(t, minio.url)
  await bucket.delete((await names(first)).map((name) => `${first}/${name}`))
  assert.match((await log.until('BACKUP_ARCHIVE_ENDED')).message, /lifecycle rule/)
  await until(() => count('BACKUP_SAVED') === 2)
})

test('a stalled upload delays neither the log nor a stop, and is aborted', options, async (t) => {
  const { url, inject, heal, lines, names } = await faultyStore(t)
  const { server, dataDir, take, write, archived } = await start(t, url)
  await write(10, 1_000_000)
  inject(/partNumber=2/, hang)
  const taking = assert.rejects(take(), /cancelled|stopped/)
  await until(() => lines.some((line) => line.includes('partNumber=2')))
  await write()
  await archived()
  await server.stop()
  await taking
  heal()
  await (await start(t, url, dataDir)).take()
  const idsOf = (pattern: RegExp) => lines.flatMap((line) => pattern.exec(line)?.[1] ?? [])
  assert.deepEqual(idsOf(/^DELETE.*uploadId=([^&]+)/), [idsOf(/^PUT.*uploadId=([^&]+)/)[0]])
  assert.doesNotMatch((await names()).join(), /partial/)
})

test(
  'a backup that a rival replaces while it is read is not taken for damaged',
  options,
  async (t) => {
    const { bucket, url, inject } = await faultyStore(t)
    const { server, first, take } = await start(t, url)
    const second = await take()
    await server.stop()
    const manifest = await bucket.read(`${second}/backup.json`)
    await bucket.delete([`${second}/backup.json`])
    const directory = openBackupDirectory({ directory: url, serverId: 1, dataDirectories: [] })
    const replace = () =>
      bucket.put(`${second}/backup.json`, manifest).then(() => directory.remove(first))
    inject(/^GET.*snapshot/, ({ pass }) => replace().then(pass), 1)
    const newest = await directory.newest(basename(dirname(first)))
    assert.deepEqual([newest?.path, newest?.tailByGroup?.size], [second, 1])
  },
)

test('only an intact marker of a known format has its upload aborted', async (t) => {
  const { bucket, url, names, lines } = await faultyStore(t)
  const directory = openBackupDirectory({ directory: url, serverId: 1, dataDirectories: [] })
  const path = await directory.begin('history')
  assert.equal(String(await bucket.read(`${path}/.upload.partial`)), '{"format":1}\n')
  for (const [text, aborted, kept] of [
    ['{"format":1,"name":"snapshot.1f","uploadId":"abc"}\n', ['snapshot.1f?uploadId=abc'], []],
    ['{"format":1}\n', [], []],
    ['{"format":2,"name":"snapshot.1f","uploadId":"abc"}\n', [], ['.upload.partial']],
    ['{"name":"snapshot.1f","uploadId":"abc"}', [], []],
    ['{"format":1,"name":"notes.txt","uploadId":"abc"}', [], []],
    ['{"format":1,"name":"snapshot.1f","uploadId":""}', [], []],
    ['{"format":1,"name":"snap', [], []],
    ['null', [], []],
  ] as const) {
    await bucket.put(`${path}/.upload.partial`, text)
    await directory.remove(path)
    const aborts = lines
      .splice(0)
      .flatMap((line) => /^DELETE.*\/(.*uploadId=[^&]*)/.exec(line)?.[1] ?? [])
    assert.deepEqual([aborts, await names(path)], [aborted, kept], text)
  }
})

test('a damaged snapshot is not uploaded', async (t) => {
  const { url, lines } = await faultyStore(t)
  const path = `${temporaryDirectory()}/snapshot.1`
  fs.writeFileSync(path, 'damaged')
  const directory = openBackupDirectory({ directory: url, serverId: 1, dataDirectories: [] })
  await assert.rejects(directory.store(url, { path, zxid: 1 }, 1_000_000), /not a usable snapshot/)
  assert.deepEqual(lines, [])
})

test('a backup continues in a copy, in a bucket and back on disk', options, async (t) => {
  const { bucket, url, names, lines } = await faultyStore(t)
  const before = temporaryDirectory()
  const after = temporaryDirectory()
  const configuration = [`quorate.backup.dir=${before}`, 'quorate.backup.interval=60s']
  await using server = await startQuorate({ configuration })
  await using zk = new ZooKeeper(server.address)
  const switchTo = async (place: string): Promise<void> => {
    server.configure('quorate.backup.dir', place)
    await quorate.run(['reload', '--pid', `${server.pid}`])
  }
  await untilArchived(before)
  await zk.create('/a', '')
  await untilArchived(before)
  for (const name of fs.readdirSync(before, { recursive: true, encoding: 'utf8' })) {
    const path = `${before}/${name}`
    if (fs.statSync(path).isDirectory()) await bucket.put(`${url}/${name}/`, Buffer.alloc(0))
    else await bucket.put(`${url}/${name}`, fs.readFileSync(path))
  }
  lines.length = 0
  await switchTo(url)
  await until(() => lines.length > 0)
  await zk.create('/b', '')
  await until(() => /PUT \S+log\..*PUT \S+backup\.json/.test(lines.join(' ')))
  for (const name of (await names()).filter((each) => !each.endsWith('/'))) {
    fs.mkdirSync(dirname(`${after}/${name}`), { recursive: true })
    fs.writeFileSync(`${after}/${name}`, await bucket.read(`${url}/${name}`))
  }
  await switchTo(after)
  await zk.create('/c', '')
  await untilArchived(after)
  assert.equal(backupsIn(after).length, 1)
  assert.doesNotMatch(server.program.output, /BACKUP_(?:FAILED|ARCHIVE_ENDED)/)
  const dataDirectory = temporaryDirectory()
  await quorate.run(['restore', after, dataDirectory])
  await using rescue = await startQuorate({ dataDirectory })
  await using restored = new ZooKeeper(rescue.address)
  for (const path of ['/a', '/b', '/c']) await restored.get(path)
})
