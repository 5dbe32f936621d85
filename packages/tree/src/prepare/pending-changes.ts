/**
 * The state of the tree after all proposals in flight have been applied. The leader checks requests against it.
 *
 * 1. A node that a proposal in flight changes has one {@link PendingNode}, with its state after the last such proposal. Every other
 *    node is read from the tree. The ephemerals of a closing session need none: their owner shows that they will not exist.
 * 2. A pending node is removed when the last proposal that changes it has been applied.
 * 3. {@link digest} is the tree's digest after the last proposal.
 * 4. The result of {@link find} is valid until the next {@link beginRequest}, unless it was edited.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { DigestSum, isBelowSystemRoot } from '../store/node-digest.ts'
import { absent, IntField } from '../store/node-store.ts'
import { pathHash } from '../store/path-hash.ts'
import { PendingIndex } from './pending-index.ts'
import { PendingNode } from './pending-node.ts'
import type { TreeState } from '../store/tree-state.ts'

/** What a failed multi restores. */
interface Journal {
  readonly digest: DigestSum
  /** The nodes that became pending, which need no copy. */
  readonly added: PendingNode[]
  readonly copies: { readonly node: PendingNode; readonly before: PendingNode }[]
  editCount: number
}

const spareMax = 4_096
/** A node with a larger path buffer is not pooled, so that the buffer is garbage-collected. */
const sparePathBytesMax = 1_024

export class PendingChanges {
  readonly digest: DigestSum = new DigestSum()
  readonly ephemerals: PendingEphemerals = new PendingEphemerals()
  /** After the last proposal: the offset from log zxids to client-visible zxids, and whether the tree has partitioning metadata. */
  zxidOffset: number
  hasControlTable: boolean
  /** The total number of edits made, and the number that were applied or rolled back. */
  queuedCount = 0
  removedCount = 0
  readonly #state: TreeState
  /** The sessions of {@link removeEphemerals}, in zxid order. */
  readonly #removalsBySession = new Map<
    SessionId,
    { readonly zxid: Zxid; readonly count: number }
  >()
  #nodes = new PendingIndex()
  /** Every edit in order: the node and the proposal. */
  #editedNodes: PendingNode[] = []
  #editedBy: Zxid[] = []
  #editsApplied = 0
  #journal: Journal | undefined
  /** The copies of tree nodes that {@link find} has returned since the last {@link beginRequest}. Some may have been edited since. */
  readonly #views: PendingNode[] = []
  readonly #spare: PendingNode[] = []

  constructor(state: TreeState) {
    this.#state = state
    this.digest.set(state.digest)
    this.zxidOffset = state.control.zxidOffset
    this.hasControlTable = state.control.exists
  }

  /** Derives {@link digest} from the tree again, after a transaction that changed nodes without a {@link PendingNode} for them. */
  recomputeDigest(): void {
    const { nodes, digest } = this.#state
    assertInvariant(this.#removalsBySession.size === 0, 'every change in flight has a pending node')
    this.digest.set(digest)
    for (const pending of this.edited()) {
      const node = nodes.find(pending.bytes, 0, pending.pathLength)
      if (node !== absent) this.digest.subtract(nodes.int(node, IntField.digest) >>> 0)
      this.digest.add(pending.digest)
    }
  }

  /** Recycles the unedited nodes that {@link find} returned for earlier requests. */
  beginRequest(): void {
    for (let view = this.#views.pop(); view !== undefined; view = this.#views.pop())
      if (view.isView) this.#recycle(view)
  }

  /** The node with this path, or undefined if it will not exist. The empty path means the root. */
  find(bytes: Uint8Array, start: number, end: number): PendingNode | undefined {
    if (end === start) return this.find(rootPath, 0, 1)
    const hash = pathHash(bytes, start, end)
    const pending = this.#nodes.find(hash, bytes, start, end)
    if (pending !== undefined) return pending.exists ? pending : undefined
    const { nodes } = this.#state
    const node = nodes.findHashed(hash, bytes, start, end)
    if (node === absent || this.#isRemovedWithOwner(node)) return undefined
    const view = this.#spare.pop() ?? new PendingNode()
    view.setPath(hash, bytes, start, end)
    view.setFrom(nodes, node)
    view.isView = true
    this.#views.push(view)
    return view
  }

  /** Begins the changes of proposal `zxid` to a node returned by {@link find}. {@link commit} ends them. */
  edit(node: PendingNode, zxid: Zxid): void {
    assertInvariant(
      zxid >= node.changedBy,
      'a pending node is edited in zxid order',
      zxid,
      node.changedBy,
    )
    if (this.#journal !== undefined) this.#record(this.#journal, node)
    if (node.changedBy === 0) this.#keep(node)
    node.changedBy = zxid
    this.#editedNodes.push(node)
    this.#editedBy.push(zxid)
    this.queuedCount++
    this.#state.nodes.progressed()
  }

  /** Begins creating a node with this ACL. The other fields may hold stale values, which the caller must overwrite. */
  editNew(
    bytes: Uint8Array,
    start: number,
    end: number,
    options: { readonly zxid: Zxid; readonly aclId: number },
  ): PendingNode {
    const hash = pathHash(bytes, start, end)
    let node = this.#nodes.find(hash, bytes, start, end)
    if (node === undefined) {
      node = this.#spare.pop() ?? new PendingNode()
      node.setPath(hash, bytes, start, end)
      node.exists = false
      node.digest = 0
      node.aclId = options.aclId
    }
    this.edit(node, options.zxid)
    this.setAcl(node, options.aclId)
    node.exists = true
    return node
  }

  /**
   * Deletes all of a session's ephemerals in the tree, and edits only their parents. {@link edited} does not list them.
   * @returns those that a proposal in flight changes, which the caller must delete
   */
  removeEphemerals(session: SessionId, owned: Iterable<number>, zxid: Zxid): number[] {
    const { nodes } = this.#state
    const changing: number[] = []
    if (this.#removalsBySession.has(session)) return changing
    const countByParent = new Map<number, number>()
    let count = 0
    for (const node of owned) {
      nodes.progressed()
      const at = nodes.pathOffset(node)
      const end = at + nodes.int(node, IntField.pathLength)
      if (this.#nodes.find(nodes.int(node, IntField.hash), nodes.pathChunk(node), at, end)) {
        changing.push(node)
        continue
      }
      const parent = nodes.int(node, IntField.parent)
      countByParent.set(parent, (countByParent.get(parent) ?? 0) + 1)
      this.digest.subtract(nodes.int(node, IntField.digest) >>> 0)
      count++
    }
    for (const [node, childCount] of countByParent) {
      const path = nodes.pathCopy(node)
      const parent = this.find(path, 0, path.length)
      if (parent !== undefined) this.removeChildren(parent, childCount, zxid)
    }
    this.queuedCount += count
    if (count > 0) this.#removalsBySession.set(session, { zxid, count })
    return changing
  }

  removeChildren(parent: PendingNode, count: number, zxid: Zxid): void {
    this.edit(parent, zxid)
    parent.childCount -= count
    // As in `TxnApplier`, pzxid never decreases: a subtree imported from another consensus group can have later zxids than this one.
    parent.pzxid = Math.max(parent.pzxid, zxid + this.zxidOffset)
    this.commit(parent)
  }

  setAcl(node: PendingNode, aclId: number): void {
    const { acls } = this.#state
    acls.addReference(aclId)
    acls.release(node.aclId)
    node.aclId = aclId
  }

  /** Ends the changes since {@link edit} and updates the digest. */
  commit(node: PendingNode): void {
    const isDigested = node.exists && !isBelowSystemRoot(node.bytes, 0, node.pathLength)
    const after = isDigested ? this.#state.digester.digest(node.contentCrc, node) : 0
    this.digest.subtract(node.digest)
    this.digest.add(after)
    node.digest = after
  }

  /** Starts a group of edits that can be rolled back together. ACLs that they release stay in the table until it ends. */
  beginMulti(): void {
    this.#journal = { digest: new DigestSum(), added: [], copies: [], editCount: 0 }
    this.#journal.digest.set(this.digest)
    this.#state.acls.hold()
  }

  endMulti(): void {
    for (const { before } of this.#journal!.copies) this.#recycle(before)
    this.#journal = undefined
    this.#state.acls.releaseHold()
  }

  rollBackMulti(): void {
    const { digest, added, copies, editCount } = this.#journal!
    this.#editedNodes.length -= editCount
    this.#editedBy.length -= editCount
    this.removedCount += editCount
    this.digest.set(digest)
    for (const { node, before } of copies.toReversed()) {
      this.setAcl(node, before.aclId)
      node.setStateFrom(before)
    }
    for (const node of added.toReversed()) this.#forget(node)
    this.endMulti()
  }

  /** The proposal has been applied to the tree. */
  applied(zxid: Zxid): void {
    this.ephemerals.applied(zxid)
    if (this.#removalsBySession.size > 0) this.#forgetRemovals(zxid)
    while (
      this.#editsApplied < this.#editedBy.length &&
      this.#editedBy[this.#editsApplied]! <= zxid
    ) {
      const node = this.#editedNodes[this.#editsApplied++]!
      this.removedCount++
      this.#state.nodes.progressed()
      // An earlier edit of the same proposal may already have removed the node.
      if (node.changedBy !== 0 && node.changedBy <= zxid) this.#forget(node)
    }
    assertInvariant(
      this.#editsApplied < this.#editedBy.length || this.#nodes.all().length === 0,
      'no pending node outlives the proposals that change it',
      zxid,
    )
    if (this.#editsApplied > 1024 && this.#editsApplied * 2 > this.#editedBy.length) {
      this.#editedNodes = this.#editedNodes.slice(this.#editsApplied)
      this.#editedBy = this.#editedBy.slice(this.#editsApplied)
      this.#editsApplied = 0
    }
  }

  /** Called when leadership ends. Proposals in flight may still be applied, but this object is not notified. */
  abandon(): void {
    for (const { aclId } of this.edited()) this.#state.acls.release(aclId)
    this.#nodes = new PendingIndex()
    this.#editedNodes = []
    this.#editedBy = []
    this.#editsApplied = 0
  }

  /** Nodes that proposals in flight create, change or delete, in no order. */
  edited(): Iterable<PendingNode> {
    return this.#nodes.all()
  }

  #isRemovedWithOwner(node: number): boolean {
    if (this.#removalsBySession.size === 0 || this.#state.ownerKind(node) !== 'session')
      return false
    return this.#removalsBySession.has(this.#state.ownerSession(node))
  }

  #forgetRemovals(upTo: Zxid): void {
    for (const [session, { zxid, count }] of this.#removalsBySession) {
      if (zxid > upTo) return
      this.#removalsBySession.delete(session)
      this.removedCount += count
    }
  }

  #record(journal: Journal, node: PendingNode): void {
    journal.editCount++
    if (node.changedBy === 0) return void journal.added.push(node)
    // Operations often share their parent, and only its first copy is needed.
    if (journal.copies.at(-1)?.node === node) return
    const before = this.#spare.pop() ?? new PendingNode()
    before.setStateFrom(node)
    journal.copies.push({ node, before })
  }

  #keep(node: PendingNode): void {
    node.isView = false
    this.#nodes.add(node)
    this.#state.acls.addReference(node.aclId)
  }

  #forget(node: PendingNode): void {
    this.#nodes.remove(node)
    this.#state.acls.release(node.aclId)
    this.#recycle(node)
  }

  #recycle(node: PendingNode): void {
    node.changedBy = 0
    node.isView = false
    node.next = undefined
    if (this.#spare.length < spareMax && node.bytes.length <= sparePathBytesMax)
      this.#spare.push(node)
  }
}

const rootPath = Uint8Array.of(0x2f)

interface EphemeralCreate {
  readonly session: SessionId
  readonly zxid: Zxid
  next: EphemeralCreate | undefined
}

/**
 * Tracks the sessions for which proposals in flight create ephemerals. Closing any other session need not scan the pending changes, which
 * may include the closes of thousands of sessions.
 */
class PendingEphemerals {
  readonly #lastBySession = new Map<SessionId, Zxid>()
  /** In the order of the proposals. */
  #oldest: EphemeralCreate | undefined
  #latest: EphemeralCreate | undefined

  /** If proposal `zxid` is rolled back, the entry is a false positive until the proposal that replaces it is applied. */
  add(session: SessionId, zxid: Zxid): void {
    const create = { session, zxid, next: undefined }
    if (this.#latest === undefined) this.#oldest = create
    else this.#latest.next = create
    this.#latest = create
    this.#lastBySession.set(session, zxid)
  }

  has(session: SessionId): boolean {
    return this.#lastBySession.has(session)
  }

  applied(upTo: Zxid): void {
    while (this.#oldest !== undefined && this.#oldest.zxid <= upTo) {
      const { session, zxid, next } = this.#oldest
      if (this.#lastBySession.get(session) === zxid) this.#lastBySession.delete(session)
      this.#oldest = next
    }
    if (this.#oldest === undefined) this.#latest = undefined
  }
}
