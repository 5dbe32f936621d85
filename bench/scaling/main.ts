/** Scales an ensemble from 3 to 7 servers and back under load, and then kills its leader. bench/README.md describes the method. */
import { setTimeout as elapsed } from 'node:timers/promises'
import { JoinedCluster } from '../../harness/joined-cluster.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { until } from '../../harness/wait.ts'
import { count, parseOptions, positive, someOf } from '../runner/options.ts'
import { record, type Report } from '../runner/record.ts'
import { scratchDirectory } from '../runner/scratch.ts'
import { snapshotEvery } from '../servers/systems.ts'
import { CheckedLoad } from './checked-load.ts'
import { fill, leaderCost, loadShares, timedJoin } from './measurements.ts'
import { observersMax, renderScalingTable } from './scaling-report.ts'

const options = parseOptions({
  consensus: someOf(['Zab', 'Raft', 'Paxos'], ['Zab']),
  nodes: count(100_000),
  seconds: positive(2),
})
/** How long the ensemble keeps its largest size before the shares are measured. */
const rebalanceMs = 10_000
const settings = [
  ...snapshotEvery(100_000),
  'clientPortAddress=127.0.0.1',
  'quorate.autopilot=true',
  // Turns on the rebalancing of connections, at ten times its default pace.
  'quorate.autoscale.observers=0..4',
  'quorate.autoscale.sustainMs=3000',
]

async function measure(cluster: JoinedCluster, report: Report): Promise<void> {
  const nodeCount = options.nodes
  await timedJoin(cluster, '/')
  const lastNode = await fill(cluster.connectString, nodeCount)
  while (cluster.members.length < 3)
    report('idle join', { nodeCount, milliseconds: await timedJoin(cluster, lastNode) })
  for (const server of cluster.members) {
    const votes = async () => /leader|follower/.test((await server.state())?.mode ?? '')
    await until(votes, { what: `autopilot to promote ${server.name}` })
  }
  await using load = new CheckedLoad(cluster.connectString)
  await load.open()
  await growAndShrink(cluster, load, lastNode, report)
  const leader = await cluster.awaitLeader()
  report('failover', await load.during(() => leader.kill()))
  await load.verify(cluster.running)
  report('verified', { writeCount: load.acknowledgedCount })
}

async function growAndShrink(
  cluster: JoinedCluster,
  load: CheckedLoad,
  lastNode: string,
  report: Report,
): Promise<void> {
  const reportCost = async (): Promise<void> => {
    const microseconds = await leaderCost(await cluster.awaitLeader(), options.seconds)
    report(`cost with ${cluster.running.length - 3}`, { microseconds })
  }
  const reportShares = async (): Promise<void> => {
    const shares = await loadShares(cluster.running, load)
    const figures = Object.fromEntries(shares.map((share, index) => [index + 1, share]))
    report(`shares of ${shares.length}`, figures)
  }
  const step = async (action: () => Promise<void>): Promise<void> => {
    report('cycle', await load.during(action))
    await reportCost()
  }
  const join = async () =>
    report('loaded join', { milliseconds: await timedJoin(cluster, lastNode) })
  await reportShares()
  // Warms up the leader's code.
  await leaderCost(await cluster.awaitLeader(), options.seconds)
  await reportCost()
  for (let i = 0; i < observersMax; i++) await step(join)
  report('cycle', await load.during(() => elapsed(rebalanceMs)))
  await reportShares()
  await load.verify(cluster.running)
  for (let i = 0; i < observersMax; i++) await step(() => removeNewest(cluster))
}

async function removeNewest({ running, secretFile }: JoinedCluster): Promise<void> {
  const server = running.at(-1)!
  const left = await quorate.run(['leave', '--server', server.address, '--secret-file', secretFile])
  if (left.status !== 0) throw new Error(`quorate leave failed: ${left.errors}`)
  await until(() => !server.isRunning, { what: `${server.name} to exit` })
}

await record(options, { folder: 'scaling', render: renderScalingTable }, async (reporter) => {
  for (const engine of options.consensus) {
    using directory = scratchDirectory(options)
    const configuration = [...settings, `quorate.consensus=${engine.toLowerCase()}`]
    await using cluster = new JoinedCluster({ directory: directory.path, configuration })
    await measure(cluster, reporter(engine)).catch((error: unknown) => {
      process.stderr.write(`${cluster.logTails()}\n`)
      throw error
    })
  }
})
