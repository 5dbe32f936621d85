/** What is measured of each engine: speed and cost per commit, then the outage after each kind of fault and the time to catch up. */
import type { Cluster } from '../peers/cluster.ts'
import { type Load, loads, type Measure, measureLoads } from '../peers/measurements.ts'
import { peerSegmentCount } from './peer-segments.ts'

export const engineLoads: readonly Load[] = loads.filter(({ reads, pipeline }) =>
  reads === 0 ? true : reads === 90 && pipeline === 1,
)

/** With one writer nothing is batched, which shows the protocol's own cost. */
export const writerCounts: readonly number[] = [1, 50]

export const speed: Measure = {
  clusterSize: 3,
  async run(cluster, options, report) {
    await measureLoads(cluster, engineLoads, options, report)
    for (const conns of writerCounts) {
      const before = await countsOf(cluster)
      const load = { conns, pipeline: 1, reads: 0, size: 1_024, nosetup: 1, warm: 0, secs: 1 }
      const commits = (await cluster.run('load', load))['ops']!
      const after = await countsOf(cluster)
      report(`cost, ${conns} × 1`, {
        messagesPerCommit: (after.messages - before.messages) / commits,
        fsyncsPerCommit: (after.fsyncs - before.fsyncs) / commits,
      })
    }
  },
}

export interface Fault {
  readonly name: string
  readonly signal: number
  /** The field of the load generator's result that is reported. */
  readonly figure: string
}

export const faults: readonly Fault[] = [
  { name: 'Leader crashes (SIGKILL)', signal: 9, figure: 'first_write_ms' },
  { name: 'Leader freezes (SIGSTOP)', signal: 19, figure: 'first_write_ms' },
  // A leader that is shutting down may still commit a write, so the first write after the signal would prove nothing.
  { name: 'Leader is stopped (SIGTERM)', signal: 15, figure: 'longest_gap_ms' },
]

export const recovery: Measure = {
  clusterSize: 3,
  async run(cluster, { nodeCount }, report) {
    await cluster.start()
    for (const { name, signal, figure } of faults) {
      const leader = await cluster.leader()
      const run = { 'kill-pid': cluster.pidOf(leader), signal, 'kill-after': 1, settle: 2 }
      report(name, { outageMs: (await cluster.run('failover', run))[figure]! })
      await cluster.kill([leader])
      await cluster.start([leader])
    }
    const leader = await cluster.leader()
    const follower = cluster.seats.find((seat) => seat !== leader)!
    await cluster.kill([follower])
    await cluster.run('fill', { count: nodeCount, size: 100, conns: 8, pipeline: 128 })
    const lastNode = `/zkb/f/d${nodeCount / 1_000 - 1}/n999`
    const caughtUp = await cluster.start([follower], { path: lastNode })
    report('catch-up', { nodeCount, milliseconds: caughtUp['last_ms']! })
  },
}

async function countsOf(
  cluster: Cluster,
): Promise<{ readonly messages: number; readonly fsyncs: number }> {
  const { seats, contender } = cluster
  const fsyncs = await Promise.all(seats.map((seat) => contender.fsyncCount(seat)))
  return {
    messages: await peerSegmentCount(seats),
    fsyncs: fsyncs.reduce((sum, count) => sum + count, 0),
  }
}
