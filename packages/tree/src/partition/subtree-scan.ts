/**
 * Walks a subtree in slices while it changes, and keeps a digest of the part that it has passed.
 *
 * 1. Between transactions, the digest is that of the nodes up to the cursor as they are now. Once the walk has ended it therefore stays
 *    current at a constant cost per change, so moving the subtree to another consensus group needs no walk while writes are paused.
 * 2. The digest covers path, data, Stat and ACL, and is the same on every tree with the same subtree.
 */
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { crc32 } from '@quorate/protocol/platform/crc32'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { WriterView } from '../store/writer-view.ts'
import { persistedStatLength } from '../stored/format/node-record.ts'
import { DigestSum, formatDigest } from '../store/node-digest.ts'
import { IntField } from '../store/node-store.ts'
import type { NodeTracker, TreeState } from '../store/tree-state.ts'
import { comesAfter, isWithin, nodesAfter } from './subtree-order.ts'

export class SubtreeScan implements NodeTracker {
  #isComplete = false
  readonly #state: TreeState
  readonly #top: Uint8Array
  readonly #changed: ((path: string) => void) | undefined
  readonly #sum = new DigestSum()
  readonly #acl: JuteWriter
  readonly #out = new WriterView()
  /** The nodes that the current transaction changes. The digest excludes them until the transaction has been applied. */
  readonly #changing = new Set<number>()
  #count = 0
  #cursor: Uint8Array | undefined

  /** @param changed called during a transaction for each node that the walk has passed and that is created, changed or deleted */
  constructor(state: TreeState, top: string, changed: ((path: string) => void) | undefined) {
    this.#state = state
    this.#top = utf8Encode(top)
    this.#changed = changed
    this.#acl = new JuteWriter(256)
    state.trackers = [...(state.trackers ?? []), this]
  }

  get isComplete(): boolean {
    return this.#isComplete
  }

  /** The digest of the subtree as it is now; undefined until the walk is complete. */
  get digest(): string | undefined {
    return this.#isComplete ? `${this.#count}:${formatDigest(this.#sum)}` : undefined
  }

  /** Offers the next nodes to `take`, parents first. The node for which it returns false is offered again by the next call. */
  advance(take: (node: number) => boolean): void {
    if (this.#isComplete) return
    let last: number | undefined
    for (const node of nodesAfter(this.#state, this.#top, this.#cursor)) {
      if (!take(node)) {
        if (last !== undefined) this.#cursor = this.#state.nodes.pathCopy(last)
        return
      }
      this.#add(node)
      last = node
    }
    this.#isComplete = true
  }

  /** Appends the node to a page: a batch of nodes that another consensus group imports. */
  writeEntry(node: number, writer: JuteWriter): void {
    const state = this.#state
    const { nodes } = state
    const out = this.#out
    const dataLength = Math.max(0, nodes.int(node, IntField.dataLength))
    writer.writeBoolean(true)
    const pathAt = out.reserve(writer, 8 + nodes.int(node, IntField.pathLength) + dataLength)
    nodes.setDataField(node, out, nodes.setPathField(node, 0, out, pathAt))
    state.acls.writeVector(writer, nodes.int(node, IntField.aclId))
    const statAt = out.reserve(writer, persistedStatLength)
    nodes.setPersistedStat(node, out.view, statAt)
    writer.writeBoolean(state.ownerKind(node) === 'session')
  }

  close(): void {
    const others = this.#state.trackers?.filter((each) => each !== this)
    this.#state.trackers = others?.length === 0 ? undefined : others
  }

  created(node: number): void {
    if (this.#isPassed(node)) this.#beginChange(node)
  }

  willChange(node: number): void {
    if (this.#changing.has(node) || !this.#isPassed(node)) return
    this.#sum.subtract(this.#digestOf(node))
    this.#count--
    this.#beginChange(node)
  }

  deleted(node: number): void {
    this.#changing.delete(node)
  }

  txnApplied(): void {
    if (this.#changing.size === 0) return
    for (const node of this.#changing) this.#add(node)
    this.#changing.clear()
  }

  #beginChange(node: number): void {
    this.#changing.add(node)
    this.#changed?.(this.#state.nodes.pathText(node))
  }

  #add(node: number): void {
    this.#sum.add(this.#digestOf(node))
    this.#count++
  }

  #isPassed(node: number): boolean {
    const { nodes } = this.#state
    const chunk = nodes.pathChunk(node)
    const start = nodes.pathOffset(node)
    const end = start + nodes.int(node, IntField.pathLength)
    if (!isWithin(this.#top, chunk, start, end)) return false
    if (this.#isComplete) return true
    return this.#cursor !== undefined && !comesAfter(this.#cursor, chunk, start, end)
  }

  /** The node's part of the tree's digest, continued over its ACL. */
  #digestOf(node: number): number {
    const { nodes, acls } = this.#state
    const acl = this.#acl.clear()
    acls.writeVector(acl, nodes.int(node, IntField.aclId))
    const seed = nodes.int(node, IntField.digest) >>> 0
    return crc32(seed, acl.bytes, 0, acl.position) >>> 0
  }
}
