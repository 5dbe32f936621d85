/** The rate and the delay at which three servers deliver changes: Quorate's change stream beside etcd's watch. */
import { startAll, zkbench, type ZkbenchFigures } from '../load/zkbench.ts'
import type { Reporter } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'
import { compareWarm, type Contender, type Workload } from '../runner/warm-comparison.ts'
import { type Cluster, withClusters } from '../servers/cluster.ts'
import { etcd, quorate } from '../servers/systems.ts'
import { delayCase, rateCase, readerCounts } from './changes-report.ts'
import type { Plan } from './plan.ts'

export function delivery(plan: Plan, reporter: Reporter): Promise<void> {
  return withClusters(plan, [quorate('Quorate'), etcd(plan.etcd)], 3, async (clusters) => {
    await startAll(clusters, reporter)
    const contenders = await Promise.all(clusters.map((cluster) => prepare(plan, cluster)))
    await compareWarm(plan, contenders, reporter)
  })
}

async function prepare({ size, rate }: Plan, cluster: Cluster): Promise<Contender> {
  const leader = await cluster.awaitLeader()
  // The connections go to the servers in turn, so a single reader is on a follower in both systems.
  const servers = [...cluster.members.filter((member) => member !== leader), leader]
  const common = { hosts: servers.map(({ address }) => address).join(','), size, conns: 21 }
  // This creates the keys.
  await zkbench(cluster, 'load', { size, reads: 0, warm: 0, secs: 0.1 })
  const workload = (readers: number, isPaced: boolean): Workload => ({
    name: isPaced ? delayCase(readers) : rateCase(readers),
    async run(secs) {
      const load = { readers, rate: isPaced ? rate : 0, warm: secs / 3, secs }
      const figures = await zkbench(cluster, 'changes', { ...common, ...load })
      return { rate: figures['delivered_s']!, figures: figuresOf(figures, isPaced) }
    },
  })
  return cluster.contender(
    [true, false].flatMap((isPaced) => readerCounts.map((readers) => workload(readers, isPaced))),
  )
}

function figuresOf(figures: ZkbenchFigures, isPaced: boolean): Figures {
  return {
    writesPerSecond: figures['writes_s']!,
    deliveredPerSecond: figures['delivered_s']!,
    ...(isPaced && {
      sinceSendP50Ms: figures['send_p50']! / 1_000,
      sinceSendP99Ms: figures['send_p99']! / 1_000,
      sinceReplyP99Ms: figures['reply_p99']! / 1_000,
    }),
    serverCpus: figures['srv_util']!,
    generatorCpus: figures['client_util']!,
    otherCpus: figures['sys_other_util']!,
  }
}
