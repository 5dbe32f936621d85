/** How soon all servers serve again after a long cut of the network, and after a leader's crash on slow disks. */
import { spawnSync } from 'node:child_process'
import { setTimeout as elapsed } from 'node:timers/promises'
import { consensusNames } from '@quorate/consensus'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { runChecked } from '../../harness/run-program.ts'
import { until } from '../../harness/wait.ts'
import { count, parseOptions, positive, someOf } from '../runner/options.ts'
import { recordParts, type Reporter } from '../runner/record.ts'
import { type Cluster, withCluster } from '../servers/cluster.ts'
import { javaOptions, quorate, type System, zooKeeper } from '../servers/systems.ts'
import { renderRecovery } from './peer-report.ts'

const options = parseOptions({
  only: someOf(['cuts', 'election']),
  repetitions: count(3),
  seconds: positive(120),
  settings: '',
  ...javaOptions,
})
const slowFsyncMs = options.fsyncMs || 1_000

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

async function cut(cluster: Cluster, verdict: string): Promise<number> {
  const table = `inet cut${cluster.first.port}`
  const ports = (cluster.members as readonly EnsembleMember[])
    .flatMap(({ settings }) => [settings.quorumPort, settings.electionPort])
    .join()
  const lines = [
    `add table ${table}`,
    `add chain ${table} in { type filter hook input priority 0; }`,
    ...(verdict === 'drop' ? [] : [`add rule ${table} in tcp flags rst accept`]),
    ...['dport', 'sport'].map((end) => `add rule ${table} in tcp ${end} { ${ports} } ${verdict}`),
  ]
  await runChecked(['nft', lines.join('\n')])
  // The random part ends the cut at any phase of the servers' retries.
  await elapsed(1_000 * options.seconds + 6_000 * Math.random())
  if ((await cluster.leader()) !== undefined) throw new Error('the cut has had no effect')
  await runChecked(['nft', `delete table ${table}`])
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

// The servers mostly wait, so the clusters of a part run at once.
const tables = { cuts: renderRecovery, election: renderRecovery }
await recordParts(options, { folderPrefix: 'recovery', tables }, async (part, reporter) => {
  const keys = part === 'cuts' ? (['drop', 'refuse'] as const) : [part]
  await Promise.all(keys.flatMap((key) => systems.map((it) => measure(key, it, reporter))))
})
