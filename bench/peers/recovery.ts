/** How soon all servers serve again after a long cut of the network, and after a leader's crash on slow disks or broken links. */
import { spawnSync } from 'node:child_process'
import { setTimeout as elapsed } from 'node:timers/promises'
import { consensusNames } from '@quorate/consensus/engine/engine'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { runChecked } from '../../harness/run-program.ts'
import { until } from '../../harness/wait.ts'
import { count, parseOptions, positive, someOf } from '../runner/options.ts'
import { recordParts, type Reporter } from '../runner/record.ts'
import { type Cluster, withCluster } from '../servers/cluster.ts'
import { javaOptions, quorate, type System, zooKeeper } from '../servers/systems.ts'
import { renderLinkOutages, renderRecovery } from './peer-report.ts'

const options = parseOptions({
  only: someOf(['cuts', 'election', 'links']),
  repetitions: count(3),
  seconds: positive(120),
  settings: '',
  ...javaOptions,
})
const slowFsyncMs = options.fsyncMs || 1_000
/** `links` reports no figure for a longer outage. */
const outageMsMax = 30_000

// Each cluster removes its directory at the exit.
process.setMaxListeners(20)

// The packet filter applies only to a network namespace that ends with the benchmark.
if (process.env['BENCH_HAS_NAMESPACE'] === undefined) {
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  const env = { ...process.env, BENCH_HAS_NAMESPACE: 'true' }
  const { status, error } = spawnSync('unshare', ['-rn', ...command], { env, stdio: 'inherit' })
  if (error !== undefined) throw error
  process.exit(status ?? 1)
}
await runChecked(['ip', 'link', 'set', 'lo', 'up'])

/** @returns the milliseconds until all running servers serve, and one of them leads */
async function timeToServe({ running }: Cluster): Promise<number> {
  const sinceMs = performance.now()
  const serves = async (): Promise<boolean> => {
    const modes = await Promise.all(running.map(async (it) => (await it.state())?.mode))
    return modes.includes('leader') && !modes.includes(undefined)
  }
  await until(serves, { timeoutMs: 300_000 })
  return performance.now() - sinceMs
}

/** Starts the servers that are down, and commits a write. */
async function serve(cluster: Cluster): Promise<void> {
  for (const server of cluster.members) if (!server.isRunning) await server.start()
  await timeToServe(cluster)
  await (await RawSession.open(cluster.first.port)).close()
}

const membersOf = ({ members }: Cluster) => members as readonly EnsembleMember[]

/** @returns a function that removes the rules, in which `@ports` stands for the cluster's peer ports */
async function filter(cluster: Cluster, rules: readonly string[]): Promise<() => Promise<unknown>> {
  const table = `inet cut${cluster.first.port}`
  const ports = membersOf(cluster)
    .flatMap(({ settings }) => [settings.quorumPort, settings.electionPort])
    .join()
  const lines = [
    `add table ${table}`,
    `add chain ${table} in { type filter hook input priority 0; }`,
    ...rules.map((rule) => `add rule ${table} in ${rule.replace('@ports', `{ ${ports} }`)}`),
  ]
  await runChecked(['nft', lines.join('\n')])
  return () => runChecked(['nft', `delete table ${table}`])
}

async function cut(cluster: Cluster, verdict: string): Promise<number> {
  const heal = await filter(cluster, [
    ...(verdict === 'drop' ? [] : ['tcp flags rst accept']),
    ...['dport', 'sport'].map((end) => `tcp ${end} @ports ${verdict}`),
  ])
  // The random part ends the cut at any phase of the servers' retries.
  await elapsed(1_000 * options.seconds + 6_000 * Math.random())
  if ((await cluster.leader()) !== undefined) throw new Error('the cut has had no effect')
  await heal()
  return timeToServe(cluster)
}

const scenarios = {
  drop: {
    name: `Packets dropped for ${options.seconds} s`,
    run: (cluster: Cluster) => cut(cluster, 'drop'),
  },
  refuse: {
    name: `Connections refused for ${options.seconds} s`,
    run: (cluster: Cluster) => cut(cluster, 'reject with tcp reset'),
  },
  election: {
    name: `kill -9 of the leader, ${slowFsyncMs} ms per fsync`,
    run: async (cluster: Cluster) => {
      await (await cluster.awaitLeader()).kill()
      return timeToServe(cluster)
    },
  },
}

const settings = options.settings.split(',')
const systems = [
  ...consensusNames.map((name) =>
    quorate(name[0]!.toUpperCase() + name.slice(1), {
      settings: [`quorate.consensus=${name}`, ...settings],
    }),
  ),
  zooKeeper(options),
]

async function measure(
  key: keyof typeof scenarios,
  system: System,
  reporter: Reporter,
): Promise<void> {
  const [size, fsyncMs] = key === 'election' ? [5, slowFsyncMs] : [3, 0]
  const { name, run } = scenarios[key]
  await withCluster({ ...options, fsyncMs }, system, size, async (cluster) => {
    // Servers that start together would slow each other down.
    await elapsed(8_000 * systems.indexOf(system))
    await serve(cluster)
    reporter(system.name)('version', { version: await cluster.version() })
    for (let repetition = 1; repetition <= options.repetitions; repetition++) {
      await serve(cluster)
      await elapsed(5_000)
      const report = reporter(system.name, repetition)
      const outageMs = await run(cluster)
      report(name, { outageMs })
      if (key !== 'election') continue
      const sinceMs = performance.now()
      const session = await RawSession.open(cluster.running[0]!.port)
      report('The same, until a new session is committed', {
        outageMs: outageMs + performance.now() - sinceMs,
      })
      await session.close()
    }
  })
}

/** Each pair of servers has its own loopback address, so that the packet filter can tell their link from the others. */
const addressOf = (a: EnsembleMember, b: EnsembleMember): string =>
  `127.0.${Math.min(a.id, b.id)}.${Math.max(a.id, b.id)}`

const linkRules = (a: EnsembleMember, b: EnsembleMember): string[] =>
  ['d', 's'].map((end) => `ip ${end}addr ${addressOf(a, b)} tcp ${end}port @ports drop`)

/** Kills the leader while the server that Zab elects next has lost two links (of five servers) or its quorum port (of three). */
async function measureLinks(cluster: Cluster, reporter: Reporter): Promise<void> {
  const { system } = cluster
  const members = membersOf(cluster)
  for (const own of members) {
    own.configure('quorumListenOnAllIPs', 'true')
    for (const peer of members) {
      const ports = `${peer.settings.quorumPort}:${peer.settings.electionPort}`
      own.configure(`server.${peer.id}`, `${addressOf(own, peer)}:${ports};${peer.address}`)
    }
  }
  // The heir starts last, so it does not lead, and it dials its peers itself instead of calling their advertised addresses back.
  const heir = members.at(-1)!
  for (const server of members.slice(0, -1)) await server.start()
  await timeToServe(cluster)
  await serve(cluster)
  reporter(system.name)('version', { version: await cluster.version() })
  const leader = (await cluster.awaitLeader()) as EnsembleMember
  const others = members.filter((it) => it !== leader && it !== heir)
  const isCut = members.length === 5
  const rules = isCut
    ? others.slice(0, 2).flatMap((it) => linkRules(it, heir))
    : [`tcp dport ${heir.settings.quorumPort} drop`, ...linkRules(leader, others[0]!)]
  await elapsed(2_000)
  const heal = await filter(cluster, rules)
  await (await RawSession.open(heir.port)).close()
  const sinceMs = performance.now()
  await leader.kill()
  const name = isCut ? 'Cut link between two of three sites' : 'Blocked quorum port'
  while (performance.now() - sinceMs < outageMsMax) {
    const session = await RawSession.open(others.at(-1)!.port).catch(() => elapsed(20))
    if (session === undefined) continue
    reporter(system.name, 1)(name, { outageMs: performance.now() - sinceMs })
    await session.close()
    break
  }
  await heal()
}

// The servers mostly wait, so the clusters of a part run at once.
const tables = { cuts: renderRecovery, election: renderRecovery, links: renderLinkOutages }
await recordParts(options, { folderPrefix: 'recovery', tables }, async (part, reporter) => {
  if (part === 'links') {
    for (const system of systems)
      await Promise.all(
        [5, 3].map((size) =>
          withCluster(options, system, size, (it) => measureLinks(it, reporter)),
        ),
      )
    return
  }
  const keys = part === 'cuts' ? (['drop', 'refuse'] as const) : [part]
  await Promise.all(keys.flatMap((key) => systems.map((it) => measure(key, it, reporter))))
})
