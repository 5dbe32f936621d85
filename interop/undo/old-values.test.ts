/**
 * Values that are older than the history come back after a `deleteall`, snapshots, a purge and a leader change, without backups.
 * `INTEROP_OLD_VALUES` has modes of `ModeServers`, separated by spaces, with these further words:
 *
 * - `full`: 200 MB with default settings. Otherwise it is 22 MB, with a short history and frequent snapshots.
 * - `overwritten`: the values are overwritten instead of deleted.
 * - `behind`, `wiped`: the undo is given only a member that has since received a snapshot, or lost its disk.
 * - `grants`: grants keep a user from the values, as well as ACLs.
 */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { openAcl, Perms, type ZooKeeper } from '@quorate/client'
import { readSubtreePage } from '@quorate/client/changes/undo-calls'
import { inParallel } from '@quorate/data-tools/undo/node-states'
import { ChangeFlag } from '@quorate/protocol/client/change-records'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { PartitionOperator } from '../../harness/partition-operator.ts'
import { adminRequest } from '../../harness/admin-api.ts'
import { zkCliCommand } from '../../harness/foreign-programs.ts'
import { peakMebibytes } from '../../harness/memory-meter.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { runProgram } from '../../harness/run-program.ts'
import { mark } from '../../packages/cli/test/undo/undo-scene.ts'
import { ModeServers } from '../mode-servers.ts'
import { purge, pushOutHistory, recoveryFiles, takeSnapshots } from './ageing.ts'
import { jobs, repeat, startApplications, workers } from './applications.ts'
import { openHistory } from '../../harness/server-process.ts'

const modes = process.env['INTEROP_OLD_VALUES']?.split(' ') ?? [
  'full,zab',
  'full,rocksdb',
  'full,partitions',
  'raft,tls,distant,slow-disk,behind',
  'paxos,rocksdb,overwritten,behind',
  'zab,joined,wiped,grants',
  'raft,partitions,rocksdb,wiped,grants',
]
const words = ['full', 'overwritten', 'behind', 'wiped', 'grants']
const timeoutMs = 1_200_000
const owned = [{ perms: Perms.all, id: { scheme: 'digest', id: digestId('app:secret') } }]
const environment = { QUORATE_DIGEST_USER: 'app', QUORATE_DIGEST_PASSWORD: 'secret' }
const small = '/app/small'
const large = '/app/large'

const isPrivate = (path: string) => path.endsWith('7')
const aclOf = (path: string) => (isPrivate(path) ? owned : openAcl)

/** Each value differs from the others, and cannot be compressed. */
function valueOf(path: string): Buffer {
  const outputLength = path.startsWith(large) ? 100_000 : 1_000
  return createHash('shake128', { outputLength }).update(path).digest()
}

/** @returns the leaves */
async function plant(zk: ZooKeeper, unit: string, count: number): Promise<string[]> {
  for (let i = 0; i < 10; i++) await zk.create(`${unit}/${i}`, '', { createParents: true })
  const paths = Array.from({ length: count }, (_, i) => `${unit}/${i % 10}/${i}`)
  await inParallel(
    paths,
    async (path) =>
      void (await zk.create(path, valueOf(path), { acl: aclOf(path), codec: 'bytes' })),
  )
  return paths
}

/** @returns a node outside `/app` in each group */
async function spread(servers: ModeServers, zk: ZooKeeper): Promise<string[]> {
  const fillers = [await zk.create('/filler')]
  if (!servers.mode.isPartitioned) return fillers
  await using operator = new PartitionOperator(servers.group.connectString)
  for (const group of [1, 2]) {
    fillers.push(await zk.create(`/other/${group}`, '', { createParents: true }))
    await operator.place(fillers[group]!, group)
  }
  return fillers
}

async function move(servers: ModeServers, unit: string): Promise<void> {
  await using operator = new PartitionOperator(servers.group.connectString)
  await operator.place(unit, 3 - (await operator.ask('unit', { unit })).group)
}

async function deleteAll({ group, mode }: ModeServers, zk: ZooKeeper): Promise<void> {
  const command = zkCliCommand(['-waitforconnection', '-server', group.connectString])
  // The transactions of zkCli cannot span units.
  const tops = mode.isPartitioned ? [small, large, jobs, workers, '/app'] : ['/app']
  const input = `addauth digest app:secret\n${tops.map((it) => `deleteall ${it}\n`).join('')}quit\n`
  const { output, errors } = await runProgram({ ...command, input, timeoutMs })
  await zk.sync()
  for (const unit of [small, large])
    assert.equal(await zk.exists(`${unit}/0/0`), null, output + errors)
}

/** Asks for values that only the files have, as their owner and without a login. */
async function assertPrivate(
  servers: ModeServers,
  groupCount: number,
  sinceMs: number,
  args: readonly string[],
  connection: readonly string[],
): Promise<void> {
  const server = servers.group.members[0]!
  const owner = servers.connect({}, server.address)
  const other = servers.connect({}, server.address)
  await owner.addAuth('digest', 'app:secret')
  const requests = []
  for (let group = 0; group < groupCount; group++) {
    const request = { path: large, group, sinceMs, before: null }
    for (let before: Uint8Array | null = null; ;) {
      const page = await readSubtreePage(owner, { ...request, before })
      for (const { path, zxid, flags } of page.records)
        if (flags === ChangeFlag.valueMissing && /\/\d+\/\d+$/.test(path))
          requests.push({ ...request, wanted: [{ path, zxid }] })
      if (page.isComplete || (before = page.next) === null) break
    }
  }
  const secret = requests.find(({ wanted }) => isPrivate(wanted[0]!.path))
  const open = requests.find(({ wanted }) => !isPrivate(wanted[0]!.path))
  assert.ok(secret && open, 'the journal lacks values')
  const lengthOf = async (zk: ZooKeeper, request: typeof open) =>
    (await readSubtreePage(zk, request)).records[0]!.value?.length
  assert.deepEqual(
    [await lengthOf(owner, secret), await lengthOf(other, open), await lengthOf(other, secret)],
    [100_000, 100_000, undefined],
  )
  assert.match((await quorate.run(args, { timeoutMs })).errors, /UNDO_DENIED/)
  if (!servers.has('overwritten')) {
    const { path } = secret.wanted[0]!
    const history = ['history', path, '--json', ...connection]
    const value = valueOf(path).toString('base64')
    const { output, errors } = await quorate.run(history, { environment, timeoutMs })
    assert.ok(output.includes(value), output + errors)
    assert.ok(!(await quorate.run(history, { timeoutMs })).output.includes(value))
  }
  if (!servers.has('grants')) return
  for (const path of [jobs, workers])
    await adminRequest(
      server,
      '/v1/access/grants',
      { subject: 'everyone', path, allow: 'write' },
      'PUT',
    )
  await adminRequest(server, '/v1/access/mode', { mode: 'enforce' }, 'PUT')
  await assert.rejects(lengthOf(other, open), { code: 'NoAuth' })
  assert.match((await quorate.run(args, { environment })).errors, /UNDO_DENIED/)
  await adminRequest(server, '/v1/access/mode', { mode: 'off' }, 'PUT')
}

/** @returns the duration of `work`, and what it has cost other clients and the servers */
async function measured(
  servers: ModeServers,
  path: string,
  work: () => Promise<unknown>,
): Promise<string> {
  const startMs = performance.now()
  const { members } = servers.group
  const clients = members.map(({ address }) => servers.connect({}, address))
  const writer = servers.connect()
  await writer.sync()
  const read = () => Promise.all(clients.map((zk) => zk.get(path)))
  const before = await peakMebibytes(members, read)
  const reads = repeat(10, read)
  const writes = repeat(10, () => writer.set(path, ''))
  const peaks = await peakMebibytes(members, work)
  return `${Math.round(performance.now() - startMs)} ms; slowest read ${await reads()} ms, write ${await writes()} ms; ${before.join('/')} MiB grew to ${peaks.join('/')}`
}

for (const name of modes)
  test(`values older than the history come back: ${name}`, { timeout: timeoutMs }, async (t) => {
    await using servers = new ModeServers(`${name},no-backups`, words)
    const { mode } = servers
    const isFull = servers.has('full')
    const overwrites = servers.has('overwritten')
    const ensemble = await servers.start([
      openHistory,
      ...(mode.isPartitioned
        ? ['quorate.partitions=/app/*,/other/*', 'quorate.partitions.groups=2']
        : []),
      ...(isFull
        ? []
        : ['quorate.history.maxSizeMb=32', 'snapCount=2000', 'snapshotSizeFactor=-1']),
    ])
    const zk = servers.connect()
    await zk.addAuth('digest', 'app:secret')
    await zk.create('/app', 'settings')
    const paths = [
      ...(await plant(zk, small, isFull ? 100_000 : 1_800)),
      ...(await plant(zk, large, isFull ? 1_000 : 200)),
    ]
    const fillers = await spread(servers, zk)
    await pushOutHistory(servers, fillers)
    if (mode.isPartitioned) await move(servers, large)
    const applications = await startApplications(servers)

    const time = await mark()
    const overwritten = paths.filter((path) => path.startsWith(large))
    if (overwrites) await Promise.all(overwritten.map((path) => zk.set(path, 'wrong')))
    else await applications.withBacklog(() => deleteAll(servers, zk))
    const oldFiles = new Set(ensemble.members.flatMap(recoveryFiles))
    assert.ok(oldFiles.size >= 6 * fillers.length)
    const last = ensemble.members[2]!
    if (servers.has('behind')) await last.stop()
    await takeSnapshots(servers, fillers)
    if (servers.has('behind')) {
      await last.restart()
      assert.match(last.log(), /using SNAP/)
    }
    await purge(servers, oldFiles)
    if (servers.has('wiped')) await servers.wipe(last)

    const hosts =
      servers.has('behind') || servers.has('wiped') ? last.address : ensemble.connectString
    const flags = ['--server', hosts, ...mode.commandFlags]
    const status = await quorate.run([
      'status',
      '--json',
      ensemble.connectString,
      ...mode.commandFlags,
    ])
    const { undoFromMs } = JSON.parse(status.output) as { undoFromMs: number }
    assert.ok(undoFromMs > 0 && undoFromMs <= Date.parse(time), `${time} ${status.output}`)
    const target = overwrites ? [large, '--to-time', time] : ['/app', '--deleted']
    const args = ['undo', ...target, '--yes', ...flags]
    if (!isFull) await assertPrivate(servers, fillers.length, Date.parse(time), args, flags)
    await using undo = await quorate.start(args, { environment })
    const costOf = (work: Promise<unknown>) => measured(servers, fillers.at(-1)!, () => work)
    t.diagnostic(`reading took ${await costOf(undo.awaitOutput(/To undo this undo/, timeoutMs))}`)
    t.diagnostic(`writing took ${await costOf(undo.exited)}`)
    assert.equal((await undo.exited).code, 0, undo.output + undo.errors)

    await zk.sync()
    assert.equal(await zk.get('/app'), 'settings')
    await inParallel(paths, async (path) => {
      const [value, { acl }] = await Promise.all([
        zk.get(path, { codec: 'bytes' }),
        zk.getAcl(path),
      ])
      assert.ok(valueOf(path).equals(value!), path)
      assert.deepEqual(acl, aclOf(path), path)
    })
    await applications.assertNothingLost()
  })
