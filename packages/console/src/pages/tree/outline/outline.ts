/** The state of the tree view: the open nodes, the cursor, and the pages of children that the visible rows need. */
import { signal } from '@preact/signals'
import { ApiError } from '@quorate/admin/v1/client/api-error'
import type { NodeState } from '@quorate/admin/v1/contract/nodes'
import { allChildren, type ChildView, isSameView } from '../child-view.ts'
import { ancestorsOf, childPath, isBelow, nameOf, parentOf } from '../paths.ts'
import { firstWithPrefix, forgetChildren, locate, newBranch, readPage } from './branch-reader.ts'
import { type Branch, pageSize, type Row, Rows } from './rows.ts'

/** Changes of one node within this time cause one read. */
const mergeMs = 400
const retryMs = 2_000
const problems: Readonly<Record<number, string>> = { 401: 'Sign in to list', 403: 'Access denied' }

export class Outline {
  readonly #branches = new Map([['/', newBranch('/')]])
  readonly #scheduled = new Set<Branch>()
  #window = { first: 0, end: 0 }
  /** The one node whose children may be filtered or reversed. */
  #arranged = { path: '/', view: allChildren }
  #isReading = false
  #isCursorFollowed = false

  readonly rows = signal(new Rows(this.#branches))
  /** The path of the focused row, or its index while that row is loading. */
  readonly cursor = signal<string | number>('/')
  /** The row to scroll to. The view resets it. */
  readonly scrollTarget = signal<number>()

  isOpen(path: string): boolean {
    return this.#branches.has(path)
  }

  /** The row of the cursor, or of its nearest ancestor that has a row. */
  cursorRow(): Row {
    const rows = this.rows.value
    const cursor = this.cursor.value
    if (typeof cursor === 'number') return rows.at(Math.min(cursor, rows.count - 1))
    const indexes = [...ancestorsOf(cursor), cursor].map((path) => rows.indexOf(path))
    return rows.at(indexes.findLast((index) => index !== undefined) ?? 0)
  }

  /** An empty range stops all reading. */
  show(first: number, end: number): void {
    this.#window = { first, end }
    void this.#read()
  }

  toggle(path: string): void {
    if (this.isOpen(path)) {
      this.#close(path)
      const cursor = this.cursor.peek()
      if (typeof cursor === 'number' || isBelow(cursor, path)) this.cursor.value = path
    } else this.#open(path)
    this.#update()
  }

  moveTo(index: number): void {
    const rows = this.rows.peek()
    const row = rows.at(Math.max(0, Math.min(index, rows.count - 1)))
    this.#isCursorFollowed = false
    this.cursor.value = row.path ?? row.index
    this.scrollTarget.value = row.index
  }

  /** Opens the ancestors of a node, and scrolls to it as soon as its position is known. */
  reveal(path: string): void {
    for (const ancestor of ancestorsOf(path)) if (!this.isOpen(ancestor)) this.#open(ancestor)
    this.cursor.value = path
    this.#isCursorFollowed = true
    this.#update()
  }

  /** Moves the cursor to the first child whose name starts with the prefix, also on a page that is not loaded. */
  async seek(parent: string, prefix: string, isWanted: () => boolean): Promise<void> {
    const branch = this.#branches.get(parent)
    const name = branch && (await firstWithPrefix(branch, prefix).catch(() => undefined))
    if (isWanted() && name !== undefined) this.reveal(childPath(parent, name))
  }

  /** Filters and orders the children of the selected node. They stay so while the user visits the matching ones. */
  arrange(selected: string, view: ChildView): void {
    const { path, view: previous } = this.#arranged
    const child = [...ancestorsOf(selected), selected].find(
      (it) => it !== '/' && parentOf(it) === path,
    )
    const isMatch = child && nameOf(child).toLowerCase().includes(previous.filter.toLowerCase())
    if (isMatch && isSameView(view, allChildren)) return
    this.#arranged = { path: selected, view }
    for (const branch of this.#branches.values())
      if (!isSameView(branch.view, this.viewOf(branch.path))) this.#open(branch.path)
    this.#update()
  }

  viewOf(path: string): ChildView {
    return path === this.#arranged.path ? this.#arranged.view : allChildren
  }

  /** Reads the children of a node again, or those of all open nodes. */
  refresh(path?: string): void {
    for (const branch of this.#branches.values()) {
      if (path !== undefined && branch.path !== path) continue
      branch.revision++
      branch.problem = undefined
    }
    this.#update()
  }

  /** Drops every name, since another user may not be allowed to see it. */
  forget(): void {
    for (const branch of this.#branches.values()) forgetChildren(branch, undefined)
    this.refresh()
  }

  /** Takes the state of a node from the watch stream. */
  observe(path: string, { state, stat }: NodeState): void {
    const branch = this.#branches.get(path)
    const isCurrent =
      branch?.problem === undefined ? stat?.pzxid === branch?.pzxid : state !== 'readable'
    if (branch !== undefined && !isCurrent) this.#refreshLater(branch, mergeMs)
  }

  #refreshLater(branch: Branch, delayMs: number): void {
    if (this.#scheduled.has(branch)) return
    this.#scheduled.add(branch)
    setTimeout(() => {
      this.#scheduled.delete(branch)
      this.refresh(branch.path)
    }, delayMs)
  }

  #open(path: string): void {
    this.#branches.set(path, newBranch(path, this.viewOf(path)))
  }

  #close(path: string): void {
    for (const open of this.#branches.keys())
      if (open === path || isBelow(open, path)) this.#branches.delete(open)
  }

  #update(): void {
    const rows = new Rows(this.#branches)
    this.rows.value = rows
    const cursor = this.cursor.peek()
    if (typeof cursor === 'number') this.cursor.value = this.cursorRow().path ?? cursor
    else if (this.#isCursorFollowed && rows.indexOf(cursor) !== undefined) {
      this.#isCursorFollowed = false
      this.scrollTarget.value = rows.indexOf(cursor)
    }
    void this.#read()
  }

  /** One request is in flight at a time, so fast scrolling skips the pages that it passes. */
  async #read(): Promise<void> {
    const next = this.#isReading ? undefined : this.#nextRead()
    if (next === undefined) return
    const { branch, page, name } = next
    this.#isReading = true
    try {
      if (name !== undefined) await locate(branch, name)
      else if (await readPage(branch, page)) this.#refreshLater(branch, retryMs)
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      this.#fail(branch, error)
    } finally {
      this.#isReading = false
    }
    this.#update()
  }

  #fail(branch: Branch, { status }: ApiError): void {
    const problem = problems[status]
    if (status === 404 || status === 400) this.#close(branch.path)
    else if (problem !== undefined) forgetChildren(branch, problem)
    else {
      branch.problem = 'Not available. Retrying…'
      this.#refreshLater(branch, retryMs)
    }
  }

  #nextRead(): { branch: Branch; page: number; name?: string } | undefined {
    const { first, end } = this.#window
    if (first >= end) return undefined
    for (const { parent: branch, position } of this.rows.peek().between(first, end)) {
      if (branch === undefined || branch.problem !== undefined) continue
      const page = Math.floor(position / pageSize)
      if (branch.pages.get(page)?.revision !== branch.revision) return { branch, page }
    }
    const cursor = this.cursor.peek()
    for (const path of [...this.#branches.keys(), typeof cursor === 'string' ? cursor : '/']) {
      const branch = this.#branches.get(parentOf(path))
      if (path === '/' || branch === undefined || branch.problem !== undefined) continue
      if (branch.total === undefined) return { branch, page: 0 }
      const name = nameOf(path)
      if (branch.positions.get(name)?.revision !== branch.revision) return { branch, page: 0, name }
    }
    // An empty node has no row that asks for a page.
    for (const branch of this.#branches.values()) {
      const isOutdated = branch.total === 0 && branch.pages.get(0)?.revision !== branch.revision
      if (isOutdated && branch.problem === undefined) return { branch, page: 0 }
    }
    return undefined
  }
}
