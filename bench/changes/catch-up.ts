/** The time that a large cache takes to be exact again after it has missed some changes. Without history, it rereads its subtree. */
import { ZooKeeper } from '@quorate/client'
import { cache } from '@quorate/recipes'
import { TcpProxy } from '../../harness/tcp-proxy.ts'
import { leafPath, timedStart, zkbench } from '../load/zkbench.ts'
import type { Reporter } from '../runner/record.ts'
import { type Cluster, withCluster } from '../servers/cluster.ts'
import { footprintOf, historyOff, historyOn, type Plan } from './plan.ts'

const missedCount = 100
const timeoutMs = 60_000

export async function catchUp(plan: Plan, reporter: Reporter): Promise<void> {
  for (const system of [historyOn, historyOff])
    await withCluster(plan, system, 3, (cluster) => measure(plan, cluster, reporter))
}

async function measure(plan: Plan, cluster: Cluster, reporter: Reporter): Promise<void> {
  const { nodes, size, repetitions } = plan
  const { name } = cluster.system
  await timedStart(cluster)
  await zkbench(cluster, 'fill', { count: nodes, size })
  reporter(name)('filled', { nodes, ...(await footprintOf(cluster)) })

  const leader = await cluster.awaitLeader()
  await using proxy = await TcpProxy.start(cluster.members.find((it) => it !== leader)!.port)
  await using writer = new ZooKeeper(leader.address)
  await using zk = new ZooKeeper(proxy.address)
  await using copy = cache(zk, '/zkb/f')
  await copy.ready()
  let connectedAtMs = NaN
  zk.on('state', ({ state }) => {
    if (state === 'connected') connectedAtMs = performance.now()
  })
  const paths = Array.from({ length: missedCount }, (_, i) =>
    leafPath(Math.floor((i * nodes) / missedCount)),
  )
  // Repetition 0 warms the code up.
  for (let repetition = 0; repetition <= repetitions; repetition++) {
    const value = String(repetition).padEnd(size)
    proxy.dropReplies()
    await Promise.all(paths.map((path) => writer.set(path, value)))
    if (paths.some((path) => copy.get(path) === value)) throw new Error('A change was not missed.')
    const cutAtMs = performance.now()
    proxy.cut()
    do {
      await copy.sync()
      if (performance.now() - cutAtMs > timeoutMs) throw new Error('The cache stays inexact.')
    } while (!copy.isExact || paths.some((path) => copy.get(path) !== value))
    const exactAtMs = performance.now()
    const times = { sinceConnectMs: exactAtMs - connectedAtMs, sinceCutMs: exactAtMs - cutAtMs }
    if (repetition > 0) reporter(name, repetition)('exact', times)
  }
}
