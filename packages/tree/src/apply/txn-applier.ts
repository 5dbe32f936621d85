/**
 * Applies transactions to the tree and fires its watches.
 *
 * The leader has already validated them. An operation can be impossible (its node is missing, for example) only during replay over a fuzzy
 * snapshot. Its effect on the parent is still applied.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { lastSlash } from '@quorate/protocol/client/path'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { copyBytes } from '@quorate/protocol/platform/copy-bytes'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { partitionTxn } from '@quorate/protocol/txn/partition-txn'
import { type SessionId, sessionIdOf, type Zxid } from '@quorate/protocol/txn/zxid'
import type { OutcomeMoment } from '../outcomes/outcome-buffer.ts'
import { descendantsOf } from '../store/child-lists.ts'
import { containerOwnerHigh, ttlOwnerHigh, ttlOwnerLow } from '../store/node-owner.ts'
import {
  absent,
  type InitialStat,
  IntField,
  LongField,
  type NodeStore,
  rootNode,
} from '../store/node-store.ts'
import { UnitImporter } from '../partition/unit-importer.ts'
import type { QuotaManager } from '../quota/quota-manager.ts'
import type { TreeState } from '../store/tree-state.ts'
import type { ChangeRecorder } from './change-recorder.ts'
import { noResult, resultMarkLength, TxnOp } from './txn-op.ts'
import type { WatchTable } from '../watches/watch-table.ts'

/** Notified right after each operation takes effect, before the tree changes again. */
export interface ApplyObserver {
  /**
   * @param type the operation's type; OpCode.error if it failed on the leader, with the error code in `err`
   * @param node the node created or changed, else −1
   */
  operationApplied(
    type: number,
    err: number,
    node: number,
    bytes: Uint8Array,
    pathStart: number,
    pathEnd: number,
  ): void
}

/**
 * Receives the path of each node that an operation has created, changed or deleted. The bytes are valid only during the call.
 * @param node `absent` if it was deleted
 */
export type PathObserver = (bytes: Uint8Array, start: number, end: number, node: number) => void

/** The header of the transaction being applied. Its zxid is the one that Stats and events show. */
export type TxnMoment = OutcomeMoment

export class TxnApplier {
  pathObservers: readonly PathObserver[] = []
  readonly #importer: UnitImporter
  readonly #state: TreeState
  readonly #watches: WatchTable
  readonly #quotas: QuotaManager
  readonly #observer: ApplyObserver
  readonly #recorder: ChangeRecorder | undefined
  readonly #op = new TxnOp()
  readonly #body: JuteReader

  constructor(parts: {
    readonly state: TreeState
    readonly watches: WatchTable
    readonly quotas: QuotaManager
    readonly observer: ApplyObserver
    readonly recorder?: ChangeRecorder | undefined
  }) {
    this.#state = parts.state
    this.#watches = parts.watches
    this.#quotas = parts.quotas
    this.#observer = parts.observer
    this.#recorder = parts.recorder
    this.#importer = new UnitImporter(parts.state, parts.quotas)
    this.#body = new JuteReader(new Uint8Array(0), 0, 0, {
      lengthMax: 0x7fff_ffff,
    })
  }

  /**
   * @param reader positioned at the transaction's record
   * @param contentCrc the CRC over path and data of a create or setData, if it is known, else −1
   * @throws JuteError when the bytes are not a valid transaction; the tree is then unchanged
   */
  apply(type: number, reader: JuteReader, moment: TxnMoment, contentCrc: number): void {
    if (type === OpCode.multi) {
      this.#applyMulti(reader, moment)
      return
    }
    this.#op.read(type, reader)
    this.#applyOp(moment, contentCrc, this.#op.type)
  }

  /**
   * @param zxid the transaction's zxid in the log
   * @throws JuteError when the bytes are not a partition transaction; the tree has not changed then
   */
  applyPartition(reader: JuteReader, zxid: Zxid): void {
    const txn = partitionTxn.decode(reader)
    const unit = utf8Encode(txn.unit)
    this.#state.control.apply(txn)
    if (txn.page !== null) this.#importer.import(unit, txn.page)
    if (txn.purgeCount > 0) this.#importer.purge(unit, txn.purgeCount, txn.keepsTop)
    if (txn.cleanUp !== 0n) this.#deleteUnlisted(txn.cleanUp, zxid + txn.zxidOffset)
    const result = utf8Encode(txn.result)
    this.#observer.operationApplied(
      OpCode.partition,
      ErrorCode.Ok,
      absent,
      result,
      0,
      result.length,
    )
  }

  #applyMulti(reader: JuteReader, moment: TxnMoment): void {
    const start = reader.position
    const hasFailed = multiHasFailed(reader)
    const { end } = reader
    reader.reset(reader.bytes, start, end)
    const count = reader.readCount()
    for (let i = 0; i < count; i++) {
      const type = reader.readInt()
      const length = Math.max(0, reader.skipBuffer())
      const body = this.#body.reset(reader.bytes, reader.position - length, reader.position)
      this.#op.read(type, body)
      const resultType = body.remaining === resultMarkLength ? body.readInt() : this.#op.type
      if (!hasFailed) this.#applyOp(moment, -1, resultType)
      else
        this.#observer.operationApplied(
          OpCode.error,
          // Apache ZooKeeper can relabel the operations before the failed one as errors. Their bodies begin with a path's length.
          type === OpCode.error && this.#op.err < 0 ? this.#op.err : ErrorCode.Ok,
          absent,
          reader.bytes,
          0,
          0,
        )
    }
  }

  #applyOp(moment: TxnMoment, contentCrc: number, resultType: number): void {
    const op = this.#op
    const { type } = op
    let node = absent
    this.#state.nodes.progressed()
    switch (type) {
      case OpCode.create:
      case OpCode.create2:
      case OpCode.createContainer:
      case OpCode.createTTL:
        node = this.#create(op, moment, contentCrc)
        break
      case OpCode.delete:
      case OpCode.deleteContainer:
        this.#delete(op.bytes, op.pathStart, op.pathEnd, moment.zxid)
        break
      case OpCode.setData:
      case OpCode.reconfig:
        node = this.#setData(op, moment, contentCrc)
        break
      case OpCode.setACL:
        node = this.#setAcl(op)
        break
      case OpCode.createSession:
        this.#state.timeoutMsBySession.set(
          sessionIdOf(moment.sessionHigh, moment.sessionLow),
          op.timeoutMs,
        )
        break
      case OpCode.closeSession:
        this.#closeSession(op, moment)
        break
      default:
        break
    }
    if (node !== absent && this.pathObservers.length > 0)
      for (const observe of this.pathObservers) observe(op.bytes, op.pathStart, op.pathEnd, node)
    if (resultType === noResult) return
    this.#observer.operationApplied(
      resultType,
      type === OpCode.error ? op.err : ErrorCode.Ok,
      node,
      op.bytes,
      op.pathStart,
      op.pathEnd,
    )
  }

  #create(op: TxnOp, moment: TxnMoment, contentCrc: number): number {
    const state = this.#state
    const { nodes } = state
    const { bytes, pathStart, pathEnd } = op
    const parent = nodes.findParent(bytes, pathStart, pathEnd)
    if (parent === absent) return absent
    const known = nodes.find(bytes, pathStart, pathEnd)
    state.beforeChange(parent)
    this.#countCreate(parent, op.parentCversion, moment.zxid)
    state.refreshDigest(parent)
    if (known !== absent) {
      // The snapshot already has the node, but its ACL id may be missing from the snapshot's table or reused (ZOOKEEPER-4846).
      state.setAclId(known, this.#aclId(op))
      // The session may be younger than the session table of a fuzzy snapshot.
      if (op.isEphemeral && nodes.long(known, LongField.czxid) === moment.zxid)
        state.markEphemeral(known)
      return known
    }
    const node = state.createNode(parent, bytes, pathStart, pathEnd, this.#initial(op, moment))
    state.setData(node, bytes, op.dataStart, op.dataEnd, contentCrc)
    state.refreshDigest(node)
    this.#recorder?.created(node, op)
    this.#quotas.nodeCreated(node, bytes, pathStart, pathEnd)
    this.#watches.nodeCreated(
      bytes,
      pathStart,
      pathEnd,
      moment.zxid,
      nodes.int(node, IntField.aclId),
    )
    this.#notifyParent(parent, bytes, pathStart, pathEnd, moment.zxid)
    return node
  }

  #initial(op: TxnOp, moment: TxnMoment): InitialStat {
    const initial = {
      zxid: moment.zxid,
      timeMs: moment.timeMs,
      ownerHigh: 0,
      ownerLow: 0,
      aclId: this.#aclId(op),
      isEphemeral: op.isEphemeral,
    }
    if (op.isEphemeral) {
      initial.ownerHigh = moment.sessionHigh
      initial.ownerLow = moment.sessionLow
    } else if (op.type === OpCode.createContainer) {
      initial.ownerHigh = containerOwnerHigh
    } else if (op.type === OpCode.createTTL && op.ttl > 0) {
      // Apache ZooKeeper logs a TTL of −1 for a malformed request and then crashes on it at every restart. Quorate creates an ordinary
      // node.
      initial.ownerHigh = ttlOwnerHigh(op.ttl)
      initial.ownerLow = ttlOwnerLow(op.ttl)
    }
    return initial
  }

  /** Updates the parent's cversion and pzxid. Replay over a later state of the parent never decreases them. */
  #countCreate(parent: number, parentCversion: number, zxid: Zxid): void {
    const { nodes } = this.#state
    const before = nodes.int(parent, IntField.cversion)
    const after = parentCversion === -1 ? (before + 1) | 0 : parentCversion
    // The counter wraps around after 2^31 creates, so compare by difference.
    if (((after - before) | 0) <= 0) return
    nodes.setInt(parent, IntField.cversion, after)
    nodes.setLong(parent, LongField.pzxid, zxid)
  }

  #delete(bytes: Uint8Array, start: number, end: number, zxid: Zxid): void {
    const { nodes } = this.#state
    const node = nodes.find(bytes, start, end)
    const isFound = node !== absent && node !== rootNode
    const parent = isFound ? nodes.int(node, IntField.parent) : nodes.findParent(bytes, start, end)
    if (parent === absent) return
    this.#countDelete(parent, zxid)
    if (isFound) this.#deleteNode(node, bytes, start, end, zxid)
  }

  /** Of the fields in a parent's digest, a delete changes only pzxid. */
  #countDelete(parent: number, zxid: Zxid): void {
    const state = this.#state
    if (zxid <= state.nodes.long(parent, LongField.pzxid)) return
    state.beforeChange(parent)
    state.nodes.setLong(parent, LongField.pzxid, zxid)
    state.refreshDigest(parent)
  }

  #deleteNode(node: number, bytes: Uint8Array, start: number, end: number, zxid: Zxid): void {
    const state = this.#state
    const { nodes } = state
    const parent = nodes.int(node, IntField.parent)
    nodes.progressed()
    this.#removeDescendants(node, zxid)
    this.#recorder?.willDelete(node, bytes, start, end, zxid)
    const aclId = nodes.int(node, IntField.aclId)
    state.acls.addReference(aclId)
    this.#quotas.nodeDeleted(node, bytes, start, end)
    state.deleteNode(node)
    this.#watches.nodeDeleted(bytes, start, end, zxid, aclId)
    this.#notifyParent(parent, bytes, start, end, zxid)
    state.acls.release(aclId)
    for (const observe of this.pathObservers) observe(bytes, start, end, absent)
  }

  /** Only replay over a fuzzy snapshot deletes a node that has children. They belong to a later re-creation of the node. */
  #removeDescendants(node: number, zxid: Zxid): void {
    const { nodes, lists } = this.#state
    if (nodes.int(node, IntField.childCount) === 0) return
    for (const leaf of Array.from(descendantsOf(lists, node)).toReversed()) {
      const path = nodes.pathCopy(leaf)
      this.#delete(path, 0, path.length, zxid)
    }
  }

  #setData(op: TxnOp, moment: TxnMoment, contentCrc: number): number {
    const state = this.#state
    const { nodes } = state
    const node = nodes.find(op.bytes, op.pathStart, op.pathEnd)
    if (node === absent) return absent
    const lengthBefore = Math.max(0, nodes.int(node, IntField.dataLength))
    this.#recorder?.dataWillChange(node, op)
    state.setData(node, op.bytes, op.dataStart, op.dataEnd, contentCrc)
    nodes.setInt(node, IntField.version, op.version)
    nodes.setLong(node, LongField.mzxid, moment.zxid)
    nodes.setLong(node, LongField.mtime, moment.timeMs)
    state.refreshDigest(node)
    this.#recorder?.dataChanged(node, op)
    this.#quotas.dataChanged(node, op.bytes, op.pathStart, op.pathEnd, lengthBefore)
    this.#watches.nodeDataChanged(
      op.bytes,
      op.pathStart,
      op.pathEnd,
      moment.zxid,
      nodes.int(node, IntField.aclId),
    )
    return node
  }

  #setAcl(op: TxnOp): number {
    const { nodes } = this.#state
    const node = nodes.find(op.bytes, op.pathStart, op.pathEnd)
    if (node === absent) return absent
    const aclIdBefore = nodes.int(node, IntField.aclId)
    this.#state.setAclId(node, this.#aclId(op))
    nodes.setInt(node, IntField.aversion, op.version)
    this.#state.refreshDigest(node)
    this.#recorder?.aclChanged(node, aclIdBefore)
    return node
  }

  #closeSession(op: TxnOp, moment: TxnMoment): void {
    const state = this.#state
    const session = sessionIdOf(moment.sessionHigh, moment.sessionLow)
    // In a partitioned tree, an import or a purge may have replaced or deleted a listed node since the list was made.
    const isListed = op.pathsAt >= 0 && !state.control.exists
    if (isListed) {
      const paths = new JuteReader(op.bytes, op.pathsAt, op.bytes.length, {
        lengthMax: 0x7fff_ffff,
      })
      const count = paths.readCount()
      for (let i = 0; i < count; i++) {
        const length = paths.skipBuffer()
        this.#delete(op.bytes, paths.position - length, paths.position, moment.zxid)
      }
    }
    // Servers can disagree on whether a session whose id looks like a TTL owns ephemerals, so only the paths that the leader listed are
    // deleted. If the leader mistook them for TTL nodes and listed none, they stay until a leader closes the session again.
    if (!isListed || !state.looksLikeTtl(moment.sessionHigh, moment.sessionLow))
      this.#deleteUnlisted(session, moment.zxid)
    else if (state.owners.ephemeralCountOf(session) > 0) state.closedOwners.add(session)
    state.timeoutMsBySession.delete(session)
    state.sessionEnds.record(session, moment.cxid)
  }

  /** Deletes the ephemerals that a closeSession does not list. Before ZooKeeper 3.6 it lists none. */
  #deleteUnlisted(session: SessionId, zxid: Zxid): void {
    const state = this.#state
    const { nodes } = state
    const owned = Array.from(state.ephemeralsOf(session))
    // The order of the owner index depends on how the tree was loaded, but the order of changes must be the same on all servers.
    owned.sort((a, b) => compareCreation(nodes, a, b))
    // Deleting a node with children may delete other nodes of the list, whose numbers are then invalid.
    if (owned.some((node) => nodes.int(node, IntField.childCount) > 0)) {
      for (const path of owned.map((node) => nodes.pathCopy(node)))
        this.#delete(path, 0, path.length, zxid)
      return
    }
    state.owners.willRemoveAll(session)
    // A path is still needed after its node's memory has been freed. One buffer serves all, because allocating is slow.
    let path = new Uint8Array(0)
    for (const node of owned) {
      const at = nodes.pathOffset(node)
      const length = nodes.int(node, IntField.pathLength)
      if (length > path.length) path = new Uint8Array(2 * length)
      copyBytes(nodes.pathChunk(node), at, at + length, path, 0)
      this.#countDelete(nodes.int(node, IntField.parent), zxid)
      this.#deleteNode(node, path, 0, length, zxid)
    }
  }

  #notifyParent(parent: number, bytes: Uint8Array, start: number, end: number, zxid: Zxid): void {
    const cut = lastSlash(bytes, start, end)
    const parentEnd = cut === start ? start + 1 : cut
    this.#watches.childrenChanged(
      bytes,
      start,
      parentEnd,
      zxid,
      this.#state.nodes.int(parent, IntField.aclId),
    )
  }

  #aclId(op: TxnOp): number {
    return this.#state.acls.internVector(op.bytes, op.aclStart, op.aclEnd)
  }
}

function multiHasFailed(reader: JuteReader): boolean {
  let hasFailed = false
  const count = reader.readCount()
  for (let i = 0; i < count; i++) {
    if (reader.readInt() === OpCode.error) hasFailed = true
    reader.skipBuffer()
  }
  return hasFailed
}

/** Orders nodes by czxid, and then by path. */
function compareCreation(nodes: NodeStore, a: number, b: number): number {
  nodes.progressed()
  const age = nodes.long(a, LongField.czxid) - nodes.long(b, LongField.czxid)
  if (age !== 0) return age
  const chunkA = nodes.pathChunk(a)
  const chunkB = nodes.pathChunk(b)
  const atA = nodes.pathOffset(a)
  const atB = nodes.pathOffset(b)
  const lengthA = nodes.int(a, IntField.pathLength)
  const lengthB = nodes.int(b, IntField.pathLength)
  for (let i = 0; i < lengthA && i < lengthB; i++)
    if (chunkA[atA + i] !== chunkB[atB + i]) return chunkA[atA + i]! - chunkB[atB + i]!
  return lengthA - lengthB
}
