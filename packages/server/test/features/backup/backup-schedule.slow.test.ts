/** Scheduled backups, with the real child process and real files. */
import assert from 'node:assert/strict'
import { ChildProcess, execFileSync } from 'node:child_process'
import { EventEmitter } from 'node:events'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { DirectoryError } from '@quorate/backup/directory/directory-calls'
import { BackupSchedule } from '@quorate/backup/schedule/backup-schedule'
import { ZooKeeper } from '@quorate/client'
import { parseLogName } from '@quorate/log/disk/data-directories'
import { findBackups, type StoredBackup } from '@quorate/log/backup/stored-backups'
import { fourLetterWord } from '../../../../../harness/four-letter-words.ts'
import { until } from '../../../../../harness/wait.ts'
import { DirectoryProcess } from '../../../src/features/backup/directory-process.ts'
import { NodeDisk } from '../../../src/disk/node-disk.ts'
import { createEnsemble } from '../../../../../harness/in-process-ensemble.ts'
import { placed } from '../../partitions/placed-units.ts'
import { startStandalone, temporaryDirectory } from '../../server-fixture.ts'

const disk = new NodeDisk({ chooseSyncMode: () => 'blocking' })
const options = { timeout: 120_000 }

function backupsIn(directory: string): readonly StoredBackup[] {
  return findBackups(disk, directory).backups
}

async function start(t: TestContext, directory: string, dataDir: string, lines = '') {
  const started = await startStandalone(t, `quorate.backup.dir=${directory}\n${lines}`, { dataDir })
  const { server, port } = started
  const write = async (count = 1): Promise<void> => {
    await using zk = new ZooKeeper(`127.0.0.1:${port}`)
    for (let i = 0; i < count; i++) await zk.create('/n-', 'x', { sequential: true })
  }
  const stop = async (): Promise<void> => {
    await server.parts.views.maintenance.drainForStop()
    await server.stop()
  }
  return { ...started, backups: server.parts.views.backups.schedule!, write, stop }
}

test('a restart continues the backup, and other data begins a new history', options, async (t) => {
  const directory = join(temporaryDirectory(), 'backups')
  const dataDir = temporaryDirectory()
  const copy = temporaryDirectory()
  const keepsTwo = 'quorate.backup.retainCount=2'
  const first = await start(t, directory, dataDir, keepsTwo)
  await first.log.until('BACKUP_SAVED')
  await first.write()
  const abandoned = backupsIn(directory)[0].path.replace(/\d{8}(?=T\d+Z-server)/, '20200101')
  fs.mkdirSync(abandoned)
  await first.backups.takeNow()
  await first.backups.takeNow()
  await first.stop()
  const kept = backupsIn(directory).map(({ path }) => path)
  assert.equal(kept.length, 2)
  assert.ok(!fs.existsSync(abandoned))
  for (const name of ['', ...fs.readdirSync(directory, { recursive: true, encoding: 'utf8' })])
    assert.equal(fs.statSync(join(directory, name)).mode & 0o077, 0, name)
  fs.cpSync(dataDir, copy, { recursive: true })

  const second = await start(t, directory, dataDir, keepsTwo)
  assert.equal(second.backups.status.last?.path, kept[1])
  await second.write(3)
  await second.backups.takeNow()
  await second.stop()
  const [continued, newest] = backupsIn(directory)
  assert.equal(continued.path, kept[1])
  assert.equal(continued.manifest.ends[0], newest.manifest.zxid)
  assert.ok(continued.manifest.untilMs >= newest.manifest.fromMs - 1)

  const third = await start(t, directory, copy, 'quorate.backup.retainCount=1')
  assert.match((await third.log.until('BACKUP_ARCHIVE_ENDED')).message, /a new history begins/)
  await third.backups.takeNow()
  const [a, b, own] = backupsIn(directory)
  assert.deepEqual([a, b], [continued, newest])
  assert.notEqual(own.manifest.history, newest.manifest.history)
})

test('a backup that loses a log file from its middle is replaced', options, async (t) => {
  const directory = temporaryDirectory()
  const lines = 'quorate.backup.interval=40s\nquorate.backup.retainCount=2'
  const server = await start(t, directory, temporaryDirectory(), lines)
  await server.log.until('BACKUP_SAVED')
  await server.backups.takeNow()
  const [intact, { path }] = backupsIn(directory)
  const logsOf = (): string[] =>
    fs.readdirSync(join(path, 'version-2')).filter((name) => name.startsWith('log.'))
  while (logsOf().length < 3) {
    const { length } = logsOf()
    await server.write()
    await until(() => logsOf().length > length, { timeoutMs: 30_000 })
  }
  assert.ok(!server.log.lines.some(({ code }) => code === 'BACKUP_ARCHIVE_ENDED'))
  const middle = logsOf().toSorted((a, b) => parseLogName(a)! - parseLogName(b)!)[1]
  fs.rmSync(join(path, 'version-2', middle))
  assert.match((await server.log.until('BACKUP_ARCHIVE_ENDED')).message, /have been deleted/)
  const savedCount = (): number =>
    server.log.lines.filter(({ code }) => code === 'BACKUP_SAVED').length
  await until(() => savedCount() === 3, { timeoutMs: 60_000 })
  const [oldest, damaged, replacement] = backupsIn(directory)
  assert.deepEqual([oldest.path, damaged.path], [intact.path, path])
  assert.equal(replacement.manifest.history, damaged.manifest.history)
})

test('an unusable directory is reported, and used once it works', options, async (t) => {
  const directory = join(temporaryDirectory(), 'backups')
  fs.writeFileSync(directory, '')
  const server = await start(t, directory, temporaryDirectory(), 'quorate.backup.interval=1s')
  assert.match((await server.log.until('BACKUP_FAILED')).message, /Cannot use .*backups: ENOTDIR/)
  await assert.rejects(server.backups.takeNow(), /ENOTDIR/)
  await server.write()
  assert.equal(server.server.parts.core.inspection.health?.notReady, undefined)
  assert.match(server.backups.status.problem!, /ENOTDIR/)
  assert.equal(server.backups.status.last, undefined)
  assert.ok(!server.log.lines.some(({ code }) => code === 'SNAPSHOT_WRITTEN'))
  fs.rmSync(directory)
  await server.log.until('BACKUP_SAVED')
  await until(() => server.backups.status.problem === undefined, { timeoutMs: 60_000 })
})

/** The state in `srvr`, and the two flags in `mntr`. */
async function stateOf(port: number): Promise<string> {
  const [, state] = /^Backups: (\w+)/m.exec(await fourLetterWord(port, 'srvr'))!
  const text = await fourLetterWord(port, 'mntr')
  const flags = text.matchAll(/^zk_quorate_backup_(failing|overdue)\t(\d)$/gm)
  return [state, ...Array.from(flags, ([, name, value]) => `${name}=${value}`)].join(' ')
}

test('a backup process that keeps ending is reported', options, async (t) => {
  const server = await start(
    t,
    temporaryDirectory(),
    temporaryDirectory(),
    'quorate.backup.interval=3s',
  )
  await server.log.until('BACKUP_SAVED')
  assert.equal(await stateOf(server.port), 'ok failing=0 overdue=0')
  const emit = t.mock.method(
    ChildProcess.prototype,
    'emit',
    function (this: ChildProcess, name: string, ...args: unknown[]) {
      if (name === 'message') return this.kill('SIGKILL')
      return EventEmitter.prototype.emit.call(this, name, ...args)
    },
  )
  await until(() => /process ended \(SIGKILL/.test(server.backups.status.problem!))
  assert.equal(await stateOf(server.port), 'failing failing=1 overdue=0')
  emit.mock.restore()
  await until(async () => (await stateOf(server.port)) === 'ok failing=0 overdue=0')
})

test(
  'work that is stuck is overdue after ten minutes, but not just after a start',
  options,
  async (t) => {
    const directory = temporaryDirectory()
    const dataDir = temporaryDirectory()
    const first = await start(t, directory, dataDir)
    await first.log.until('BACKUP_SAVED')
    await first.stop()
    t.mock.method(DirectoryProcess.prototype, 'call', () => new Promise(() => {}))
    const now = Date.now.bind(Date)
    let aheadMs = 7 * 86_400_000
    t.mock.method(Date, 'now', () => now() + aheadMs)
    const { port } = await start(t, directory, dataDir)
    assert.equal(await stateOf(port), 'ok failing=0 overdue=0')
    aheadMs += 660_000
    assert.equal(await stateOf(port), 'overdue failing=0 overdue=1')
  },
)

test('a failure that another member has overcome is not reported again', options, async (t) => {
  const directory = temporaryDirectory()
  const ensemble = await createEnsemble(
    t,
    `quorate.backup.dir=${directory}\nquorate.backup.interval=6s`,
  )
  const statusOf = (id: number) => ensemble.server(id).parts!.views.backups.schedule!.status
  const statuses = () => ensemble.running.map(statusOf)
  await ensemble.startAll()
  await until(() => statuses().every(({ last }) => last !== undefined))
  const failedIds = new Set<number | undefined>()
  const calls = t.mock.method(DirectoryProcess.prototype, 'call', () =>
    Promise.reject(new DirectoryError('outage')),
  )
  await until(() => {
    for (const { problem } of statuses())
      failedIds.add(Number(/on server (\d)/.exec(problem!)?.[1]))
    return ensemble.ids.every((id) => failedIds.has(id))
  })
  calls.mock.restore()
  const healedAtMs = Date.now()
  await until(() =>
    statuses().every((it) => it.last!.timeMs > healedAtMs && it.problem === undefined),
  )

  // The next member has failed in the outage, and its first round is slow.
  const { serverId } = statusOf(1)
  await ensemble.stop(serverId!)
  t.mock.method(DirectoryProcess.prototype, 'call', () => new Promise(() => {}))
  await until(() => statuses().every((it) => (it.serverId ?? serverId) !== serverId))
  for (const { problem } of statuses()) assert.equal(problem, undefined)
})

test('a directory that hangs delays neither writes nor the stop', options, async (t) => {
  const directory = temporaryDirectory()
  const server = await start(t, directory, temporaryDirectory())
  await server.log.until('BACKUP_SAVED')
  const [{ path, manifest }] = backupsIn(directory)
  // Opening a pipe without a writer blocks, as a call into a lost network file system does.
  const folder = join(path, '..', '20200101T000000000Z-server9')
  fs.mkdirSync(folder)
  execFileSync('mkfifo', [join(folder, 'backup.json')])
  const taking = assert.rejects(server.backups.takeNow(), /cancelled|stopped/)
  // The server reads all manifests before it adds a backup.
  await until(() => server.backups.status.isRunning, { timeoutMs: 60_000 })
  await server.write(10)
  await server.stop()
  await taking

  const child = new DirectoryProcess({ directory, serverId: 0, dataDirectories: [] }, 10)
  t.after(() => child.close())
  await assert.rejects(child.call('newest', manifest.history), /did not respond for 0.3 s/)
})

for (const [clock, aheadMs] of Object.entries({ ahead: 3_600_000, behind: -3_600_000 }))
  test(
    `a member's failure stands until another succeeds, if its clock is ${clock}`,
    options,
    async (t) => {
      const directory = temporaryDirectory()
      const links = temporaryDirectory()
      const linkOf = (id: number): string => join(links, `${id}`)
      const ensemble = await createEnsemble(t, 'quorate.backup.interval=6s')
      for (const id of ensemble.ids) {
        fs.symlinkSync(directory, linkOf(id))
        ensemble.configure(id, { 'quorate.backup.dir': linkOf(id) })
      }
      const statuses = () =>
        ensemble.running.map((id) => ensemble.server(id).parts!.views.backups.schedule!.status)
      const store = Promise.withResolvers<void>()
      const call = Reflect.get(DirectoryProcess.prototype, 'call')
      const reportTo = Reflect.get(BackupSchedule.prototype, 'reportTo')
      const askers: number[] = []
      t.mock.method(
        BackupSchedule.prototype,
        'reportTo',
        async function (this: BackupSchedule, from: number) {
          const { failure, ...report } = await reportTo.call(this, from)
          if (report.isActive) askers.push(from)
          return { ...report, failure: failure && { ...failure, atMs: failure.atMs + aheadMs } }
        },
      )
      await ensemble.startAll()
      await until(() => statuses().every(({ last }) => last !== undefined))
      const first = statuses()[0].last!.serverId

      // The active member loses its directory for good, and that of the next one is slow.
      t.mock.method(
        DirectoryProcess.prototype,
        'call',
        async function (this: DirectoryProcess, ...args: Parameters<typeof call>) {
          if (!statuses()[first - 1]?.isActive) await store.promise
          return await call.apply(this, args)
        },
      )
      fs.unlinkSync(linkOf(first))
      fs.writeFileSync(linkOf(first), '')
      await until(() => statuses().every(({ serverId = first }) => serverId !== first))
      askers.length = 0
      await until(() => askers.filter((id) => id !== first).length >= 3)
      for (const { problem } of statuses()) assert.match(problem ?? 'ok', /ENOTDIR/)

      store.resolve()
      const nowMs = Date.now()
      await until(() => statuses().every(({ archivedUntilMs }) => archivedUntilMs! > nowMs))
      for (const { problem } of statuses()) assert.equal(problem, undefined)
    },
  )

const frequentPurges = 'snapCount=10\nautopurge.purgeInterval=1s\nquorate.backup.interval=30s\n'

/** Makes the backup directory unusable. @returns a function that ends the outage */
function takeAway(directory: string): () => void {
  fs.renameSync(directory, `${directory}.away`)
  fs.writeFileSync(directory, '')
  return () => {
    fs.rmSync(directory)
    fs.renameSync(`${directory}.away`, directory)
  }
}

function countOf(pattern: string): number {
  return fs.globSync(pattern).length
}

const isHeld = (folder: string): boolean =>
  countOf(`${folder}/log.*`) > 12 && countOf(`${folder}/snapshot.*`) <= 4

/** Writes until each folder has more logs than a purge keeps, although several purges have run. */
async function writePastPurges(zk: ZooKeeper, folders: readonly string[]): Promise<void> {
  await until(async () => {
    if (folders.some((folder) => countOf(`${folder}/log.*`) <= 12))
      for (let count = 0; count < 10; count++) await zk.set('/unit', 'x')
    return folders.every(isHeld)
  })
}

async function untilPurged(folders: readonly string[]): Promise<void> {
  await until(() => folders.every((folder) => fs.globSync(`${folder}/log.*`).length <= 6))
}

test('every member keeps the logs that the backups have yet to archive', options, async (t) => {
  const directory = join(temporaryDirectory(), 'backups')
  const ensemble = await createEnsemble(t, `${frequentPurges}quorate.backup.dir=${directory}`)
  await ensemble.startAll()
  await using zk = new ZooKeeper(`127.0.0.1:${ensemble.port(await ensemble.leader())}`)
  await zk.create('/unit', '')
  const codes = () => ensemble.ids.flatMap((id) => ensemble.log(id).lines).map(({ code }) => code)
  // The other members learn of the first backup at their next survey.
  const statusOf = (id: number) => ensemble.server(id).parts!.views.backups.schedule!.status
  await until(() => ensemble.ids.every((id) => statusOf(id).last !== undefined))
  const folders = ensemble.ids.map((id) => `${ensemble.directory(id)}/version-2`)
  const bringBack = takeAway(directory)
  await writePastPurges(zk, folders)
  bringBack()
  await untilPurged(folders)
  assert.ok(!codes().includes('BACKUP_ARCHIVE_ENDED'))
})

test('a data group keeps its logs until the backups have archived them', options, async (t) => {
  const directory = join(temporaryDirectory(), 'backups')
  const dataDir = temporaryDirectory()
  const partitions =
    'quorate.partitions=/*\nquorate.partitions.groups=1\nquorate.partitions.threads=true'
  const { server, port, log, backups } = await start(
    t,
    directory,
    dataDir,
    frequentPurges + partitions,
  )
  await using zk = new ZooKeeper(`127.0.0.1:${port}`)
  await zk.create('/unit', '')
  await placed(server, ['/unit'])
  await backups.takeNow()
  const folders = [`${dataDir}/groups/1/version-2`]
  const bringBack = takeAway(directory)
  await writePastPurges(zk, folders)
  bringBack()
  await untilPurged(folders)
  assert.ok(!log.lines.some(({ code }) => code === 'BACKUP_ARCHIVE_ENDED'))
})
