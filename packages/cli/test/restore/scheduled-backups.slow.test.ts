/** Ensembles of real processes take their own backups, are destroyed, and are restored by the steps of docs/operations/backup.md. */
import assert from 'node:assert/strict'
import {
  readdirSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Backups } from '@quorate/admin/v1/contract/backups'
import { ZooKeeper } from '@quorate/client'
import { adminRequest, adminSettings } from '../../../../harness/admin-api.ts'
import { Ensemble, startAll } from '../../../../harness/ensemble.ts'
import { fourLetterWord } from '../../../../harness/four-letter-words.ts'
import { JoinedCluster } from '../../../../harness/joined-cluster.ts'
import { quorate } from '../../../../harness/quorate-server.ts'
import { ServerProcess } from '../../../../harness/server-process.ts'
import { eventually, until } from '../../../../harness/wait.ts'
import { run as partitionsCommand } from '../../src/partitions/partitions-command.ts'
import { run as restoreCommand } from '../../src/restore/restore-command.ts'
import { run as statusCommand } from '../../src/status/status-command.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'
import { backupsIn, untilArchived } from './archive.ts'

const scratch = scratchFolder()
const options = { timeout: 240_000 }
const wait = { timeoutMs: 90_000 }
/** The log is archived five times a second, and no backup is removed however slowly a test runs. */
const schedule = ['quorate.backup.interval=6s', 'quorate.backup.retainCount=100']
const admin = Object.entries(adminSettings).map((entry) => entry.join('='))

async function contentsOf(connectString: string): Promise<unknown[]> {
  await using zk = new ZooKeeper(connectString)
  await zk.sync('/t')
  const paths = (await zk.subtree('/t')).toSorted()
  return await Promise.all(paths.map(async (path) => [path, await zk.getWithStat(path)]))
}

/** Returns a whole second that is after all writes so far, and before all later ones. */
async function nextSecond(): Promise<string> {
  const timeMs = Math.ceil(Date.now() / 1_000) * 1_000
  await until(() => Date.now() > timeMs, wait)
  return new Date(timeMs).toISOString().replace('.000', '')
}

async function restore(...args: string[]): Promise<void> {
  const { code, notices } = await runTool(restoreCommand, args)
  assert.deepEqual({ code, notices }, { code: 0, notices: [] })
}

test('a destroyed --join ensemble is restored to a chosen second', options, async (t) => {
  const directory = join(scratch, 'shared')
  const voters = [
    'quorate.consensus=raft',
    'quorate.autopilot=true',
    'quorate.autopilot.stableAfterMs=0',
  ]
  const configuration = [`quorate.backup.dir=${directory}`, ...schedule, ...voters, ...admin]
  const cluster = new JoinedCluster({ configuration })
  t.after(() => cluster.dispose())
  const { members } = cluster
  for (let i = 0; i < 3; i++) await cluster.add()
  await cluster.awaitServing()
  const hasTolerance = async (): Promise<boolean> =>
    /Failure tolerance: 1/.test(await fourLetterWord((await cluster.awaitLeader()).port, 'srvr'))
  await until(hasTolerance, wait)

  await untilArchived(directory)
  const id = String(backupsIn(directory).at(-1)!.manifest.serverId)
  const active = members.find(
    (it) => readFileSync(`${it.dataDirectory}/myid`, 'utf8').trim() === id,
  )!
  const others = members.filter((member) => member !== active)
  const zk = new ZooKeeper(others.map(({ address }) => address).join())
  t.after(() => zk.close())
  const { czxid } = (await zk.createWithStat('/t', 'before the backup')).stat
  // This member passes the request on.
  await adminRequest(others[0], '/v1/backups', {})
  assert.ok(backupsIn(directory).at(-1)!.manifest.zxid >= czxid)
  const [origin] = await others[0].program.awaitOutput(/http:\/\/127\.0\.0\.1:\d+/)
  const view = async () => (await (await fetch(`${origin}/v1/backups`)).json()) as Backups
  await until(async () => Number((await view()).last?.zxid) >= czxid, wait)
  assert.match(await (await fetch(`${origin}/metrics`)).text(), /^quorate_backup_age_seconds \d/m)
  const status = await runTool(statusCommand, [others[0].address])
  assert.match(status.output, /^Backups: every 6 s\. The last one was taken \d+ s ago on server/m)
  await zk.create('/t/a', 'archived by the first member')
  await active.kill()
  await untilArchived(directory)
  await zk.create('/t/b', 'archived by another one')
  const expected = await contentsOf(others[0].address)
  const time = await nextSecond()
  await zk.delete('/t/a')
  const token = (await zk.createWithStat('/t/mistake', '')).stat.czxid
  await zk.close()
  await untilArchived(directory)
  await Promise.all(members.map((member) => member.kill()))
  for (const { dataDirectory } of members) rmSync(dataDirectory, { recursive: true })

  await restore(directory, members[0].dataDirectory, '--to-time', time)
  const old = backupsIn(directory)
  await Promise.all(members.map((member) => member.start()))
  await cluster.awaitServing()
  assert.deepEqual(await contentsOf(members[2].address), expected)
  await using restored = new ZooKeeper(cluster.connectString)
  assert.ok((await restored.createWithStat('/t/next', '')).stat.czxid > token)
  await untilArchived(directory)
  assert.equal(readdirSync(directory).length, 2)
  assert.deepEqual(backupsIn(directory).slice(0, old.length), old)
})

test('no member takes over on an empty mount point', options, async () => {
  const directory = join(scratch, 'mount')
  const away = join(scratch, 'unmounted')
  const configuration = [`quorate.backup.dir=${directory}`, ...schedule, ...admin]
  await using ensemble = await Ensemble.create({ voters: ['quorate', 'quorate'], configuration })
  const { members } = ensemble
  await startAll(members)
  await untilArchived(directory)
  renameSync(directory, away)
  mkdirSync(directory)
  for (const { program } of members) await program.awaitOutput(/BACKUP_FAILED.*are gone/)
  const [origin] = await members[0].program.awaitOutput(/http:\/\/127\.0\.0\.1:\d+/)
  const metrics = async (): Promise<string> => await (await fetch(`${origin}/metrics`)).text()
  await until(async () => /^quorate_backup_failing 1/m.test(await metrics()), wait)
  // A member learns of another one's failure at its next poll.
  const status = async () => (await runTool(statusCommand, [members[0].address])).output
  await until(async () => (await status()).includes('Backups are failing'), wait)
  assert.deepEqual(readdirSync(directory), [])
  renameSync(away, directory)
  await untilArchived(directory)
  assert.equal(readdirSync(directory).length, 1)
})

test('a member whose own directory is far behind keeps the history', options, async () => {
  const purging = ['snapCount=10', 'autopurge.purgeInterval=1s', 'preAllocSize=16']
  const voters = ['quorate', 'quorate', 'quorate'] as const
  await using ensemble = await Ensemble.create({ voters, configuration: purging })
  const [first, second, third] = ensemble.members
  const stale = join(scratch, 'stale')
  const recent = join(scratch, 'recent')
  first.configure('quorate.backup.dir', stale)
  second.configure('quorate.backup.dir', recent)
  for (const member of [first, second]) member.configure('quorate.backup.interval', '6s')
  await startAll([first, third])
  await using zk = new ZooKeeper(third.address)
  await zk.create('/t', '')
  await untilArchived(stale)
  await second.start()
  const hasEvidence = ({ dataDirectory }: typeof first, zxid: number): boolean => {
    const path = join(dataDirectory, 'version-2/backups.json')
    return (
      existsSync(path) &&
      Number(/"proven":{"0":(\d+)/.exec(readFileSync(path, 'utf8'))?.[1]) >= zxid
    )
  }
  await until(() => hasEvidence(second, 1), wait)
  await first.kill()
  // More than the leader keeps in memory, so the first member needs a snapshot.
  for (let i = 0; i < 30; i++) await Promise.all(Array.from({ length: 20 }, () => zk.set('/t', '')))
  const { mzxid } = await zk.set('/t', 'last')
  await third.program.awaitOutput(/PURGED/)
  await first.start()
  await until(() => hasEvidence(first, mzxid), wait)
  await second.kill()
  await first.program.awaitOutput(/BACKUP_ARCHIVE_ENDED.*no longer has/)
  await untilArchived(stale)
  assert.equal(new Set([...readdirSync(stale), ...readdirSync(recent)]).size, 1)
})

test('one member archives the groups that it does not host', options, async (t) => {
  const configuration = [
    'preAllocSize=64',
    'quorate.consensus=paxos',
    'quorate.storage=rocksdb',
    'quorate.partitions=/t/*',
    'quorate.partitions.groups=3',
    'quorate.partitions.replicas=1',
    ...schedule,
    ...admin,
  ]
  const ensemble = await Ensemble.create({ voters: ['quorate', 'quorate'], configuration })
  t.after(() => ensemble.dispose())
  const { members, connectString } = ensemble
  // Each member has its own directory, and that of the first one cannot be used.
  const broken = join(scratch, 'broken')
  const directory = join(scratch, 'local')
  writeFileSync(broken, '')
  members[0].configure('quorate.backup.dir', broken)
  members[1].configure('quorate.backup.dir', directory)
  await startAll(members)
  const move = (unit: string, group: number): Promise<boolean> =>
    eventually({ what: `${unit} to move`, ...wait }, async () => {
      const args = ['move', unit, String(group), '--server', connectString]
      return (await runTool(partitionsCommand, args)).code === 0 || undefined
    })
  const zk = new ZooKeeper(connectString)
  t.after(() => zk.close())
  for (const path of ['/t', '/t/a', '/t/a/old', '/t/b', '/t/idle']) await zk.create(path, path)
  await move('/t/a', 1)
  await move('/t/idle', 3)
  await untilArchived(directory)
  await adminRequest(members[1], '/v1/backups', {})
  await move('/t/b', 2)
  for (const path of ['/t/a/new', '/t/b/new', '/t/c']) await zk.create(path, path)
  const expected = await contentsOf(connectString)
  const time = await nextSecond()
  await zk.delete('/t/a/old')
  await zk.set('/t/b', 'mistake')
  await zk.close()
  const latest = await contentsOf(connectString)
  await untilArchived(directory)
  await ensemble.dispose()

  for (const [limit, contents] of [
    [['--to-time', time], expected],
    [[], latest],
  ] as const) {
    const dataDirectory = join(scratch, `rescue-${limit.length}`)
    await restore(directory, dataDirectory, ...limit)
    await using server = await ServerProcess.start(quorate, { dataDirectory })
    assert.deepEqual(await contentsOf(server.address), contents)
  }
})
