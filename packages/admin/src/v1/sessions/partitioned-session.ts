/** Completes the view of a session on a partitioned server, whose root group has only a part of its ephemeral nodes and watches. */
import { childPath } from '@quorate/client/nodes/subtree'
import { unless } from '@quorate/client/zookeeper-error'
import { pathProblem } from '@quorate/protocol/client/path'
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import type { PartitionHost } from '@quorate/server/partitions/partition-host'
import type { Session, SessionWatch } from '../contract/sessions.ts'
import type { UserClient } from '../users/user-client.ts'
import { bounded } from './session-paths.ts'

type Partitions = Pick<PartitionHost, 'node' | 'enter'>

/** The most nodes whose ACL is checked for one list. */
const checksMax = 2_000

/** The count of ephemeral nodes becomes null if the root group cannot know it. */
export function withPartitionedCounts(session: Session, { node }: Partitions): Session {
  const id = BigInt(session.id) as SessionId
  const groups = node.placement.session(id)?.groups ?? []
  const isComplete = session.end === null && groups.length === 0
  return { ...session, ephemeralCount: isComplete ? session.ephemeralCount : null }
}

/** The session's first watches in all groups. */
export function firstWatches({ node }: Partitions, id: SessionId): SessionWatch[] {
  const entries = bounded(node.gateway.watchesOf(id)?.entries() ?? [])
  return Array.from(entries, ([path, kind]) => ({ path, kind }))
}

/** The session's ephemeral nodes in all groups, or undefined if a group did not answer. */
export async function allEphemerals(
  partitions: Partitions,
  id: SessionId,
): Promise<string[] | undefined> {
  const { groups, placement, patterns, root } = partitions.node
  const args = { session: formatSessionId(id) }
  const lists = await Promise.all(
    [0, ...(placement.session(id)?.groups ?? [])].map(
      (group) =>
        new Promise<readonly string[] | undefined>((resolve) => {
          groups.call(group, 'ephemeralsOf', args, (outcome) =>
            resolve(outcome.ok ? outcome.value.paths : undefined),
          )
        }),
    ),
  )
  if (lists.includes(undefined)) return undefined
  const outsideUnits = root.tree.znodes
    .ephemeralPaths(id)
    .map((path) => Buffer.from(path).toString())
    .filter((path) => patterns.unitOf(path) === undefined)
  // A unit that moves between two answers can be in both.
  return [...new Set([...outsideUnits, ...lists.flatMap((paths) => paths!)])]
}

/** The paths that the user could find by listing children from the root. */
export async function browsablePaths(zk: UserClient, paths: readonly string[]): Promise<string[]> {
  const mayReadByPath = new Map<string, boolean>()
  const isBrowsable = async (path: string): Promise<boolean> => {
    for (let end = 0; end >= 0; end = path.indexOf('/', end + 1)) {
      const ancestor = path.slice(0, end) || '/'
      if (!mayReadByPath.has(ancestor) && mayReadByPath.size < checksMax)
        mayReadByPath.set(ancestor, (await accessTo(zk, ancestor)) === 'readable')
      if (mayReadByPath.get(ancestor) !== true) return false
    }
    return true
  }
  const visible: string[] = []
  for (const path of paths) if (await isBrowsable(path)) visible.push(path)
  return visible
}

/** The watches on existing nodes that the user could find by listing children from the root. */
export async function browsableWatches(
  zk: UserClient,
  watches: readonly SessionWatch[],
): Promise<SessionWatch[]> {
  const existing = new Set<string>()
  for (const path of await browsablePaths(
    zk,
    watches.map((watch) => watch.path),
  ))
    if ((await accessTo(zk, path)) !== 'absent') existing.add(path)
  return watches.filter(({ path }) => existing.has(path))
}

/** Returns a function that shortens a path to the last existing node that the user could find by listing children from the root. */
export function browsablePrefixes(zk: UserClient): (path: string) => Promise<string> {
  const accessByPath = new Map<string, ReturnType<typeof accessTo>>()
  const access = async (path: string) => {
    if (!accessByPath.has(path) && accessByPath.size < checksMax)
      accessByPath.set(path, accessTo(zk, path))
    return (await accessByPath.get(path)) ?? 'absent'
  }
  return async (path) => {
    let prefix = '/'
    for (const name of path.split('/').filter(Boolean)) {
      const child = childPath(prefix, name)
      // Clients can send invalid paths, which count as traffic too.
      if (pathProblem(child) !== undefined || (await access(prefix)) !== 'readable') break
      if ((await access(child)) === 'absent') break
      prefix = child
    }
    return prefix
  }
}

async function accessTo(zk: UserClient, path: string): Promise<'readable' | 'denied' | 'absent'> {
  const stat = await unless(zk.exists(path), 'NoAuth')
  if (stat === undefined) return 'denied'
  return stat === null ? 'absent' : 'readable'
}
