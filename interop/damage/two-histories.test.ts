/** A server whose commits the others have lost keeps its files and stays out, until an operator keeps either history. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { cpSync, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { PartitionOperator } from '../../harness/partition-operator.ts'
import { adminLogin, adminSettings } from '../../harness/admin-api.ts'
import { type Consensus, consensusLine } from '../../harness/consensus.ts'
import { Ensemble, startAll, threeServers } from '../../harness/ensemble.ts'
import { fourLetterWord } from '../../harness/four-letter-words.ts'
import { JoinedCluster, promptAutopilot } from '../../harness/joined-cluster.ts'
import { existsAt, tryCreate } from '../../harness/node-calls.ts'
import { quorate, startQuorate } from '../../harness/quorate-server.ts'
import type { ServerGroup } from '../../harness/server-group.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { until } from '../../harness/wait.ts'
import { Ballast, storedMode } from '../storage/ballast.ts'

const timeout = 180_000
const timing = ['tickTime=200', 'initLimit=100', 'syncLimit=50', 'preAllocSize=64']
const oldNodes = new Ballast('/units/old', 30)
const newNodes = new Ballast('/units/new', 50)

type Servers = readonly ServerProcess[]

async function run(exitCode: number, ...args: readonly string[]): Promise<string> {
  const { status, output, errors } = await quorate.run(args)
  assert.equal(status, exitCode, output + errors)
  return output + errors
}

/** Starts the servers together, and waits until each accepts a write. */
async function start(servers: Servers): Promise<void> {
  await Promise.all(servers.filter((it) => !it.isRunning).map((it) => it.start()))
  const explain = (): string => servers.map((it) => it.logTail()).join('\n\n')
  for (const server of servers)
    await until(() => tryCreate(server, `/probe-${performance.now()}`), { explain })
}

async function stop(servers: Servers): Promise<void> {
  await Promise.all(servers.map((server) => server.stop()))
}

async function write(server: ServerProcess, nodes: Ballast, unit?: string): Promise<void> {
  await tryCreate(server, '/units')
  await nodes.write(server.port)
  if (unit === undefined) return
  await using operator = new PartitionOperator(server.address)
  await operator.place(unit, 1)
}

/** Waits until the server has the nodes. A data group may serve later than its server. */
async function expectNodes(server: ServerProcess, nodes: Ballast): Promise<void> {
  const last = nodes === oldNodes ? '/units/old/29' : '/units/new/49'
  await until(() => existsAt(server, last).catch(() => false), { explain: () => server.logTail() })
  await nodes.verify(server.port)
}

function empty({ directory, dataDirectory }: ServerProcess): void {
  for (const root of [dataDirectory, join(directory, 'log')].filter((it) => existsSync(it)))
    for (const name of readdirSync(root))
      if (name !== 'myid') rmSync(join(root, name), { recursive: true })
}

/** Returns a function that puts the copy back. */
function copyOf({ dataDirectory }: ServerProcess): () => void {
  cpSync(dataDirectory, `${dataDirectory}.copy`, { recursive: true })
  return () => {
    rmSync(dataDirectory, { recursive: true })
    cpSync(`${dataDirectory}.copy`, dataDirectory, { recursive: true })
  }
}

/** The logs of all groups, by their paths. A start may trim the zeros at their ends. */
function logsOf({ directory }: ServerProcess): ReadonlyMap<string, string> {
  const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' })
  const logs = paths.filter((path) => /version-2\/log\.[\da-f]+$/.test(path))
  const digestOf = (path: string): string => {
    const bytes = readFileSync(join(directory, path))
    return hash('sha256', bytes.subarray(0, bytes.findLastIndex((byte) => byte !== 0) + 1))
  }
  return new Map(logs.map((path) => [path, digestOf(path)]))
}

async function startDiverged(server: ServerProcess): Promise<void> {
  const logs = logsOf(server)
  await server.start()
  await server.program.eventually('the server to report its history', async () => {
    const text = await fourLetterWord(server.port, 'srvr').catch(() => '')
    return /^Not ready: DIVERGED\nData: diverged server=\d+ zxid/m.test(text) || undefined
  })
  assert.deepEqual(logsOf(server), logs)
}

/** Discards the history of the servers, and checks that the whole group then has only the `kept` nodes. */
async function discard(
  group: ServerGroup<ServerProcess>,
  servers: Servers,
  kept: Ballast,
): Promise<void> {
  await stop(servers)
  for (const { configurationFile, dataDirectory } of servers) {
    const name = group instanceof JoinedCluster ? dataDirectory : configurationFile
    await run(0, 'accept-loss', name, '--discard')
  }
  await start(group.members)
  for (const member of group.members) {
    await expectNodes(member, kept)
    assert.equal(await existsAt(member, kept === oldNodes ? '/units/new' : '/units/old'), false)
  }
}

interface Mode {
  readonly consensus: Consensus
  /** Which servers give up their history. */
  readonly discarded: 'majority' | 'minority'
  readonly isPartitioned?: boolean
  readonly lines?: readonly string[]
}

/** Servers 1 and 2 have come back empty and taken writes, and server 3 stays out. */
async function split(ensemble: Ensemble, isPartitioned = false): Promise<void> {
  const emptied = ensemble.members.slice(0, 2)
  const intact = ensemble.member(3)
  await start(ensemble.members)
  await write(intact, oldNodes, isPartitioned ? '/units/old' : undefined)
  await expectNodes(intact, oldNodes)
  await stop(ensemble.members)
  for (const member of emptied) empty(member)
  await start(emptied)
  await write(emptied[0]!, newNodes, isPartitioned ? '/units/new' : undefined)
  await startDiverged(intact)
}

function createEnsemble(lines: readonly string[], hasLogDirectory = false): Promise<Ensemble> {
  return Ensemble.create({ ...threeServers, configuration: [...timing, ...lines], hasLogDirectory })
}

const partitions = ['quorate.partitions=/units/*', 'quorate.partitions.groups=1']
const threads = ['quorate.partitions.threads=true']
const modes: readonly Mode[] = [
  { consensus: 'zab', discarded: 'minority', lines: ['reconfigEnabled=true'] },
  { consensus: 'zab', discarded: 'majority', lines: ['reconfigEnabled=true', ...storedMode] },
  { consensus: 'raft', discarded: 'minority', lines: storedMode },
  { consensus: 'raft', discarded: 'majority', lines: ['reconfigEnabled=true'] },
  { consensus: 'paxos', discarded: 'majority' },
  { consensus: 'paxos', discarded: 'minority', isPartitioned: true },
  { consensus: 'zab', discarded: 'majority', isPartitioned: true },
  { consensus: 'raft', discarded: 'majority', isPartitioned: true, lines: threads },
]

const get = async (server: ServerProcess, path: string): Promise<string> => {
  const [origin] = await server.program.awaitOutput(/http:\/\/127\.0\.0\.1:\d+/)
  const headers = { authorization: `digest ${adminLogin}` }
  return await (await fetch(origin + path, { headers })).text()
}

for (const mode of modes)
  test(
    `an intact server outlasts two emptied ones: ${JSON.stringify(mode)}`,
    { timeout },
    async () => {
      const { consensus, discarded, isPartitioned = false, lines = [] } = mode
      const settings = [consensusLine(consensus), ...(isPartitioned ? partitions : []), ...lines]
      await using ensemble = await createEnsemble(settings, true)
      await split(ensemble, isPartitioned)
      const report = await run(1, 'status', '--server', ensemble.member(1).address)
      assert.match(report, /History of server 3: last zxid 0x\w+, since 2\S+, \d+ nodes\./)
      assert.match(report, /History of servers 1 and 2: last zxid 0x\w+, since 2\S+, \d+ nodes\./)
      if (discarded === 'majority') await discard(ensemble, ensemble.members.slice(0, 2), oldNodes)
      else await discard(ensemble, [ensemble.member(3)], newNodes)
    },
  )

test('status, the API, the probe and the metrics name both histories', { timeout }, async () => {
  await using ensemble = await createEnsemble(
    Object.entries(adminSettings).map((it) => it.join('=')),
  )
  await split(ensemble)
  const intact = ensemble.member(3)
  const leader = await ensemble.awaitLeader()
  const command =
    /To keep the history of server 3, stop servers? [^"]+"quorate accept-loss ZOO.CFG --discard"/
  assert.match(await run(3, 'status', '--server', intact.address), command)
  await until(async () => (await fourLetterWord(leader.port, 'srvr')).includes('Data: diverged'))
  const json = await run(1, 'status', '--server', leader.address, '--json')
  const sides = [{ group: 0, own: { serverIds: [3] }, other: { serverIds: [1, 2] } }]
  assert.partialDeepStrictEqual(JSON.parse(json), { historyConflicts: sides })

  const readiness = JSON.parse(await get(intact, '/readyz'))
  assert.equal(readiness.code, 'DIVERGED')
  assert.match(readiness.message, command)
  assert.match(await get(intact, '/livez'), /"live":true/)
  const metrics = await get(intact, '/metrics')
  assert.match(metrics, /^quorate_data_problems\{state="diverged"\} 1$/m)
  assert.match(metrics, /^quorate_history_conflict\{group="0",zxid="0x1\w+",since="2.*\} 1$/m)
  await until(async () => (await get(leader, '/v1/ensemble')).includes('historyConflicts'))
  const { members } = JSON.parse(await get(leader, '/v1/ensemble'))
  assert.equal(members[2].notReady, 'DIVERGED')
  assert.match(members[2].dataWarnings[0], command)

  const discarding = ['accept-loss', intact.configurationFile, '--discard']
  assert.match(await run(1, ...discarding), /ACCEPT_LOSS_SERVER_RUNS/)
  await intact.stop()
  const logs = logsOf(intact)
  assert.match(await run(0, ...discarding, '--dry-run'), /Originals: \S+replaced-1/)
  assert.deepEqual(logsOf(intact), logs)
})

test('two emptied Zab servers without writes take the intact history', { timeout }, async () => {
  await using ensemble = await createEnsemble([])
  const emptied = ensemble.members.slice(0, 2)
  await start(ensemble.members)
  await write(ensemble.member(3), oldNodes)
  await stop(ensemble.members)
  for (const member of emptied) empty(member)
  await startAll(emptied)
  await startAll([ensemble.member(3)])
  for (const member of ensemble.members) await expectNodes(member, oldNodes)
})

test('a standalone server keeps its data when two new peers start first', { timeout }, async () => {
  await using ensemble = await createEnsemble([])
  await using standalone = await startQuorate({ dataDirectory: ensemble.member(1).dataDirectory })
  await write(standalone, oldNodes)
  await standalone.stop()
  const refusal = await run(1, 'accept-loss', standalone.configurationFile, '--discard')
  assert.match(refusal, /ACCEPT_LOSS_NO_PEERS/)
  await startAll(ensemble.members.slice(1))
  await startAll([ensemble.member(1)])
  for (const member of ensemble.members) await expectNodes(member, oldNodes)
})

test(
  'servers that were only tried alone form an ensemble with one that has data',
  { timeout },
  async () => {
    await using ensemble = await createEnsemble([])
    for (const [index, { dataDirectory }] of ensemble.members.entries()) {
      await using standalone = await startQuorate({ dataDirectory })
      if (index === 0) await write(standalone, oldNodes)
      else await run(0, 'ls', '/', '--server', standalone.address)
      await standalone.stop()
    }
    await startAll(ensemble.members.slice(1))
    await startAll([ensemble.member(1)])
    for (const member of ensemble.members) await expectNodes(member, oldNodes)
  },
)

test('an emptied server that is a quorum by its weight replaces nothing', { timeout }, async () => {
  await using ensemble = await createEnsemble(['group.1=1:2:3', 'weight.1=10'])
  const heavy = ensemble.member(1)
  await start(ensemble.members)
  await write(heavy, oldNodes)
  for (const member of ensemble.members) await expectNodes(member, oldNodes)
  await stop(ensemble.members)
  empty(heavy)
  await start([heavy])
  await write(heavy, newNodes)
  for (const member of ensemble.members.slice(1)) await startDiverged(member)
  assert.match(await run(1, 'status', '--server', heavy.address), /History of servers? 2/)
  await discard(ensemble, [heavy], oldNodes)
})

for (const consensus of ['zab', 'raft'] as const)
  test(
    `autopilot keeps a joined ${consensus} server whose peers were rolled back`,
    { timeout },
    async () => {
      const patience = ['deadAfterMs=6000', 'removeAfterMs=6000'].map(
        (it) => `quorate.autopilot.${it}`,
      )
      const configuration = [...timing, ...promptAutopilot, ...patience, consensusLine(consensus)]
      await using cluster = new JoinedCluster({ configuration })
      for (let count = 0; count < 3; count++) await (await cluster.add()).awaitServing()
      await cluster.awaitVoters()
      const majority = cluster.members.slice(0, 2)
      const intact = cluster.members[2]!
      await stop(cluster.members)
      const rollBacks = majority.map(copyOf)
      await start(cluster.members)
      await write(intact, oldNodes)
      await stop(cluster.members)
      for (const rollBack of rollBacks) rollBack()
      await start(majority)
      await write(majority[0]!, newNodes)
      await startDiverged(intact)
      const spare = await cluster.add()
      await until(
        () =>
          majority.some((it) => /Cannot demote server 3: it has another history/.test(it.log())),
        { explain: () => cluster.logTails() },
      )
      assert.ok(intact.isRunning)
      await spare.stop()
      cluster.members.pop()
      await discard(cluster, majority, oldNodes)
    },
  )
