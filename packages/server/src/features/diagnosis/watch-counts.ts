/** Counts this server's watches by subtree. One call covers a few thousand, so that the event loop is not blocked. */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { PartitionHost } from '../../partitions/partition-host.ts'
import type { ReplicaDriver } from '../../replica-driver.ts'

export interface WatchCountsQuestion {
  readonly path: string
  /** The levels below `path` that get a count of their own. */
  readonly depth: number
  /** Counts the sessions with a higher ID, which is decimal. */
  readonly after: string
  /** The watches of the session `after + 1` that are already counted. */
  readonly skip: number
}

export interface WatchCounts {
  /** The watches at and below each path. An ancestor precedes its descendants. */
  readonly counts: readonly (readonly [path: string, count: number])[]
  /** Where the next question continues. Null if no watch is left. */
  readonly next: Pick<WatchCountsQuestion, 'after' | 'skip'> | null
  /** A limit has left some counts too low. */
  readonly isPartial: boolean
}

const sliceCount = 4_000
/** Skipping takes time too, so the further watches of a session are left out. */
const sessionWatchesMax = 200_000
const pathsMax = 2_048
const pathsLengthMax = 131_072

/** The watches of a session that is connected to this server. They may change while the caller pauses. */
export function sessionWatches(
  { replica: { tree, inspection } }: ReplicaDriver,
  partitions: Pick<PartitionHost, 'node'> | undefined,
  id: SessionId,
): Iterable<readonly [path: Uint8Array | string, kind: string]> {
  if (partitions) return partitions.node.gateway.watchesOf(id)?.entries() ?? []
  const connection = inspection.connectionOf(id)
  return connection ? tree.watches.watchesOf(connection) : []
}

export function countWatches(
  driver: ReplicaDriver,
  partitions: Pick<PartitionHost, 'node'> | undefined,
  { path: top, depth, after, skip }: WatchCountsQuestion,
): WatchCounts {
  const { inspection } = driver.replica
  const cursor = BigInt(after)
  const ids = BigUint64Array.from(inspection.connections(), (it) => it.sessionId)
  const prefix = top === '/' ? top : `${top}/`
  const decoder = new TextDecoder()
  const countByPath = new Map<string, number>()
  const add = (path: string): unknown => countByPath.set(path, (countByPath.get(path) ?? 0) + 1)
  const count = (path: string): void => {
    if (path !== top && !path.startsWith(prefix)) return
    add(top)
    for (let level = 0, end = top.length; level < depth && end < path.length; level++) {
      const slash = path.indexOf('/', end + 1)
      end = slash === -1 ? path.length : slash
      add(path.slice(0, end))
    }
  }
  let examinedCount = 0
  let isPartial = false
  let next: WatchCounts['next'] = null
  for (const id of new Set(ids.filter((it) => it > cursor).toSorted())) {
    let index = 0
    for (const [path] of sessionWatches(driver, partitions, id as SessionId)) {
      if (index === sessionWatchesMax) isPartial = true
      else if (examinedCount === sliceCount) next = { after: String(id - 1n), skip: index }
      if (index === sessionWatchesMax || next !== null) break
      if (index++ < skip && id === cursor + 1n) continue
      examinedCount++
      count(typeof path === 'string' ? path : decoder.decode(path))
    }
    if (next !== null) break
  }
  // The sort is stable, and an ancestor was added before its descendants.
  const largest = [...countByPath].toSorted(([, a], [, b]) => b - a).slice(0, pathsMax)
  let length = 0
  const counts = largest.filter(([path]) => (length += path.length) <= pathsLengthMax)
  return { counts, next, isPartial: isPartial || counts.length < countByPath.size }
}

export function isWatchCountsQuestion(question: unknown): question is WatchCountsQuestion {
  const { path, depth, after, skip } = question as Record<string, unknown>
  const isCursor = typeof after === 'string' && /^\d{1,20}$/.test(after) && typeof skip === 'number'
  return isCursor && typeof path === 'string' && typeof depth === 'number'
}
