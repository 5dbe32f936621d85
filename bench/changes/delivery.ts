/** The rate and the delay at which three servers deliver changes: Quorate's change stream beside etcd's watch. */
import { timedStart, zkbench } from '../load/zkbench.ts'
import type { Report, Reporter } from '../runner/record.ts'
import { type Cluster, compare } from '../servers/cluster.ts'
import { etcd, quorate } from '../servers/systems.ts'
import { delayCase, rateCase, readerCounts } from './changes-report.ts'
import type { Plan } from './plan.ts'

export function delivery(plan: Plan, reporter: Reporter): Promise<void> {
  const run = (cluster: Cluster, report: Report) => measure(plan, cluster, report)
  return compare(plan, [quorate('Quorate'), etcd(plan.etcd)], [{ clusterSize: 3, run }], reporter)
}

async function measure(plan: Plan, cluster: Cluster, report: Report): Promise<void> {
  const { size, rate, seconds, warmUp } = plan
  await timedStart(cluster)
  report('version', { version: await cluster.version() })
  const leader = await cluster.awaitLeader()
  // The connections go to the servers in turn, so a single reader is on a follower in both systems.
  const servers = [...cluster.members.filter((member) => member !== leader), leader]
  const common = { hosts: servers.map(({ address }) => address).join(','), size, conns: 21 }
  // This creates the keys.
  await zkbench(cluster, 'load', { size, reads: 0, warm: 0, secs: 0.1 })
  await zkbench(cluster, 'changes', { ...common, readers: 9, warm: 0, secs: warmUp })
  for (const isPaced of [true, false])
    for (const readers of readerCounts) {
      const load = { readers, rate: isPaced ? rate : 0, warm: seconds / 4, secs: seconds }
      const figures = await zkbench(cluster, 'changes', { ...common, ...load })
      report(isPaced ? delayCase(readers) : rateCase(readers), {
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
      })
    }
}
