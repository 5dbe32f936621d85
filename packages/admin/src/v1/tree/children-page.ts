/** One page of a node's children: each with its Stat, or only their names. */
import { childPath } from '@quorate/client/nodes/subtree'
import { firstIndex } from '@quorate/protocol/platform/binary-search'
import {
  type ChildNames,
  childNamesPerPageMax,
  type ChildNamesQuery,
  type ChildrenPage,
  type ChildrenQuery,
} from '../contract/nodes.ts'
import type { UserClient } from '../users/user-client.ts'
import type { ChildList, ChildLists } from './child-lists.ts'
import { readState, statJson } from './node-json.ts'

export async function childrenPage(
  zk: UserClient,
  lists: ChildLists,
  { path, filter, order = 'asc', after, offset = 0, limit = 200 }: ChildrenQuery,
): Promise<ChildrenPage> {
  const isFromStart = !filter && order === 'asc' && after === undefined
  const head = isFromStart ? await readHead(zk, path, offset + limit) : undefined
  const { stat, names, isStale } = head ?? (await lists.read(zk, path, filter))
  const total = head?.total ?? names.length
  const nameAt = (index: number): string => names[order === 'asc' ? index : total - 1 - index]!
  const isAfter = (index: number): boolean =>
    after === undefined || (order === 'asc' ? nameAt(index) > after : nameAt(index) < after)
  const start = Math.min(total, firstIndex(total, isAfter) + offset)
  const end = Math.min(total, start + limit)
  const children = await Promise.all(
    Array.from({ length: end - start }, async (_, i) => {
      const name = nameAt(start + i)
      return { name, ...(await readState(zk, childPath(path, name))) }
    }),
  )
  const next = end < total ? nameAt(end - 1) : null
  return { path, stat: statJson(stat), total, offset: start, children, next, isStale }
}

export async function childNames(
  zk: UserClient,
  { path, after, limit = 1000 }: ChildNamesQuery,
): Promise<ChildNames> {
  const { children, next = null, stat } = await zk.childrenPage(path, { after, limit })
  return { path, stat: statJson(stat), names: [...children], next }
}

/** The first `count` names, if they fit in one page. The rest of the list is not read. */
async function readHead(
  zk: UserClient,
  path: string,
  count: number,
): Promise<(ChildList & { readonly total: number }) | undefined> {
  if (count > childNamesPerPageMax) return undefined
  const { children: names, next, stat } = await zk.childrenPage(path, { limit: count })
  // The Stat of a system node also counts the children that are not listed.
  const total = next === undefined ? names.length : stat.numChildren
  const isEnough = names.length === count || next === undefined
  return isEnough ? { stat, names, total, isStale: false } : undefined
}
