/** Finds the nodes that the source lacks, decides which of them stay, and looks for evidence of a mistyped path. */
import { childPath } from '@quorate/client/nodes/subtree'
import { nameOf, parentOf } from '@quorate/protocol/client/path-relations'
import { type ListedChild, recipeNodesAmong } from '@quorate/recipes/foundation/recipe-nodes'
import { depthOf } from '../undo/node-states.ts'
import type { ApplySource } from './apply-source.ts'
import { isSystemPath } from './export-format.ts'
import { hashOf, type LiveTree, type SeenNode } from './live-tree.ts'

export type KeptReason = 'ephemeral' | 'recipe' | 'server' | 'unreadable' | 'ancestor'

export interface Pruning {
  /** Children first. */
  readonly deleted: readonly string[]
  /** The descendants of a node are listed only if its reason is `ancestor`. */
  readonly kept: readonly { readonly path: string; readonly reason: KeptReason }[]
}

type Listings = ReadonlyMap<string, readonly string[]>

/** A source is unrelated if it shares less than this part of the smaller side's leaves with the subtree. */
const sharedPartMin = 1 / 4

export async function findPruning(
  live: LiveTree,
  { root, isParentByPath }: ApplySource,
  server: { readonly chroot: string },
): Promise<Pruning> {
  const extra: string[] = []
  const reasonByPath = new Map<string, KeptReason>()
  const ownedPaths = new Set<string>()
  for (let listings = await live.list([root]); listings.size > 0;) {
    const paths = [...listings].flatMap(([parent, names]) =>
      names.map((it) => childPath(parent, it)),
    )
    await live.read(paths)
    const next = new Map(await live.list(paths))
    const owned = ownedAmong(live, listings, next)
    for (const path of paths) {
      const seen = live.get(path)
      if (seen === undefined) continue
      // An export may contain a recipe's nodes. What the recipe has added below them since stays too.
      if (owned.has(path) || ownedPaths.has(parentOf(path))) ownedPaths.add(path)
      if (isParentByPath.has(path)) continue
      const reason = isSystemPath(server, path) ? 'server' : reasonOf(seen, ownedPaths.has(path))
      if (reason === undefined) extra.push(path)
      else {
        reasonByPath.set(path, reason)
        next.delete(path)
      }
    }
    listings = next
  }
  const deleted: string[] = []
  const keptParents = new Set(reasonByPath.keys().map(parentOf))
  for (const path of extra.toReversed())
    if (keptParents.has(path)) {
      reasonByPath.set(path, 'ancestor')
      keptParents.add(parentOf(path))
    } else deleted.push(path)
  const kept = [...reasonByPath].map(([path, reason]) => ({ path, reason }))
  return { deleted, kept: kept.toSorted((a, b) => (a.path < b.path ? -1 : 1)) }
}

function reasonOf({ type, value }: SeenNode, isOwned: boolean): KeptReason | undefined {
  if (type === 'ephemeral') return 'ephemeral'
  if (value === undefined) return 'unreadable'
  return isOwned ? 'recipe' : undefined
}

function ownedAmong(live: LiveTree, listings: Listings, below: Listings): ReadonlySet<string> {
  const listed = (path: string): ListedChild | [] => {
    const seen = live.get(path)
    if (seen === undefined) return []
    const { type, value: data = null, stat } = seen
    const childNames = below.get(path) ?? []
    return { name: nameOf(path), type, data, version: stat?.version ?? 0, childNames }
  }
  const owned = new Set<string>()
  for (const [parent, names] of listings)
    for (const name of recipeNodesAmong(names.flatMap((it) => listed(childPath(parent, it)))))
      owned.add(childPath(parent, name))
  return owned
}

/**
 * Whether the source was probably meant for another path. A leaf is shared if its path exists, or if it is renamed: a deleted leaf at the
 * same depth has its value. At another depth, that is just what a path with one component too few or too many looks like.
 */
export function seemsUnrelated(live: LiveTree, source: ApplySource, { deleted }: Pruning): boolean {
  const parents = new Set(deleted.map(parentOf))
  const lost = deleted.filter((path) => !parents.has(path))
  if (lost.length === 0) return false
  const lostValues = new Set(
    lost.map((path) => {
      const { hash, value } = live.get(path)!
      return value?.length ? `${depthOf(path)} ${hash ?? hashOf(value)}` : ''
    }),
  )
  let leafCount = 0
  let stayingCount = 0
  let renamedCount = 0
  let depth = 0
  for (const { path, data } of source.nodes()) {
    if (path === source.root || source.isParentByPath.get(path)) continue
    leafCount++
    depth = depthOf(path)
    if (live.get(path) !== undefined) stayingCount++
    else if (data && lostValues.has(`${depth} ${hashOf(data)}`)) renamedCount++
  }
  // The only file may be renamed and edited at once.
  if (leafCount === 1 && lost.length === 1 && depthOf(lost[0]!) === depth) return false
  const sharedCount = stayingCount + renamedCount
  const smallerCount = Math.min(leafCount, stayingCount + lost.length)
  return sharedCount === 0 || sharedCount < smallerCount * sharedPartMin
}
