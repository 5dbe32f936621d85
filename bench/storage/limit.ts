/** An ensemble whose tree is several times the memory limit of each server: fill, serve, copy to a new member, restart. */
import { ZooKeeper } from '@quorate/client'
import { fourLetterWord } from '../../harness/four-letter-words.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { ignoreConnectionLoss, slowestWriteMs } from '../load/writes.ts'
import { leafPath, timedStart, zkbench } from '../load/zkbench.ts'
import type { Report } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'
import { type Cluster, withCluster } from '../servers/cluster.ts'
import { figureIn } from '../servers/systems.ts'
import { MemoryLimit } from './memory-limit.ts'
import { onRocksDb, type Part, type Plan } from './plan.ts'

const cacheShare = 0.2
const writeIntervalMs = 20
const timeoutSeconds = 900

export const limit: Part = async (plan, reporter) => {
  const { limitMb, treeMb, valueBytes } = plan
  const cacheMb = Math.ceil(limitMb * cacheShare)
  const limits = [1, 2, 3].map((id) => MemoryLimit.create(`server${id}`, limitMb))
  const system = onRocksDb(cacheMb, { wrapper: (index) => limits[index]?.wrapper ?? [] })
  const report = reporter(system.name)
  try {
    report('limit', {
      cacheMb,
      treeMb,
      valueBytes,
      ...(!limits.includes(undefined) && { limitMb }),
    })
    await withCluster(plan, system, limits.length, (cluster) => measure(cluster, plan, report))
  } finally {
    for (const each of limits) each?.remove()
  }
}

async function measure(cluster: Cluster, plan: Plan, report: Report): Promise<void> {
  const { members } = cluster
  const size = plan.valueBytes
  const nodeCount = Math.ceil((plan.treeMb * 2 ** 20) / size)
  await timedStart(cluster, members.slice(0, -1))
  const leader = await cluster.awaitLeader()
  await using zk = new ZooKeeper(leader.address, { deadlineMs: 60_000 })
  await zk.create('/pulse', '')
  const firstEpoch = await epochOf(leader)
  const write = () => zk.set('/pulse', '').catch(ignoreConnectionLoss)
  /** Reports the figures of `action`, and the slowest write that was made during it. */
  const phase = async (name: string, action: Promise<Figures>): Promise<void> => {
    const slowestMs = await slowestWriteMs([write], writeIntervalMs, action)
    report(name, { ...(await action), slowestWriteMs: slowestMs })
  }
  const fill = async (): Promise<Figures> => {
    const options = { count: nodeCount, size, random: 1, conns: 8, pipeline: 32 }
    const figures = await zkbench(cluster, 'fill', options)
    if (figures['count'] !== nodeCount)
      throw new Error(`Only ${figures['count']} of ${nodeCount} znodes were created.`)
    return { nodeCount, perSecond: figures['ops_s']! }
  }
  const load = async (options: Figures): Promise<Figures> => {
    const tree = { tree: 1, nosetup: 1, keys: nodeCount, size, pipeline: 4 }
    const figures = await zkbench(cluster, 'load', { ...tree, ...options })
    return { perSecond: figures['ops_s']!, p99Ms: figures['p99']! / 1_000 }
  }
  const killAndStart = async (server: ServerProcess): Promise<Figures> => {
    await server.kill()
    const probe = { path: leafPath(nodeCount - 1), timeout: timeoutSeconds }
    return { milliseconds: await timedStart(cluster, [server], probe) }
  }

  await phase('fill', fill())
  await phase('reads', load({ conns: 20, reads: 100, secs: 2 * plan.seconds }))
  await phase('writes', load({ conns: 20, reads: 0, secs: 2 * plan.seconds }))
  await phase('copy', killAndStart(members.at(-1)!))
  const probes = await Promise.all(
    members.map(({ pid }) => zkbench(cluster, 'probe', { pids: pid })),
  )
  const metrics = await fourLetterWord(leader.port, 'mntr')
  report('limit', {
    memoryMb: Math.max(...probes.map((figures) => figures['hwm_kb']!)) / 1_024,
    storeMb: figureIn(metrics, 'zk_quorate_storage_store_disk_bytes') / 2 ** 20,
  })
  await phase('restart', killAndStart(members.find((server) => server !== leader)!))
  // Checks values on every server, including the new one and the restarted one.
  await load({ conns: 6, reads: 100, secs: 1 })
  report('limit', { elections: (await epochOf(await cluster.awaitLeader())) - firstEpoch })
}

/** Each election starts a new epoch, which is the upper half of a zxid. */
async function epochOf(server: ServerProcess): Promise<number> {
  return Number((await server.awaitServing()).zxid >> 32n)
}
