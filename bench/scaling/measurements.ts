/** The single measurements of the scaling benchmark. */
import { readdirSync, readFileSync } from 'node:fs'
import { setTimeout as elapsed } from 'node:timers/promises'
import { ZooKeeper } from '@quorate/client'
import { fourLetterWord } from '../../harness/four-letter-words.ts'
import type { JoinedCluster } from '../../harness/joined-cluster.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { ignoreConnectionLoss } from '../load/writes.ts'
import { sum } from '../runner/medians.ts'
import { figureIn } from '../servers/systems.ts'
import { type CheckedLoad, value } from './checked-load.ts'

const costWritesPerSecond = 1_000
const batchSize = 1_000
const writeIntervalMs = 5
const joinTimeoutMs = 60_000
/** The harness polls less often than this, which would add to the measured time. */
const joinPollMs = 20

/**
 * Adds an empty server. The first one bootstraps the ensemble.
 * @returns the milliseconds from the start of its process until a new session on it has read `path`
 */
export async function timedJoin(cluster: JoinedCluster, path: string): Promise<number> {
  const server = await cluster.prepare()
  const startMs = performance.now()
  await server.start()
  while ((await server.state()) === undefined) {
    if (!server.isRunning || performance.now() - startMs > joinTimeoutMs)
      throw new Error(`${server.name} has not joined.`)
    await elapsed(joinPollMs)
  }
  await using zk = new ZooKeeper(server.address, { deadlineMs: joinTimeoutMs })
  await zk.get(path)
  return performance.now() - startMs
}

/** @returns the path of the last node */
export async function fill(address: string, nodeCount: number): Promise<string> {
  await using zk = new ZooKeeper(address)
  let last = await zk.create('/tree', '')
  for (let first = 0; first < nodeCount; first += batchSize) {
    const parent = await zk.create(`/tree/${first}`, '')
    const length = Math.min(batchSize, nodeCount - first)
    const paths = Array.from({ length }, (_, i) => `${parent}/${i}`)
    await Promise.all(paths.map((path) => zk.create(path, value)))
    last = paths.at(-1)!
  }
  return last
}

/** The leader's CPU time per write in µs, at a fixed rate. The only busy session is on the leader, so its client work is constant. */
export async function leaderCost(leader: ServerProcess, seconds: number): Promise<number> {
  await using zk = new ZooKeeper(leader.address, { deadlineMs: 60_000 })
  // Rebalancing may close this connection too.
  const write = () => zk.set('/tree', value).catch(ignoreConnectionLoss)
  await write()
  const writes: Promise<unknown>[] = []
  const beforeNs = cpuNs(leader.pid)
  const startMs = performance.now()
  while (writes.length < seconds * costWritesPerSecond) {
    await elapsed(writeIntervalMs)
    const dueCount = ((performance.now() - startMs) * costWritesPerSecond) / 1_000
    while (writes.length < dueCount) writes.push(write())
  }
  await Promise.all(writes)
  return (cpuNs(leader.pid) - beforeNs) / 1_000 / writes.length
}

/** The percentage of the load's requests that each server receives. */
export async function loadShares(
  members: readonly ServerProcess[],
  load: CheckedLoad,
): Promise<readonly number[]> {
  const counts = () => Promise.all(members.map(receivedCount))
  const before = await counts()
  await load.during(() => elapsed(1_000))
  const received = (await counts()).map((count, index) => count - before[index]!)
  const total = sum(received)
  return received.map((count) => (100 * count) / total)
}

async function receivedCount({ port }: ServerProcess): Promise<number> {
  return figureIn(await fourLetterWord(port, 'srvr'), 'Received:')
}

/** The CPU time of all threads. `/proc/PID/stat` counts in steps of 10 ms, which is too coarse. */
function cpuNs(pid: number): number {
  const paths = readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}/schedstat`)
  return sum(paths.map((path) => Number.parseInt(readFileSync(path, 'utf8'))))
}
