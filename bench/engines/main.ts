/** Compares the consensus engines with each other and with etcd: speed, cost per commit, outages, and the time to catch up. */
import { EnsembleMember } from '../../harness/ensemble-member.ts'
import { runChecked } from '../../harness/run-program.ts'
import { compareLoads } from '../load/standard-loads.ts'
import { leafPath, timedStart, zkbench } from '../load/zkbench.ts'
import { sum } from '../runner/medians.ts'
import { count, parseOptions, positive, someOf } from '../runner/options.ts'
import { record } from '../runner/record.ts'
import { warmOptions, type Workload } from '../runner/warm-comparison.ts'
import { type Cluster, compare, type Measure } from '../servers/cluster.ts'
import { etcd, quorate, type System } from '../servers/systems.ts'
import { engineLoads, faults, renderEngineTables, writerCounts } from './engine-report.ts'

const options = parseOptions({
  ...warmOptions,
  seconds: positive(2),
  nodes: count(100_000),
  only: someOf(['Zab', 'Raft', 'Paxos', 'etcd']),
  etcd: 'etcd',
})

function costWorkloads(cluster: Cluster): readonly Workload[] {
  const fsyncCount = async () =>
    sum(await Promise.all(cluster.members.map((server) => cluster.system.fsyncCount(server))))
  return writerCounts.map((conns) => ({
    name: `cost, ${conns} × 1`,
    async run(secs) {
      const fsyncs = await fsyncCount()
      const messages = await peerSegmentCount(cluster)
      const load = { conns, pipeline: 1, reads: 0, size: 1_024, nosetup: 1, warm: 0, secs }
      const commits = (await zkbench(cluster, 'load', load))['ops']!
      const figures = {
        fsyncsPerCommit: ((await fsyncCount()) - fsyncs) / commits,
        messagesPerCommit: ((await peerSegmentCount(cluster)) - messages) / commits,
      }
      return { rate: commits / secs, figures }
    },
  }))
}

const recovery: Measure = {
  clusterSize: 3,
  async run(cluster, report) {
    const nodeCount = options.nodes
    await timedStart(cluster)
    for (const { name, signal, figure } of faults) {
      const leader = await cluster.awaitLeader()
      const victim = { leader: leader.address, 'kill-pid': leader.pid }
      const run = { ...victim, signal, 'kill-after': 1, settle: 2 }
      report(name, { outageMs: (await zkbench(cluster, 'failover', run))[figure]! })
      await leader.kill()
      await timedStart(cluster, [leader])
    }
    const leader = await cluster.awaitLeader()
    const follower = cluster.members.find((server) => server !== leader)!
    await follower.kill()
    await zkbench(cluster, 'fill', { count: nodeCount, size: 100, conns: 8, pipeline: 128 })
    const milliseconds = await timedStart(cluster, [follower], { path: leafPath(nodeCount - 1) })
    report('catch-up', { nodeCount, milliseconds })
  },
}

/** The TCP segments with data that the servers have sent each other. The kernel counts them, so all systems are counted alike. */
async function peerSegmentCount({ members }: Cluster): Promise<number> {
  const filter = members
    .filter((server) => server instanceof EnsembleMember)
    .flatMap(({ settings }) => [settings.quorumPort, settings.electionPort])
    .map((port) => `sport = :${port} or dport = :${port}`)
    .join(' or ')
  const output = await runChecked(['ss', '-tinH', `( ${filter} )`])
  return sum([...output.matchAll(/\bdata_segs_out:(\d+)/g)].map(([, text]) => Number(text)))
}

function systemNamed(name: string): System {
  if (name === 'etcd') return etcd(options.etcd)
  const settings = [`quorate.consensus=${name.toLowerCase()}`]
  return quorate(name, { settings })
}

await record(options, { folder: 'engines', render: renderEngineTables }, async (reporter) => {
  const systems = options.only.map(systemNamed)
  await compareLoads(
    options,
    { systems, loads: engineLoads, furtherWorkloads: costWorkloads },
    reporter,
  )
  await compare(options, systems, [recovery], reporter)
})
