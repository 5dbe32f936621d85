/** An ensemble whose tree is several times the memory limit of each server: fill, serve, copy to a new member, restart. */
import { readFileSync } from 'node:fs'
import { ZooKeeper } from '@quorate/client'
import { fourLetterWord } from '../../harness/four-letter-words.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { ignoreConnectionLoss, slowestWriteMs } from '../load/writes.ts'
import { leafPath, timedStart, zkbench } from '../load/zkbench.ts'
import { sum } from '../runner/medians.ts'
import type { Report } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'
import { type Cluster, withCluster } from '../servers/cluster.ts'
import { etcd, etcdCall, etcdMetric, figureIn, type SystemOptions } from '../servers/systems.ts'
import { MemoryLimit } from './memory-limit.ts'
import { plainCopyMs } from './plain-copy.ts'
import { onRocksDb, type Part, type Plan } from './plan.ts'

const cacheShare = 0.2
/** The part of the limit that Go's collector aims to stay within. The rest is for the pages of etcd's database. */
const goHeapShare = 0.6
const writeIntervalMs = 20
const phaseSecondsMax = 300

/** One more client of the leader, which writes throughout. */
interface Watcher extends AsyncDisposable {
  readonly write: () => Promise<unknown>
  storeBytes(): Promise<number>
  /** Grows by one with each election. */
  epochOf(server: ServerProcess): Promise<number>
}

type Watch = (leader: ServerProcess) => Promise<Watcher>

export const limit: Part = async (plan, reporter) => {
  const { limitMb, treeMb, valueBytes } = plan
  const cacheMb = Math.ceil(limitMb * cacheShare)
  const heapLimit = `GOMEMLIMIT=${Math.ceil(limitMb * goHeapShare)}MiB`
  for (const watch of [watchQuorate, watchEtcd]) {
    const limits = [1, 2, 3].map((id) => MemoryLimit.create(`server${id}`, limitMb))
    const wrapper: SystemOptions['wrapper'] = (index) => limits[index]?.wrapper ?? []
    const system =
      watch === watchQuorate
        ? onRocksDb(cacheMb, { wrapper })
        : etcd(plan.etcd, {
            // By default, etcd keeps 100,000 log entries in memory, which alone may exceed the limit.
            settings: ['--snapshot-count=5000'],
            wrapper: (index) => [...wrapper(index), 'env', heapLimit],
          })
    const report = reporter(system.name)
    try {
      const enforced = !limits.includes(undefined) && { limitMb }
      report('limit', { cacheMb, treeMb, valueBytes, ...enforced })
      await withCluster(plan, system, limits.length, (it) => measure(it, watch, plan, report))
    } catch (error) {
      // That etcd does not get through a phase is a result, and the table shows it.
      if (watch === watchQuorate || !(error instanceof PhaseError)) throw error
      console.error(error)
    } finally {
      for (const each of limits) each?.remove()
    }
  }
}

class PhaseError extends Error {}

async function measure(cluster: Cluster, watch: Watch, plan: Plan, report: Report): Promise<void> {
  const { members } = cluster
  const { valueBytes: size, seconds } = plan
  const nodeCount = Math.ceil((plan.treeMb * 2 ** 20) / size)
  await timedStart(cluster, members.slice(0, -1))
  report('version', { version: await cluster.version() })
  const leader = await cluster.awaitLeader()
  await using watcher = await watch(leader)
  const firstEpoch = await watcher.epochOf(leader)
  /** Reports the figures of `run`, and the slowest write that was made during it. */
  const phase = async (name: string, run: (limit: AbortSignal) => Promise<Figures>) => {
    const timeout = AbortSignal.timeout(phaseSecondsMax * 1_000)
    const action = run(timeout)
    try {
      const slowestMs = await slowestWriteMs([watcher.write], writeIntervalMs, action)
      report(name, { ...(await action), slowestWriteMs: slowestMs })
    } catch (cause) {
      await action.catch(() => {})
      const started = name === 'copy' || name === 'restart' ? members : members.slice(0, -1)
      const isKilled = started.some(({ isRunning }) => !isRunning)
      report(name, { failure: isKilled ? 'killed' : timeout.aborted ? 'timed out' : 'failed' })
      throw new PhaseError(`The phase "${name}" has failed.`, { cause })
    }
  }
  const fill = async (timeout: AbortSignal): Promise<Figures> => {
    const options = { count: nodeCount, size, random: 1, conns: 8, pipeline: 32 }
    const figures = await zkbench(cluster, 'fill', options, timeout)
    if (figures['count'] !== nodeCount)
      throw new Error(`Only ${figures['count']} of ${nodeCount} znodes were created.`)
    return { nodeCount, perSecond: figures['ops_s']! }
  }
  const load = async (options: Figures, timeout: AbortSignal): Promise<Figures> => {
    const tree = { tree: 1, nosetup: 1, keys: nodeCount, size, random: 1, serializable: 1 }
    const figures = await zkbench(cluster, 'load', { ...tree, pipeline: 4, ...options }, timeout)
    return { count: figures['ops']!, perSecond: figures['ops_s']!, p99Ms: figures['p99']! / 1_000 }
  }
  const killAndStart = async (server: ServerProcess): Promise<Figures> => {
    await server.kill()
    const probe = { path: leafPath(nodeCount - 1), timeout: phaseSecondsMax }
    return { milliseconds: await timedStart(cluster, [server], probe) }
  }

  await phase('fill', fill)
  await phase('reads', (it) =>
    load({ conns: 20, reads: 100, warm: seconds, secs: 5 * seconds }, it),
  )
  // Long enough to span several compactions of the blob files.
  await phase('writes', (it) =>
    withAmplification(cluster, size, () =>
      load({ conns: 20, reads: 0, warm: 0, secs: 20 * seconds }, it),
    ),
  )
  await phase('copy', () => killAndStart(members.at(-1)!))
  if (watch === watchQuorate)
    report('limit', { plainCopyMs: await plainCopyMs(members.at(-1)!, plan.limitMb) })
  const probes = await Promise.all(
    members.map(({ pid }) => zkbench(cluster, 'probe', { pids: pid })),
  )
  report('limit', {
    memoryMb: Math.max(...probes.map((figures) => figures['hwm_kb']!)) / 1_024,
    storeMb: (await watcher.storeBytes()) / 2 ** 20,
  })
  await phase('restart', () => killAndStart(members.find((server) => server !== leader)!))
  // Checks values on every server, including the new one and the restarted one.
  await load({ conns: 6, reads: 100, secs: 1 }, AbortSignal.timeout(phaseSecondsMax * 1_000))
  report('limit', { elections: (await watcher.epochOf(await cluster.awaitLeader())) - firstEpoch })
}

/** Adds the bytes that a server writes to all its files, for each byte of the `count` values that `run` stores. */
async function withAmplification(
  { running }: Cluster,
  valueBytes: number,
  run: () => Promise<Figures>,
): Promise<Figures> {
  const writtenBytes = (): number =>
    sum(running.map(({ pid }) => figureIn(readFileSync(`/proc/${pid}/io`, 'utf8'), 'write_bytes:')))
  const beforeBytes = writtenBytes()
  const figures = await run()
  const storedBytes = running.length * Number(figures['count']) * valueBytes
  return { ...figures, amplification: (writtenBytes() - beforeBytes) / storedBytes }
}

const watchQuorate: Watch = async (leader) => {
  const zk = new ZooKeeper(leader.address, { deadlineMs: 60_000 })
  await zk.create('/pulse', '')
  return {
    write: () => zk.set('/pulse', '').catch(ignoreConnectionLoss),
    storeBytes: async () =>
      figureIn(await fourLetterWord(leader.port, 'mntr'), 'zk_quorate_storage_store_disk_bytes'),
    // The epoch is the upper half of a zxid.
    epochOf: async (server) => Number((await server.awaitServing()).zxid >> 32n),
    [Symbol.asyncDispose]: () => zk[Symbol.asyncDispose](),
  }
}

const watchEtcd: Watch = async (leader) => ({
  // etcd answers with an error after seven seconds, and during an election. The time until then still counts.
  write: () => etcdCall(leader, 'kv/put', { key: btoa('/pulse') }).catch(() => {}),
  storeBytes: () => etcdMetric(leader, 'etcd_mvcc_db_total_size_in_bytes'),
  epochOf: async (server) =>
    Number(((await etcdCall(server, 'maintenance/status')) as { raftTerm: string }).raftTerm),
  [Symbol.asyncDispose]: async () => {},
})
