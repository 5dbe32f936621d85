/**
 * The control table: the replicated metadata of one consensus group in a partitioned ensemble. It has string keys with JSON values, and the
 * offset that the group adds to log zxids before clients see them.
 *
 * 1. Each entry is a znode below /zookeeper/partitions, so snapshots and stores carry it. The map here mirrors those znodes.
 * 2. The znodes have a zero Stat and an ACL that grants nothing. Changing them fires no watch, and changes neither the digest nor the
 *    stored counters of /zookeeper.
 * 3. A node of that name that a client created, and which therefore has a czxid, is not a table.
 */
import type { Acl } from '@quorate/protocol/client/acl'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { PartitionTxn } from '@quorate/protocol/txn/partition-txn'
import type { AclTable } from '../acl/acl-table.ts'
import { controlPath } from '../prepare/reserved-paths.ts'
import { childPath, descendantsOf, nameOffset } from '../store/child-lists.ts'
import { absent, type InitialStat, LongField } from '../store/node-store.ts'
import type { NodeParts } from '../store/node-reader.ts'
import { TreeError } from '../tree-error.ts'

/** Read access to a consensus group's applied partitioning metadata. Values are shared and must not be changed. */
export interface ControlView {
  /** False until the first partition transaction. */
  readonly exists: boolean
  /** Whether a client's znode has the table's path. The first partition transaction deletes it. */
  readonly isObstructed: boolean
  /** What is added to a log zxid to get the zxid that Stats and events show. */
  readonly zxidOffset: number
  /** The result of the last partition transaction that was applied since the tree was loaded. */
  readonly lastResult: unknown
  get(key: string): unknown
  /** In no particular order. It visits only the keys that share the prefix's part before the first `/`. */
  entries(prefix: string): Iterable<readonly [key: string, value: unknown]>
  /**
   * Calls `changed` for each key of a transaction, after the whole transaction has been applied. `value` is undefined for a deleted key.
   * Returns a function that ends the calls.
   */
  listen(changed: ControlListener): () => void
}

export type ControlListener = (key: string, value: unknown, before: unknown) => void

export type ControlChange = Readonly<Parameters<ControlListener>>

/** The part of the tree's state through which the table changes its znodes. */
interface ControlNodes extends NodeParts {
  readonly acls: AclTable
  createNode(
    parent: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    initial: InitialStat,
  ): number
  setData(node: number, bytes: Uint8Array, start: number, end: number, contentCrc: number): void
  deleteNode(node: number): void
}

const closedAcl: readonly Acl[] = [{ perms: 0, id: { scheme: 'world', id: 'anyone' } }]

export class ControlTable implements ControlView {
  exists = false
  zxidOffset = 0
  lastResult: unknown
  readonly #state: ControlNodes
  readonly #entriesBySection = new Map<string, Map<string, unknown>>()
  #listeners: readonly ControlListener[] = []
  #unannounced: Parameters<ControlListener>[] = []

  constructor(state: ControlNodes) {
    this.#state = state
  }

  get isObstructed(): boolean {
    return !this.exists && this.#top() !== absent
  }

  /** What the last transaction has changed, until {@link announce}. */
  get unannounced(): readonly ControlChange[] {
    return this.#unannounced
  }

  get(key: string): unknown {
    return this.#entriesBySection.get(sectionOf(key))?.get(key)
  }

  *entries(prefix: string): IterableIterator<readonly [key: string, value: unknown]> {
    const start = sectionOf(prefix)
    for (const [section, entries] of this.#entriesBySection) {
      if (!section.startsWith(start)) continue
      for (const entry of entries) if (entry[0].startsWith(prefix)) yield entry
    }
  }

  listen(changed: ControlListener): () => void {
    this.#listeners = [...this.#listeners, changed]
    return () => {
      this.#listeners = this.#listeners.filter((each) => each !== changed)
    }
  }

  /**
   * Reads the table of a tree that has been loaded.
   * @throws TreeError TREE_CORRUPT
   */
  load(): void {
    const { nodes, lists } = this.#state
    const top = this.#top()
    if (top === absent || nodes.long(top, LongField.czxid) !== 0) return
    this.exists = true
    this.zxidOffset = Number(this.#read(top))
    for (const node of lists.children(top)) {
      const name = nodes.pathText(node).slice(nameOffset(controlPath.length))
      this.#remember(keyOf(name), this.#read(node))
    }
  }

  apply(txn: PartitionTxn): void {
    if (!this.exists) this.#removeObstruction()
    if (!this.exists || txn.zxidOffset !== this.zxidOffset)
      this.#write(controlPath, String(txn.zxidOffset))
    this.exists = true
    this.zxidOffset = txn.zxidOffset
    for (const { key, json } of txn.changes) {
      const value: unknown = json === null ? undefined : JSON.parse(json)
      this.#write(childPath(controlPath, utf8Encode(nameOf(key))), json)
      this.#unannounced.push([key, value, this.get(key)])
      this.#remember(key, value)
    }
    this.lastResult = JSON.parse(txn.result)
  }

  /** Notifies the listeners of what {@link apply} has changed. */
  announce(): void {
    const changes = this.#unannounced
    this.#unannounced = []
    for (const change of changes) for (const listener of this.#listeners) listener(...change)
  }

  #top(): number {
    const { nodes } = this.#state
    return nodes.count === 0 ? absent : nodes.find(controlPath, 0, controlPath.length)
  }

  #remember(key: string, value: unknown): void {
    const section = sectionOf(key)
    const entries = this.#entriesBySection.get(section) ?? new Map<string, unknown>()
    if (value === undefined) entries.delete(key)
    else entries.set(key, value)
    if (entries.size === 0) this.#entriesBySection.delete(section)
    else this.#entriesBySection.set(section, entries)
  }

  #read(node: number): unknown {
    const { nodes } = this.#state
    const data = nodes.dataCopy(node) ?? new Uint8Array(0)
    try {
      return JSON.parse(utf8Decode(data, 0, data.length))
    } catch {
      const path = JSON.stringify(nodes.pathText(node))
      throw new TreeError('TREE_CORRUPT', `the control table entry ${path} does not hold JSON`)
    }
  }

  #write(path: Uint8Array, json: string | null): void {
    const state = this.#state
    let node = state.nodes.find(path, 0, path.length)
    if (json === null) {
      if (node !== absent) state.deleteNode(node)
      return
    }
    if (node === absent) {
      const aclId = state.acls.intern(closedAcl)
      const initial = { zxid: 0, timeMs: 0, ownerHigh: 0, ownerLow: 0, aclId }
      const parent = state.nodes.findParent(path, 0, path.length)
      node = state.createNode(parent, path, 0, path.length, initial)
    }
    const data = utf8Encode(json)
    state.setData(node, data, 0, data.length, -1)
  }

  #removeObstruction(): void {
    const top = this.#top()
    if (top === absent) return
    for (const node of [top, ...descendantsOf(this.#state.lists, top)].toReversed())
      this.#state.deleteNode(node)
  }
}

function sectionOf(key: string): string {
  const end = key.indexOf('/')
  return end < 0 ? key : key.slice(0, end)
}

function nameOf(key: string): string {
  return key.replaceAll('%', '%25').replaceAll('/', '%2F')
}

function keyOf(name: string): string {
  return name.replaceAll('%2F', '/').replaceAll('%25', '%')
}
