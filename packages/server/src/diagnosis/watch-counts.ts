/** Counts this server's watches by subtree. One call covers a few sessions, so that the event loop is not blocked. */
import type { SessionId } from '@quorate/protocol'
import type { PartitionHost } from '../partitions/partition-host.ts'
import type { ReplicaDriver } from '../replica-driver.ts'

export interface WatchCountsQuestion {
  readonly path: string
  /** The levels below `path` that get a count of their own. */
  readonly depth: number
  /** Counts the sessions with a higher ID, which is decimal. */
  readonly after: string
}

export interface WatchCounts {
  /** The watches at and below each path. An ancestor precedes its descendants. */
  readonly counts: readonly (readonly [path: string, count: number])[]
  /** `after` for the next question. Null if no session is left. */
  readonly next: string | null
  /** A limit has left some counts too low. */
  readonly isPartial: boolean
}

/** No further session is begun after so many watches. */
const sliceCount = 10_000
const examinedCountMax = 100_000
const pathsMax = 2_048
const pathsLengthMax = 131_072

export function countWatches(
  { replica: { tree, inspection } }: ReplicaDriver,
  partitions: Pick<PartitionHost, 'node'> | undefined,
  { path: top, depth, after }: WatchCountsQuestion,
): WatchCounts {
  const watchesOf = (id: SessionId): Iterable<readonly [Uint8Array | string, unknown]> => {
    if (partitions) return partitions.node.gateway.watchesOf(id)?.entries() ?? []
    const connection = inspection.connectionOf(id)
    return connection ? tree.watches.watchesOf(connection) : []
  }
  const cursor = BigInt(after)
  const ids = BigUint64Array.from(inspection.connections(), (it) => it.sessionId)
  const prefix = top === '/' ? top : `${top}/`
  const decoder = new TextDecoder()
  const countByPath = new Map<string, number>()
  const add = (path: string): unknown => countByPath.set(path, (countByPath.get(path) ?? 0) + 1)
  let examinedCount = 0
  let next: string | null = null
  for (const id of new Set(ids.filter((it) => it > cursor).toSorted())) {
    for (const [watched] of watchesOf(id as SessionId)) {
      if (++examinedCount > examinedCountMax) break
      const path = typeof watched === 'string' ? watched : decoder.decode(watched)
      if (path !== top && !path.startsWith(prefix)) continue
      add(top)
      for (let level = 0, end = top.length; level < depth && end < path.length; level++) {
        const slash = path.indexOf('/', end + 1)
        end = slash === -1 ? path.length : slash
        add(path.slice(0, end))
      }
    }
    if (examinedCount < sliceCount) continue
    next = String(id)
    break
  }
  // The sort is stable, and an ancestor was added before its descendants.
  const largest = [...countByPath].toSorted(([, a], [, b]) => b - a).slice(0, pathsMax)
  let length = 0
  const counts = largest.filter(([path]) => (length += path.length) <= pathsLengthMax)
  const isPartial = examinedCount > examinedCountMax || counts.length < countByPath.size
  return { counts, next, isPartial }
}
