/** Maps the open nodes to numbered rows. The cost depends on the number of open nodes, not on the number of their children. */
import type { Child } from '@quorate/admin/v1/contract/nodes'
import type { ChildView } from '../child-view.ts'
import { childPath, nameOf, parentOf } from '../paths.ts'

export const pageSize = 100

/** The known part of an open node's children. An entry from an earlier revision is shown until it has been read again. */
export interface Branch {
  readonly path: string
  readonly view: ChildView
  revision: number
  /** Undefined until the first page arrives. */
  total: number | undefined
  pzxid: string | undefined
  /** Shown instead of the children. */
  problem: string | undefined
  readonly pages: Map<number, { readonly revision: number; readonly children: readonly Child[] }>
  /** The positions of the open children and of the cursor, whose pages may not be loaded. */
  readonly positions: Map<string, { readonly revision: number; readonly position: number }>
}

export interface Row {
  readonly index: number
  /** 1 for the root. */
  readonly level: number
  /** Undefined for the root. */
  readonly parent: Branch | undefined
  readonly position: number
  /** Undefined while the row is loading, and for a problem. */
  readonly path: string | undefined
  readonly child: Child | undefined
}

/** Consecutive siblings in consecutive rows. */
interface Run {
  readonly index: number
  readonly level: number
  readonly parent: Branch
  readonly position: number
  readonly count: number
}

function childAt(branch: Branch, position: number): Child | undefined {
  return branch.pages.get(Math.floor(position / pageSize))?.children[position % pageSize]
}

/** @returns undefined if the position is unknown, or if a loaded page contradicts it */
function positionOf(branch: Branch, name: string): number | undefined {
  for (const [page, { children }] of branch.pages) {
    const found = children.findIndex((child) => child.name === name)
    if (found !== -1) return page * pageSize + found
  }
  const position = branch.positions.get(name)?.position ?? -1
  const isPossible = position >= 0 && position < (branch.total ?? 0)
  return isPossible && childAt(branch, position) === undefined ? position : undefined
}

export class Rows {
  #count = 1
  readonly #runs: Run[] = []
  readonly #openChildren: Map<string, Branch[]>

  constructor(branches: ReadonlyMap<string, Branch>) {
    const belowRoot = [...branches.values()].filter(({ path }) => path !== '/')
    this.#openChildren = Map.groupBy(belowRoot, ({ path }) => parentOf(path))
    const root = branches.get('/')
    if (root !== undefined) this.#add(root, 2)
  }

  get count(): number {
    return this.#count
  }

  at(index: number): Row {
    const run = this.#runs.findLast((each) => each.index <= index)
    if (run === undefined)
      return { index: 0, level: 1, parent: undefined, position: 0, path: '/', child: undefined }
    const { level, parent } = run
    const position = run.position + index - run.index
    const child = childAt(parent, position)
    const path = child && childPath(parent.path, child.name)
    return { index, level, parent, position, path, child }
  }

  between(first: number, end: number): Row[] {
    const length = Math.max(0, Math.min(end, this.#count) - first)
    return Array.from({ length }, (_, offset) => this.at(first + offset))
  }

  indexOf(path: string): number | undefined {
    if (path === '/') return 0
    const parentPath = parentOf(path)
    const parent = this.#runs.find((run) => run.parent.path === parentPath)?.parent
    const position = parent && positionOf(parent, nameOf(path))
    return position === undefined ? undefined : this.indexAt(parentPath, position)
  }

  indexAt(parentPath: string, position: number): number | undefined {
    const run = this.#runs.find(
      (each) => each.parent.path === parentPath && position < each.position + each.count,
    )
    return run && run.index + position - run.position
  }

  #add(parent: Branch, level: number): void {
    let position = 0
    const addUntil = (end: number): void => {
      if (end <= position) return
      this.#runs.push({ index: this.#count, level, parent, position, count: end - position })
      this.#count += end - position
      position = end
    }
    const open = (this.#openChildren.get(parent.path) ?? [])
      .map((branch) => ({ branch, at: positionOf(parent, nameOf(branch.path)) ?? -1 }))
      .toSorted((left, right) => left.at - right.at)
    for (const { branch, at } of open) {
      if (at < position) continue
      addUntil(at + 1)
      this.#add(branch, level + 1)
    }
    // One row stands for children that are loading or cannot be listed.
    addUntil(parent.total ?? 1)
  }
}
