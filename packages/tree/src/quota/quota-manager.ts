/**
 * Keeps the quota table in sync with the tree's limits and stats nodes, and tracks usage as other nodes change. Every server writes the
 * usage directly into the stats nodes, without a transaction, a new version or a watch event.
 */
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { descendantsOf } from '../store/child-lists.ts'
import { absent, IntField, LongField } from '../store/node-store.ts'
import {
  isAboveSoftLimit,
  type Quota,
  quotaNodeKind,
  quotaNodePath,
  quotaPath,
  QuotaTable,
  type QuotaUse,
} from './quota.ts'
import { formatQuotaText, parseQuotaText, type QuotaText } from './quota-text.ts'
import type { TreeState } from '../store/tree-state.ts'

export class QuotaManager {
  readonly #state: TreeState
  readonly #table = new QuotaTable()
  /** Called when a soft limit is exceeded. The write is not refused. */
  readonly #softQuotaExceeded: (quota: Quota) => void

  constructor(state: TreeState, softQuotaExceeded: (quota: Quota) => void = () => {}) {
    this.#state = state
    this.#softQuotaExceeded = softQuotaExceeded
  }

  get count(): number {
    return this.#table.size
  }

  /** The quota that applies to the node at `bytes[start, end)`. */
  nearest(bytes: Uint8Array, start: number, end: number): Quota | undefined {
    return this.#table.nearest(bytes, start, end)
  }

  nodeCreated(node: number, bytes: Uint8Array, start: number, end: number): void {
    switch (quotaNodeKind(bytes, start, end)) {
      case 'limits':
        this.#table.setLimits(quotaPath(bytes, start, end), this.#readText(node))
        this.#recount(quotaPath(bytes, start, end))
        break
      case 'stats':
        this.#recount(quotaPath(bytes, start, end))
        break
      case undefined:
        if (this.#table.size > 0)
          this.#grow(bytes, start, end, { count: 1, bytes: this.#dataLength(node) })
        break
    }
  }

  /** Called before the node is removed. */
  nodeDeleted(node: number, bytes: Uint8Array, start: number, end: number): void {
    switch (quotaNodeKind(bytes, start, end)) {
      case 'limits':
        this.#table.delete(quotaPath(bytes, start, end))
        break
      case 'stats':
        this.#table.setUse(quotaPath(bytes, start, end), undefined)
        break
      case undefined:
        if (this.#table.size > 0)
          this.#grow(bytes, start, end, { count: -1, bytes: -this.#dataLength(node) })
        break
    }
  }

  dataChanged(
    node: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    lengthBefore: number,
  ): void {
    switch (quotaNodeKind(bytes, start, end)) {
      case 'limits':
        this.#table.setLimits(quotaPath(bytes, start, end), this.#readText(node))
        break
      case 'stats':
        this.#table.setUse(quotaPath(bytes, start, end), this.#readText(node))
        break
      case undefined:
        if (this.#table.size > 0)
          this.#grow(bytes, start, end, { count: 0, bytes: this.#dataLength(node) - lengthBefore })
        break
    }
  }

  /** Finds the quotas of a tree that was loaded, and counts what they use. */
  rebuild(): void {
    for (const path of this.#loadLimits()) this.#recount(path)
  }

  /** Finds the quotas of a stored tree. Their stats nodes are current, so nothing is counted and nothing changes. */
  restore(): void {
    for (const path of this.#loadLimits()) {
      const stats = this.#statsNode(path)
      if (stats !== absent) this.#table.setUse(path, this.#readText(stats))
    }
  }

  /** Recounts the usage of the quotas at and below `top`, after that subtree was imported or purged. */
  recountWithin(top: Uint8Array): void {
    if (this.#table.size === 0) return
    const below = utf8Decode(top, 0, top.length)
    for (const path of this.#loadLimits(below)) this.#recount(path)
  }

  /** Returns the paths that have a quota. */
  #loadLimits(below = ''): Uint8Array[] {
    const root = this.#find(`/zookeeper/quota${below}`)
    const paths: Uint8Array[] = []
    for (const node of root === absent ? [] : descendantsOf(this.#state.lists, root)) {
      const path = this.#state.nodes.pathCopy(node)
      if (quotaNodeKind(path, 0, path.length) !== 'limits') continue
      paths.push(quotaPath(path, 0, path.length))
      this.#table.setLimits(paths.at(-1)!, this.#readText(node))
    }
    return paths
  }

  #grow(bytes: Uint8Array, start: number, end: number, growth: QuotaUse): void {
    if (growth.count === 0 && growth.bytes === 0) return
    const quota = this.#table.addUse(bytes, start, end, growth)
    if (quota === undefined) return
    this.#writeStats(quota)
    if (isAboveSoftLimit(quota, growth)) this.#softQuotaExceeded(quota)
  }

  /** Recomputes the subtree's usage, if it has a quota and a stats node. */
  #recount(path: Uint8Array): void {
    const quota = this.#table.get(path)
    if (quota === undefined || this.#statsNode(path) === absent) return
    const { nodes } = this.#state
    const top = nodes.find(path, 0, path.length)
    const count = top === absent ? 0 : 1 + nodes.int(top, IntField.descendantCount)
    const bytes = top === absent ? 0 : nodes.long(top, LongField.subtreeBytes)
    this.#table.setUse(path, { count, bytes })
    this.#writeStats(quota)
  }

  #writeStats(quota: Quota): void {
    const node = this.#statsNode(quota.path)
    if (node === absent || quota.use === undefined) return
    const text = utf8Encode(formatQuotaText(quota.use))
    this.#state.setData(node, text, 0, text.length, -1)
  }

  #statsNode(path: Uint8Array): number {
    const stats = quotaNodePath(path, 'stats')
    return this.#state.nodes.find(stats, 0, stats.length)
  }

  #readText(node: number): QuotaText | undefined {
    const data = this.#state.nodes.dataCopy(node) ?? new Uint8Array(0)
    return parseQuotaText(utf8Decode(data, 0, data.length))
  }

  #dataLength(node: number): number {
    return Math.max(0, this.#state.nodes.int(node, IntField.dataLength))
  }

  #find(path: string): number {
    const bytes = utf8Encode(path)
    return this.#state.nodes.find(bytes, 0, bytes.length)
  }
}
