/**
 * The nodes of a cache by path, and the children of each.
 *
 * A node stays in the table while it exists on the server, even if its value is invalid. Its Stat shows whether a later read found a
 * change.
 */
import type { Stat, Zxid } from '@quorate/client/core'
import { parentOf } from '../foundation/container.ts'
import type { CachedNode } from './cache-change.ts'

export class TableNode<V> implements CachedNode<V> {
  readonly path: string
  readonly value: V
  readonly version: number
  readonly czxid: Zxid
  readonly mzxid: Zxid
  readonly ephemeralOwner: bigint
  /** The number of the latest full reload of the cache that found the node. */
  seenIn: number
  readonly isValid: boolean
  readonly #mtime: number

  constructor(
    path: string,
    read: { readonly value: V; readonly isValid: boolean; readonly stat: NodeStat },
    seenIn: number,
  ) {
    this.path = path
    this.value = read.value
    this.isValid = read.isValid
    this.version = read.stat.version
    this.czxid = read.stat.czxid
    this.mzxid = read.stat.mzxid
    this.ephemeralOwner = read.stat.ephemeralOwner
    this.#mtime = read.stat.mtime
    this.seenIn = seenIn
  }

  get mtime(): number {
    return this.#mtime
  }

  /** Has the public fields only, and no bigint, which `JSON.stringify` refuses. */
  toJSON(): object {
    const { path, value, version, czxid, mzxid } = this
    return { path, value, version, czxid, mzxid, ephemeralOwner: String(this.ephemeralOwner) }
  }

  /** Whether the Stat describes this version. The time tells it from that of another history with the same zxids, as after a restore. */
  isAt({ czxid, mzxid, mtime }: NodeStat): boolean {
    return this.mzxid === mzxid && this.czxid === czxid && this.#mtime === mtime
  }
}

export type NodeStat = Pick<Stat, 'version' | 'czxid' | 'mzxid' | 'mtime' | 'ephemeralOwner'>

export class NodeTable<V> {
  /** Increases with every change. */
  revision = 0
  readonly #nodesByPath = new Map<string, TableNode<V>>()
  readonly #childrenByParent = new Map<string, Set<string>>()

  get size(): number {
    return this.#nodesByPath.size
  }

  get(path: string): TableNode<V> | undefined {
    return this.#nodesByPath.get(path)
  }

  put(node: TableNode<V>): void {
    const { path } = node
    if (path !== '/' && !this.#nodesByPath.has(path)) {
      const parent = parentOf(path)
      const siblings = this.#childrenByParent.get(parent)
      if (siblings === undefined) this.#childrenByParent.set(parent, new Set([path]))
      else siblings.add(path)
    }
    this.#nodesByPath.set(path, node)
    this.revision++
  }

  remove(path: string): void {
    if (!this.#nodesByPath.delete(path)) return
    this.revision++
    const parent = parentOf(path)
    const siblings = this.#childrenByParent.get(parent)
    siblings?.delete(path)
    if (siblings?.size === 0) this.#childrenByParent.delete(parent)
  }

  all(): IterableIterator<TableNode<V>> {
    return this.#nodesByPath.values()
  }

  /** Paths, in no particular order. */
  childrenOf(path: string): Iterable<string> {
    return this.#childrenByParent.get(path) ?? []
  }
}
