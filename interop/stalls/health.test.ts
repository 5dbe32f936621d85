/** Readiness and `quorate status` while log disks hang or are slow, and while a link is narrow. */
import assert from 'node:assert/strict'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { ZooKeeper } from '@quorate/client'
import { PartitionOperator } from '../../harness/partition-operator.ts'
import { adminRequest, adminSettings } from '../../harness/admin-api.ts'
import { Ensemble, threeServers } from '../../harness/ensemble.ts'
import { serverMetrics } from '../../harness/four-letter-words.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { type ServerOptions, ServerProcess, withDefaults } from '../../harness/server-process.ts'
import { slowDiskWrapper } from '../../harness/slow-disk.ts'
import { TcpProxy } from '../../harness/tcp-proxy.ts'
import { until } from '../../harness/wait.ts'

const limits = { timeout: 180_000 }
const ready = 'ready'
const disk = 'DISK_STALLED'
const commits = 'COMMITS_STALLED'
const partitions = [
  'quorate.partitions=/t/*',
  'quorate.partitions.groups=1',
  'quorate.partitions.threads=true',
]

/** No member is disconnected while a test looks at it. */
function settings(...lines: readonly string[]): string[] {
  const admin = Object.entries(adminSettings).map((setting) => setting.join('='))
  return withDefaults(
    ['tickTime=2000', 'syncLimit=30', 'quorate.silentLeaderLimit=30', ...admin],
    lines,
  )
}

/** @param logs a shell pattern for the paths that hang, below the servers' directory */
async function hangingDisks(logs: string) {
  const directory = scratchDirectory('health')
  const markers = join(directory, 'markers')
  const stalls = { directory: markers, paths: `${directory}/${logs}` }
  const options: ServerOptions = {
    directory,
    hasLogDirectory: true,
    wrapper: await slowDiskWrapper({ stalls }),
  }
  const hang = (): void => {
    mkdirSync(markers)
    for (const kind of ['write', 'sync']) writeFileSync(join(markers, kind), '')
  }
  return { options, hang, heal: () => rmSync(markers, { recursive: true }) }
}

async function get(server: ServerProcess, path: string): Promise<string> {
  const [origin] = await server.program.awaitOutput(/http:\/\/127\.0\.0\.1:\d+/)
  return (await fetch(origin + path, { signal: AbortSignal.timeout(20_000) })).text()
}

function codesOf(servers: readonly ServerProcess[]): Promise<string[]> {
  return Promise.all(
    servers.map(async (it) => /"code":"(\w+)"/.exec(await get(it, '/readyz'))?.[1] ?? ready),
  )
}

async function untilCodes(
  servers: readonly ServerProcess[],
  expected: readonly string[] = servers.map(() => ready),
): Promise<void> {
  let codes: readonly string[] = []
  await until(async () => isDeepStrictEqual((codes = await codesOf(servers)), expected), {
    what: expected.join(),
    timeoutMs: 40_000,
    explain: () => codes.join(),
  })
}

async function statusOf(servers: readonly ServerProcess[]): Promise<string> {
  const addresses = servers.map(({ address }) => address).join()
  return (await quorate.run(['status', addresses])).output
}

async function toleranceAt({ port }: ServerProcess): Promise<number> {
  return Number((await serverMetrics(port)).get('quorate_failure_tolerance'))
}

/** Writes 10 kB twenty times a second, without waiting for the replies. */
async function keepWriting({ address }: ServerProcess): Promise<AsyncDisposable> {
  const zk = new ZooKeeper(address, { timeout: 40_000 })
  for (const path of ['/t', '/t/a']) await zk.create(path)
  const timer = setInterval(() => void zk.set('/t/a', 'x'.repeat(10_000)).catch(() => {}), 50)
  return {
    [Symbol.asyncDispose]() {
      clearInterval(timer)
      return zk.close()
    },
  }
}

/** Starts the members, and makes server 3 the leader. */
async function start(ensemble: Ensemble): Promise<void> {
  await ensemble.startInOrder([1, 2, 3])
  await untilCodes(ensemble.members)
  if ((await ensemble.awaitLeader()).id !== 3)
    await adminRequest(ensemble.member(3), '/v1/leader/transfer', { to: 3 })
  await untilCodes(ensemble.members)
}

const hangs = [
  {
    what: 'a follower and an observer',
    logs: 'server[14]/log*',
    codes: [disk, ready, ready, disk],
    tolerance: 0,
    lines: [],
  },
  {
    what: 'the leader',
    logs: 'server3/log*',
    codes: [ready, ready, disk],
    tolerance: 0,
    lines: ['quorate.consensus=paxos'],
  },
  {
    what: 'a leader that stays',
    logs: 'server3/log*',
    codes: [ready, ready, disk],
    tolerance: 0,
    lines: ['quorate.leaderDiskLag=0'],
  },
  {
    what: 'a majority',
    logs: 'server[12]/log*',
    codes: [disk, disk, commits],
    tolerance: -1,
    lines: ['quorate.consensus=raft', 'quorate.storage=rocksdb'],
  },
  {
    what: 'a data group',
    logs: 'server1/log/groups/*',
    codes: [disk, ready, ready],
    tolerance: 0,
    lines: partitions,
  },
  {
    what: 'a data group whose thread it blocks',
    logs: 'server1/log/groups/*',
    codes: [disk, ready, ready],
    tolerance: 0,
    // With this long tick, the thread blocks before it has reported that it serves.
    lines: [
      ...partitions,
      'quorate.directLog=false',
      'tickTime=6000',
      'quorate.silentLeaderLimit=3',
    ],
  },
]

for (const { what, logs, codes, tolerance, lines } of hangs)
  test(`health names the hung log disk of ${what}`, limits, async () => {
    const { options, hang, heal } = await hangingDisks(logs)
    const observers = codes.slice(3).map(() => quorate)
    await using ensemble = await Ensemble.create({
      ...threeServers,
      ...options,
      observers,
      configuration: settings(...lines),
    })
    const { members } = ensemble
    const hung = members[codes.indexOf(disk)]!
    const sound = members[codes.findIndex((it) => it !== disk)]!
    await start(ensemble)
    await using _ = await keepWriting(sound)
    if (logs.includes('groups')) {
      await using operator = new PartitionOperator(sound.address)
      await operator.untilSettled()
      await operator.place('/t/a', 1)
    }
    hang()
    await untilCodes(members, codes)
    await until(async () => (await Promise.all(members.map(toleranceAt))).includes(tolerance))
    assert.match(
      await statusOf(members),
      new RegExp(`Degraded:[^]*log of server ${hung.id} is stalled`),
    )
    await until(async () => (await get(sound, '/v1/ensemble')).includes(disk))
    assert.match(await get(hung, '/metrics'), /^quorate_stalled\{code="DISK_STALLED"\} 1/m)
    await assert.rejects(adminRequest(sound, '/v1/drain', {}), /DRAIN_UNSAFE/)
    await adminRequest(hung, '/livez')
    heal()
    await untilCodes(members)
  })

test('a standalone server with a hung log disk is live, but not ready', limits, async () => {
  const { options, hang, heal } = await hangingDisks('log*')
  await using server = await ServerProcess.start(quorate, { ...options, configuration: settings() })
  await adminRequest(server, '/livez')
  await using _ = await keepWriting(server)
  await delay(500)
  hang()
  await untilCodes([server], [disk])
  await adminRequest(server, '/livez')
  heal()
  await untilCodes([server])
})

for (const [id, consensus] of [
  [1, 'raft'],
  [4, 'zab'],
] as const)
  test(
    `health names the narrow link to a ${consensus} ${id === 4 ? 'observer' : 'follower'}`,
    limits,
    async () => {
      const configuration = settings(`quorate.consensus=${consensus}`)
      await using ensemble = await Ensemble.create({
        ...threeServers,
        observers: [quorate],
        configuration,
      })
      const { members } = ensemble
      const { quorumPort, electionPort, clientPort } = ensemble.member(3).settings
      let bytesPerMs = Infinity
      async function* throttle(chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
        for await (const chunk of chunks) yield await delay(chunk.length / bytesPerMs, chunk)
      }
      await using link = await TcpProxy.start(quorumPort, {
        forward: (client, dial) => void pipeline(client.pipe(dial()), throttle, client, () => {}),
      })
      ensemble
        .member(id)
        .configure('server.3', `127.0.0.1:${link.port}:${electionPort};127.0.0.1:${clientPort}`)
      await start(ensemble)
      await using _ = await keepWriting(ensemble.member(3))
      bytesPerMs = 60
      await untilCodes(
        members,
        members.map((it) => (it.id === id ? 'LAGGING' : ready)),
      )
      assert.match(
        await statusOf(members),
        new RegExp(`Degraded:[^]*from server 3 to server ${id} is too slow`),
      )
      bytesPerMs = Infinity
      await untilCodes(members)
    },
  )

test('servers that take a second for each fsync stay ready', limits, async () => {
  const wrapper = await slowDiskWrapper({ fsyncMs: 1_000 })
  await using ensemble = await Ensemble.start({
    ...threeServers,
    wrapper,
    configuration: settings(),
  })
  const leader = await ensemble.awaitLeader()
  await using _ = await keepWriting(leader)
  for (let count = 0; count < 50; count++) {
    assert.deepEqual(await codesOf(ensemble.members), [ready, ready, ready])
    assert.equal(await toleranceAt(leader), 1)
    await delay(200)
  }
})
