/** Reads the children of an open node, a page at a time. */
import type { ChildrenPage, ChildrenQuery } from '@quorate/admin/v1/contract/nodes'
import { namesTowardsGrants } from '../../../api/grants.ts'
import { request } from '../../../api/request.ts'
import { allChildren } from '../child-view.ts'
import { type Branch, pageSize } from './rows.ts'

const pagesMax = 8

type Listing = Pick<ChildrenPage, 'children' | 'offset' | 'total' | 'isStale'> &
  Partial<ChildrenPage>

export function newBranch(path: string, view = allChildren): Branch {
  const unknown = { total: undefined, pzxid: undefined, problem: undefined }
  return { path, view, revision: 0, ...unknown, pages: new Map(), positions: new Map() }
}

export function forgetChildren(branch: Branch, problem: string | undefined): void {
  branch.problem = problem
  branch.total = undefined
  branch.pages.clear()
  branch.positions.clear()
}

/** @returns whether the server answered from an outdated list */
export async function readPage(branch: Branch, page: number): Promise<boolean> {
  const { path, view, revision, pages } = branch
  const query = { path, ...view, offset: page * pageSize, limit: pageSize }
  const { children, total, stat, isStale } = await list(query)
  branch.total = total
  branch.pzxid = stat?.pzxid
  // Outdated pages overlap with this one if children were added or removed.
  const names = new Set(children.map(({ name }) => name))
  for (const [number, old] of pages) {
    const isObsolete =
      number * pageSize >= total || old.children.some(({ name }) => names.has(name))
    if (number === page || isObsolete) pages.delete(number)
  }
  pages.set(page, { revision, children })
  if (pages.size > pagesMax) pages.delete(pages.keys().next().value!)
  return isStale
}

/** Records the position of a child, or -1 if it does not exist. */
export async function locate(branch: Branch, name: string): Promise<void> {
  const { revision } = branch
  for (const [page, loaded] of branch.pages) {
    const found = loaded.children.findIndex((child) => child.name === name)
    const isComplete = loaded.children.length === branch.total
    if (loaded.revision !== revision || (found === -1 && !isComplete)) continue
    branch.positions.set(name, { revision, position: found === -1 ? -1 : page * pageSize + found })
    return
  }
  const { path, view } = branch
  // No name contains U+0001, so none lies between the name and `after`.
  const after = view.order === 'asc' ? justBefore(name) : `${name}\u0001`
  const { offset, children } = await list({ path, ...view, after, limit: 1 })
  branch.positions.set(name, { revision, position: children[0]?.name === name ? offset : -1 })
}

/** The name of the first listed child that starts with the prefix. */
export async function firstWithPrefix(
  { path, view }: Branch,
  prefix: string,
): Promise<string | undefined> {
  const after = view.order === 'asc' ? justBefore(prefix) : `${prefix}\uffff`
  const name = (await list({ path, ...view, after, limit: 1 })).children[0]?.name
  return name?.startsWith(prefix) === true ? name : undefined
}

/** No name contains U+FFFF, so none lies between the result and the text. */
function justBefore(text: string): string {
  const previous = String.fromCharCode(text.charCodeAt(text.length - 1) - 1)
  const before = `${text.slice(0, -1)}${previous}\uffff`
  return before.isWellFormed() ? before : text
}

/** The user may not list a node above its subtrees, so that node shows only the way to them. */
async function list(query: ChildrenQuery & { readonly limit: number }): Promise<Listing> {
  const { path, after = '', limit } = query
  const names = namesTowardsGrants(path)
  if (names.length === 0) return await request('GET /v1/children', { query })
  const offset = query.offset ?? names.filter((name) => name <= after).length
  const children = names
    .slice(offset, offset + limit)
    .map((name) => ({ name, state: 'denied', stat: null }) as const)
  return { children, offset, total: names.length, isStale: false }
}
