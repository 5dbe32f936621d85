/**
 * The tree's state and the primitives that change a node. All changes go through this class, which keeps the digest, the owner index and an
 * open snapshot consistent.
 */
import type { Acl } from '@quorate/protocol/client/acl'
import { type SessionId, sessionIdOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { AclTable } from '../acl/acl-table.ts'
import { DigestSum, isBelowSystemRoot, NodeDigester } from './node-digest.ts'
import { type OwnerKind, ownerKind } from './node-owner.ts'
import { absent, type InitialStat, IntField, LongField, type NodeStore } from './node-store.ts'
import type { ChildLists } from './child-lists.ts'
import { OrderedChildLists, OrderedNodeStore } from './ordered-children.ts'
import type { NodeParts } from './node-reader.ts'
import { MemoryOwnerIndex, type OwnerIndex } from './owner-index.ts'
import type { Reclamation } from './reclaimer.ts'
import { ControlTable } from '../partition/control-table.ts'
import { PendingNode } from '../prepare/pending-node.ts'
import { SessionEnds } from '../sessions/session-ends.ts'

/** A node with more children keeps its number, because they all refer to it. */
const movedChildrenMax = 32_768

/** Notified before a node changes. */
export interface ChangeListener {
  writeAhead(node: number): void
  /** Called before a node without children is deleted. Its data must not be read afterwards. */
  stepPast(node: number): void
  renumbered(from: number, to: number): void
}

/** Follows the nodes that transactions change. */
export interface NodeTracker {
  created(node: number): void
  willChange(node: number): void
  /** Called after {@link willChange} for the same node. */
  deleted(node: number): void
  txnApplied(): void
}

export class TreeState {
  readonly nodes: NodeStore
  readonly lists: ChildLists
  readonly owners: OwnerIndex
  readonly acls: AclTable = new AclTable()
  /** Timeouts in ms of the global sessions. */
  readonly timeoutMsBySession: Map<SessionId, number> = new Map()
  readonly sessionEnds: SessionEnds = new SessionEnds()
  /** Closed sessions that still own ephemerals. This happens only if the session id looks like a TTL; see `TxnApplier`. */
  readonly closedOwners: Set<SessionId> = new Set()
  readonly digest: DigestSum = new DigestSum()
  readonly digester: NodeDigester
  readonly extendedTypesEnabled: boolean
  /** The snapshot being written, if there is one. */
  walk: ChangeListener | undefined
  /** Undefined unless a subtree is being moved between consensus groups. */
  trackers: readonly NodeTracker[] | undefined
  readonly control: ControlTable
  /** Numbers the snapshots; a node remembers the last one it was written to. */
  walkNumber = 0
  lastZxid: Zxid = 0
  /** Before this zxid, the tree may have effects of later transactions, so its digest may differ from the logged one. */
  exactZxid: Zxid = 0
  ephemeralCount = 0
  /** Called when a node starts or stops using an ACL. The table's own counts also include proposals in flight. */
  aclUseChanged: ((aclId: number, change: 1 | -1) => void) | undefined

  /** Where {@link nodeDigest} gathers a node's fields. */
  readonly #digested = new PendingNode()

  constructor(extendedTypesEnabled: boolean, parts: NodeParts = memoryParts()) {
    this.nodes = parts.nodes
    this.lists = parts.lists
    this.owners = parts.owners
    this.control = new ControlTable(this)
    this.digester = new NodeDigester()
    this.extendedTypesEnabled = extendedTypesEnabled
  }

  ownerKind(node: number): OwnerKind {
    const kind = this.#ownerKindByBits(node)
    return kind === 'ttl' && !this.owners.isTtl(node) ? 'session' : kind
  }

  /** Whether the bits of an owner, or of a session id, are those of a TTL node. */
  looksLikeTtl(high: number, low: number): boolean {
    return ownerKind(high, low, this.extendedTypesEnabled) === 'ttl'
  }

  /** Reclassifies a node that was loaded as a TTL node and has turned out to be an ephemeral. */
  markEphemeral(node: number): void {
    if (this.ownerKind(node) !== 'ttl') return
    this.beforeChange(node)
    this.owners.removeCleanable(node, 'ttl')
    this.#register(node, true)
  }

  /** Adds a node below `parent` (absent for the root only). The caller sets the data and updates the parent's counters. */
  createNode(
    parent: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    initial: InitialStat,
  ): number {
    const { nodes } = this
    if (parent !== absent) this.beforeChange(parent)
    const node = nodes.add(parent, bytes, start, end)
    nodes.setLong(node, LongField.czxid, initial.zxid)
    nodes.setLong(node, LongField.mzxid, initial.zxid)
    nodes.setLong(node, LongField.pzxid, initial.zxid)
    nodes.setLong(node, LongField.ctime, initial.timeMs)
    nodes.setLong(node, LongField.mtime, initial.timeMs)
    nodes.setInt(node, IntField.ownerHigh, initial.ownerHigh)
    nodes.setInt(node, IntField.ownerLow, initial.ownerLow)
    nodes.setInt(node, IntField.aclId, initial.aclId)
    this.acls.addReference(initial.aclId)
    this.aclUseChanged?.(initial.aclId, 1)
    // A snapshot in progress predates this node and must skip it.
    nodes.setInt(node, IntField.writtenTo, this.walkNumber)
    this.#register(node, initial.isEphemeral === true)
    if (this.trackers !== undefined) for (const tracker of this.trackers) tracker.created(node)
    return node
  }

  /** Replaces an existing node's czxid, ctime, owner and ACL. */
  replaceInitialStat(node: number, initial: InitialStat): void {
    const { nodes } = this
    this.setAclId(node, initial.aclId)
    this.#unregister(node)
    nodes.setLong(node, LongField.czxid, initial.zxid)
    nodes.setLong(node, LongField.ctime, initial.timeMs)
    nodes.setInt(node, IntField.ownerHigh, initial.ownerHigh)
    nodes.setInt(node, IntField.ownerLow, initial.ownerLow)
    this.#register(node, initial.isEphemeral === true)
  }

  /** Removes a node without children. */
  deleteNode(node: number): void {
    const { nodes } = this
    this.beforeChange(node)
    this.beforeChange(nodes.int(node, IntField.parent))
    this.walk?.stepPast(node)
    if (this.trackers !== undefined) for (const tracker of this.trackers) tracker.deleted(node)
    this.#unregister(node)
    this.digest.subtract(nodes.int(node, IntField.digest) >>> 0)
    this.acls.release(nodes.int(node, IntField.aclId))
    this.aclUseChanged?.(nodes.int(node, IntField.aclId), -1)
    nodes.remove(node)
  }

  /**
   * Replaces a node's data; with null if `end` is less than `start`.
   * @param contentCrc the CRC over path and new data if the caller has it, else −1
   */
  setData(node: number, bytes: Uint8Array, start: number, end: number, contentCrc: number): void {
    const { nodes } = this
    this.beforeChange(node)
    nodes.setData(node, bytes, start, end)
    nodes.setInt(
      node,
      IntField.contentCrc,
      contentCrc === -1 ? this.#contentCrc(node, bytes, start, end) : contentCrc,
    )
  }

  setAclId(node: number, aclId: number): void {
    this.beforeChange(node)
    const before = this.nodes.int(node, IntField.aclId)
    this.acls.addReference(aclId)
    this.nodes.setInt(node, IntField.aclId, aclId)
    this.acls.release(before)
    this.aclUseChanged?.(aclId, 1)
    this.aclUseChanged?.(before, -1)
  }

  /** Call before changing any field of an existing node. An open snapshot then saves its old state, and a cache marks it dirty. */
  beforeChange(node: number): void {
    this.walk?.writeAhead(node)
    this.nodes.willChange(node)
    if (this.trackers !== undefined) for (const tracker of this.trackers) tracker.willChange(node)
  }

  /** To be called after fields of a node changed. */
  refreshDigest(node: number): void {
    if (this.#isUndigested(node)) return
    const { nodes, digest } = this
    const after = this.nodeDigest(node)
    digest.subtract(nodes.int(node, IntField.digest) >>> 0)
    digest.add(after)
    nodes.setInt(node, IntField.digest, after)
  }

  /** The node's digest from its present fields. */
  nodeDigest(node: number): number {
    const digested = this.#digested
    digested.setFrom(this.nodes, node)
    return this.digester.digest(digested.contentCrc, digested)
  }

  /** The ephemerals of a session, in no particular order. */
  ephemeralsOf(session: SessionId): Iterable<number> {
    return this.owners.ephemeralsOf(session)
  }

  ownerSession(node: number): SessionId {
    return sessionIdOf(
      this.nodes.int(node, IntField.ownerHigh),
      this.nodes.int(node, IntField.ownerLow),
    )
  }

  acl(node: number): readonly Acl[] {
    return this.acls.get(this.nodes.int(node, IntField.aclId))
  }

  /** Frees the memory of deleted nodes in a tree that is held in memory. */
  reclaim(): Reclamation {
    return this.nodes.reclaim((from) => {
      const childCount = this.nodes.int(from, IntField.childCount)
      if (childCount > movedChildrenMax) return 0
      const kind = this.ownerKind(from)
      const to = this.nodes.renumber(from)
      if (kind === 'session') {
        this.owners.addEphemeral(to, this.ownerSession(to))
        this.owners.removeEphemeral(from, this.ownerSession(to))
      } else if (kind !== 'none') {
        this.owners.addCleanable(to, kind)
        this.owners.removeCleanable(from, kind)
      }
      this.walk?.renumbered(from, to)
      return 1 + childCount
    })
  }

  #contentCrc(node: number, bytes: Uint8Array, start: number, end: number): number {
    const { nodes, digester } = this
    const at = nodes.pathOffset(node)
    const pathCrc = digester.pathCrc(
      nodes.pathChunk(node),
      at,
      at + nodes.int(node, IntField.pathLength),
    )
    return digester.contentCrc(pathCrc, bytes, start, end)
  }

  #isUndigested(node: number): boolean {
    const at = this.nodes.pathOffset(node)
    return isBelowSystemRoot(
      this.nodes.pathChunk(node),
      at,
      at + this.nodes.int(node, IntField.pathLength),
    )
  }

  #ownerKindByBits(node: number): OwnerKind {
    const { nodes } = this
    return ownerKind(
      nodes.int(node, IntField.ownerHigh),
      nodes.int(node, IntField.ownerLow),
      this.extendedTypesEnabled,
    )
  }

  #register(node: number, isEphemeral: boolean): void {
    const kind = this.#ownerKindByBits(node)
    if (kind === 'session' || (kind === 'ttl' && isEphemeral)) {
      this.owners.addEphemeral(node, this.ownerSession(node))
      this.ephemeralCount++
    } else if (kind !== 'none') this.owners.addCleanable(node, kind)
  }

  #unregister(node: number): void {
    const kind = this.ownerKind(node)
    if (kind === 'session') {
      const session = this.ownerSession(node)
      if (this.owners.removeEphemeral(node, session)) this.closedOwners.delete(session)
      this.ephemeralCount--
    } else if (kind !== 'none') this.owners.removeCleanable(node, kind)
  }
}

function memoryParts(): NodeParts {
  const nodes = new OrderedNodeStore()
  return { nodes, lists: new OrderedChildLists(nodes), owners: new MemoryOwnerIndex(nodes) }
}
