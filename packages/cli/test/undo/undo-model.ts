/**
 * A model of a subtree and of its undo, after the sections "Undo" and "Versions" of docs/reference/backup.md.
 * It keeps whole copies of the tree instead of reading a history backwards, and shares no code with the undo.
 */
import { posix } from 'node:path'

/** One write of a client. ACLs are represented by names. */
export type Write =
  | { readonly type: 'create'; readonly path: string; readonly value: string; readonly acl: string }
  | { readonly type: 'set'; readonly path: string; readonly value: string }
  | { readonly type: 'setAcl'; readonly path: string; readonly acl: string }
  | { readonly type: 'delete'; readonly path: string }

export interface ModelNode {
  readonly value: string
  readonly acl: string
  readonly version: number
  /** Distinguishes the nodes that have had the same path. */
  readonly incarnation: number
  readonly createdIn: number
  /** Whether a transaction after `createdIn` has set the value. */
  readonly isOverwritten: boolean
  readonly hasChangedAcl: boolean
}

/** The tree at some moment, and the number of events until then. */
export interface Point {
  readonly nodeByPath: ReadonlyMap<string, ModelNode>
  readonly eventCount: number
}

/** A recursive delete of `root`, which directly followed `before`. */
export interface DeleteRun {
  readonly root: string
  readonly before: Point
}

/** What an undo with `--deleted` does with one node of the run. */
type Fate = 'restore' | 'fill' | 'skip' | 'conflict' | 'unpredictable'

interface Event {
  readonly path: string
  /** The node after a create or a set, or before a delete. */
  readonly node: ModelNode
  readonly isDelete: boolean
  /** Set if an undo of this run has made the write. */
  readonly undoneRun?: DeleteRun | undefined
}

export function isWithin(path: string, root: string): boolean {
  return path === root || path.startsWith(`${root}/`)
}

/** The path and its ancestors without "/", highest first. */
export function lineageOf(path: string): string[] {
  return path === '/' ? [] : [...lineageOf(posix.dirname(path)), path]
}

export class UndoModel {
  readonly #nodeByPath = new Map<string, ModelNode>()
  readonly #events: Event[] = []
  #transaction = 0

  get nodeByPath(): ReadonlyMap<string, ModelNode> {
    return this.#nodeByPath
  }

  point(): Point {
    return { nodeByPath: new Map(this.#nodeByPath), eventCount: this.#events.length }
  }

  /** The writes until the next call belong to one transaction. */
  beginTransaction(): void {
    this.#transaction++
  }

  apply(write: Write): void {
    const { path } = write
    if (write.type === 'create') this.#create(path, { ...write, version: 0 })
    else if (write.type === 'delete') this.#delete(path)
    else if (write.type === 'setAcl') this.#setAcl(path, write.acl)
    else this.#set(path, { value: write.value, version: this.#nodeByPath.get(path)!.version + 1 })
  }

  /** Returns the subtree to the point. Missing ancestors come back without their other children. */
  undoTo(root: string, point: Point): void {
    this.beginTransaction()
    const ancestors = point.nodeByPath.has(root) ? this.#missingAncestors(root) : []
    for (const path of this.#nodeByPath.keys())
      if (isWithin(path, root) && !point.nodeByPath.has(path)) this.#delete(path)
    for (const [path, old] of point.nodeByPath)
      if (isWithin(path, root) || ancestors.includes(path)) this.#restore(path, old, point)
  }

  /** Whether the documented rules determine the result of `undoRun`. */
  canPredict(run: DeleteRun): boolean {
    return ![...this.#fatesOf(run).values()].includes('unpredictable')
  }

  /** Brings back the nodes of the run. @returns the paths that newer nodes have taken */
  undoRun(run: DeleteRun): string[] {
    this.beginTransaction()
    const fateByPath = this.#fatesOf(run)
    const paths = [...fateByPath.keys()].toSorted()
    const restored = paths.filter((path) => ['restore', 'fill'].includes(fateByPath.get(path)!))
    // A missing parent comes back as it was when it was first deleted, even if the undo would otherwise skip it.
    for (const path of new Set(restored.flatMap(lineageOf))) {
      if (this.#nodeByPath.has(path) && !restored.includes(path)) continue
      this.#restore(path, this.#deletedSince(path, run.before)[0], run.before, run)
    }
    return paths.filter((path) => fateByPath.get(path) === 'conflict')
  }

  #fatesOf(run: DeleteRun): Map<string, Fate> {
    const paths = [...run.before.nodeByPath.keys()].filter((path) => isWithin(path, run.root))
    return new Map(paths.map((path) => [path, this.#fateOf(path, run)]))
  }

  #fateOf(path: string, run: DeleteRun): Fate {
    const old = run.before.nodeByPath.get(path)!
    const now = this.#nodeByPath.get(path)
    const returns = this.#eventsSince(path, run.before).filter(
      ({ isDelete, node }) => !isDelete && node.value === old.value,
    )
    // The undo recognises its own work by the value, so it can only guess if another writer has used that value.
    if (returns.some(({ undoneRun }) => undoneRun !== run)) return 'unpredictable'
    const hasReturned = returns.length > 0
    if (now === undefined) return hasReturned ? 'skip' : 'restore'
    if (now.value !== '' || now.isOverwritten) return hasReturned ? 'skip' : 'conflict'
    if (returns.some(({ node }) => node.incarnation === now.incarnation)) return 'skip'
    // The rules cover an empty node only if it is a re-created parent that no client has changed.
    const wasParent = [...run.before.nodeByPath.keys()].some((it) => posix.dirname(it) === path)
    const isUntouched = now.version === 0 && !now.hasChangedAcl
    return wasParent && isUntouched && !hasReturned ? 'fill' : 'unpredictable'
  }

  #restore(path: string, old: ModelNode, since: Point, undoneRun?: DeleteRun): void {
    const now = this.#nodeByPath.get(path)
    const restoredVersion = versionOf(old, this.#deletedSince(path, since))
    if (now === undefined) {
      this.#create(path, { ...old, version: restoredVersion }, undoneRun)
      return
    }
    // An existing node takes at most one ordinary write. Only a re-created one is raised further.
    const writtenVersion = now.value === old.value ? now.version : now.version + 1
    const isRecreated = now.incarnation !== old.incarnation
    const version = isRecreated ? Math.max(writtenVersion, restoredVersion) : writtenVersion
    if (version !== now.version) this.#set(path, { value: old.value, version }, undoneRun)
    if (now.acl !== old.acl) this.#setAcl(path, old.acl)
  }

  #missingAncestors(path: string): string[] {
    return lineageOf(posix.dirname(path)).filter((it) => !this.#nodeByPath.has(it))
  }

  #eventsSince(path: string, { eventCount }: Point): Event[] {
    return this.#events.slice(eventCount).filter((event) => event.path === path)
  }

  #deletedSince(path: string, point: Point): ModelNode[] {
    return this.#eventsSince(path, point).flatMap(({ isDelete, node }) => (isDelete ? node : []))
  }

  #create(
    path: string,
    { value, acl, version }: Pick<ModelNode, 'value' | 'acl' | 'version'>,
    undoneRun?: DeleteRun,
  ): void {
    const node = {
      value,
      acl,
      version,
      incarnation: this.#events.length,
      createdIn: this.#transaction,
      isOverwritten: false,
      hasChangedAcl: false,
    }
    this.#nodeByPath.set(path, node)
    this.#events.push({ path, node, isDelete: false, undoneRun })
  }

  #set(path: string, change: Pick<ModelNode, 'value' | 'version'>, undoneRun?: DeleteRun): void {
    const before = this.#nodeByPath.get(path)!
    const node = { ...before, ...change, isOverwritten: before.createdIn !== this.#transaction }
    this.#nodeByPath.set(path, node)
    this.#events.push({ path, node, isDelete: false, undoneRun })
  }

  #setAcl(path: string, acl: string): void {
    this.#nodeByPath.set(path, { ...this.#nodeByPath.get(path)!, acl, hasChangedAcl: true })
  }

  #delete(path: string): void {
    this.#events.push({ path, node: this.#nodeByPath.get(path)!, isDelete: true })
    this.#nodeByPath.delete(path)
  }
}

/**
 * The old version, unless a client may have read that version or a higher one with another value.
 * @param deleted the last states of all nodes that were deleted at the path since it had the old value
 */
function versionOf(old: ModelNode, deleted: readonly ModelNode[]): number {
  const highest = Math.max(old.version, ...deleted.map(({ version }) => version))
  const isReused = deleted.some(
    (node) =>
      node.version === old.version && node.incarnation !== old.incarnation && node.isOverwritten,
  )
  return highest > old.version || isReused ? highest + 1 : old.version
}
