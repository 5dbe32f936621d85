/**
 * The leader's part of a write: checks a request against the tree plus the proposals in flight, and turns it into a transaction that every
 * server can apply without further checks.
 *
 * A failed request becomes an error transaction, which is ordered like any other. The order of the checks is observable and follows
 * PrepRequestProcessor; see each method.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { lastSlash } from '@quorate/protocol/client/path'
import { writeInt32 } from '@quorate/protocol/jute/bytes'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { partitionTxn } from '@quorate/protocol/txn/partition-txn'
import { digestVersion } from '@quorate/protocol/txn/txn-records'
import {
  type SessionId,
  sessionIdHigh,
  sessionIdLow,
  sessionIdOf,
  type Zxid,
} from '@quorate/protocol/txn/zxid'
import { isCleanable } from '../store/owner-index.ts'
import type { OwnerKind } from '../store/node-owner.ts'
import { LongField } from '../store/node-store.ts'
import { type PartitionChange, partitionTxnOf } from '../partition/partition-change.ts'
import { KeeperWrites } from './keeper-writes.ts'
import { OpPreparer } from './op-preparer.ts'
import { PendingChanges } from './pending-changes.ts'
import type { PendingNode } from './pending-node.ts'
import type { QuotaManager } from '../quota/quota-manager.ts'
import { type PreparerOptions, type RequestContext, txnBytesMax } from './request-context.ts'
import type { TreeState } from '../store/tree-state.ts'
import { RequestCheck } from './request-check.ts'
import { writeStatMark } from '../apply/txn-op.ts'
import { nextOperation, WriteRequest } from './write-request.ts'

/**
 * The maximum bytes of paths in a closeSession transaction. It is below jute.maxbuffer, so that an Apache ZooKeeper server can read the
 * transaction from its leader and from a log (ZOOKEEPER-4306).
 */
const listedBytesMax = 1_000_000

/** The size of a transaction's digest, and of an operation that has failed or follows a failed one. */
const digestBytes = 12
const failedOpBytes = 12

export class Preparer {
  /** The CRC over path and data of the last transaction if it is a create or setData, for `Tree.apply`; else −1. */
  contentCrc = -1
  readonly #state: TreeState
  readonly #changes: PendingChanges
  readonly #options: PreparerOptions
  readonly #request = new WriteRequest()
  readonly #check = new RequestCheck()
  readonly #ops: OpPreparer
  readonly #keeper: KeeperWrites
  /** The last proposal that imports or purges nodes of a subtree that moves between consensus groups. */
  #bulkZxid: Zxid = 0
  /** Until this proposal is applied, the future digest is unknown and transactions carry none. 0: it is known. */
  #digestUnknownUntil: Zxid = 0

  constructor(state: TreeState, quotas: QuotaManager, options: PreparerOptions) {
    this.#state = state
    this.#options = options
    this.#changes = new PendingChanges(state)
    this.#ops = new OpPreparer({ state, quotas, changes: this.#changes, options })
    this.#keeper = new KeeperWrites(state, this.#changes, this.#ops)
  }

  /** The total number of node changes queued, and the number that are no longer in flight. */
  get changeCounts(): { readonly queued: number; readonly removed: number } {
    return { queued: this.#changes.queuedCount, removed: this.#changes.removedCount }
  }

  /** The offset from log zxids to the zxids that clients see, after the proposals in flight. */
  get zxidOffset(): number {
    return this.#changes.zxidOffset
  }

  /** Called when another preparer replaces this one. */
  abandon(): void {
    this.#changes.abandon()
  }

  /** Proposals up to `zxid` have been applied. */
  applied(zxid: Zxid): void {
    this.#changes.applied(zxid)
    this.#ops.pendingChanged()
    if (this.#digestUnknownUntil === 0 || zxid < this.#digestUnknownUntil) return
    this.#digestUnknownUntil = 0
    this.#changes.recomputeDigest()
  }

  /**
   * Writes a partition transaction. The first one creates the znodes that hold the partitioning metadata.
   * @throws JuteError when the page is malformed; nothing was written
   */
  preparePartition(change: PartitionChange, context: RequestContext, writer: JuteWriter): void {
    const txn = partitionTxnOf(change, this.#changes.zxidOffset)
    this.#begin()
    this.#changes.zxidOffset = txn.zxidOffset
    this.#changes.hasControlTable = true
    if (txn.unit !== '') this.#bulkZxid = this.#digestUnknownUntil = context.zxid
    if (txn.cleanUp !== 0n)
      this.#deleteOwned(txn.cleanUp, this.#state.ephemeralsOf(txn.cleanUp), context.zxid)

    this.#writeHeader(OpCode.partition, context, writer)
    partitionTxn.encode(writer, txn)
    this.#writeDigest(writer)
  }

  /**
   * The error that a write or a multi would fail with after the proposals in flight, or 0. Nothing changes.
   * @param reader positioned at the request's record, before and after the call
   * @throws JuteError when the request is malformed
   */
  dryRun(type: number, reader: JuteReader, context: RequestContext): number {
    const start = reader.position
    const discarded = new JuteWriter()
    this.#begin()
    this.#changes.beginMulti()
    try {
      if (type !== OpCode.multi) {
        this.#request.read(type, reader)
        const preparer = this.#request.keeperType === 0 ? this.#ops : this.#keeper
        return preparer.prepare(this.#request, context, discarded)
      }
      let left = this.#check.multiCount(reader)
      reader.reset(reader.bytes, start, reader.end)
      let err: number = ErrorCode.Ok
      for (; left > 0 && err === ErrorCode.Ok; left--)
        err = this.#prepareSubOp(reader, context, discarded)
      return err
    } finally {
      this.#changes.rollBackMulti()
      this.#ops.pendingChanged()
      reader.reset(reader.bytes, start, reader.end)
    }
  }

  /** The node after the proposals in flight, ignoring subtree imports and purges; undefined if it will not exist. */
  peek(
    path: Uint8Array,
  ): { readonly childCount: number; readonly ownerKind: OwnerKind } | undefined {
    this.#begin()
    const node = this.#changes.find(path, 0, path.length)
    return node && { childCount: node.childCount, ownerKind: this.#ops.ownerKind(node) }
  }

  /** The ephemerals that the session will own after the proposals in flight, ignoring subtree imports in flight. */
  futureEphemerals(session: SessionId): Uint8Array[] {
    this.#begin()
    return Array.from(this.#ephemeralPaths(session, this.#state.ephemeralsOf(session)))
  }

  /**
   * Writes the transaction of a single write (create*, delete, setData, setACL) to `writer`.
   * @param reader positioned at the request's record
   * @returns the protocol's error code; unless it is Ok, an error transaction was written
   * @throws JuteError when the request is malformed; nothing was written
   */
  prepare(type: number, reader: JuteReader, context: RequestContext, writer: JuteWriter): number {
    const request = this.#request
    request.read(type, reader)
    this.#begin()
    if (request.keeperType !== 0) return this.#prepareKeeperWrite(context, writer)
    const start = writer.position
    this.#writeHeader(request.type, context, writer)
    this.#ops.contentCrc = -1
    const err = this.#ops.prepare(request, context, writer)
    if (err === ErrorCode.Ok) {
      this.contentCrc = this.#ops.contentCrc
      this.#writeDigest(writer)
    } else this.#rewriteAsError(err, context, writer, start)
    return err
  }

  /** Such a write may become any number of operations, so its transaction is a multi. */
  #prepareKeeperWrite(context: RequestContext, writer: JuteWriter): number {
    const start = writer.position
    this.#writeHeader(OpCode.multi, context, writer)
    const err = this.#prepareSubOps(1, writer, () =>
      this.#keeper.prepare(this.#request, context, writer),
    )
    if (err === ErrorCode.Ok) this.#writeDigest(writer)
    else this.#rewriteAsError(err, context, writer, start)
    return err
  }

  /** Like {@link prepare}, but always writes an error transaction. */
  prepareError(err: number, context: RequestContext, writer: JuteWriter): void {
    this.#begin()
    this.#rewriteAsError(err, context, writer, writer.position)
  }

  /**
   * Like {@link prepare}, for a multi. Its operations see each other's effects; if one fails, none takes effect.
   * @throws JuteError when an operation cannot be decoded, has unknown create flags, or is not allowed in a write multi
   */
  prepareMulti(reader: JuteReader, context: RequestContext, writer: JuteWriter): void {
    const bodyStart = reader.position
    const count = this.#check.multiCount(reader)
    reader.reset(reader.bytes, bodyStart, reader.end)
    this.#begin()
    const start = writer.position
    this.#writeHeader(OpCode.multi, context, writer)
    // Only ClickHouse can send so long a request, through any member that has Keeper's API.
    const { juteMaxBuffer } = this.#options
    const isLong = reader.remaining > juteMaxBuffer
    const endMax = isLong ? start + txnBytesMax(juteMaxBuffer) - digestBytes : Infinity
    let leftCount = count
    const failure = this.#prepareSubOps(count, writer, () => {
      const err = this.#prepareSubOp(reader, context, writer)
      const fits = writer.position + --leftCount * failedOpBytes <= endMax
      return err === ErrorCode.Ok && !fits ? ErrorCode.BadArguments : err
    })
    // Apache ZooKeeper notices only at this point that it cannot read the operation, and then fails the whole request.
    if (failure === ErrorCode.MarshallingError)
      this.#rewriteAsError(failure, context, writer, start)
    else this.#writeDigest(writer)
  }

  /**
   * Writes the record of a multi.
   * @returns the error of the operation that failed, if any; all pending changes of the multi are then rolled back
   */
  #prepareSubOps(count: number, writer: JuteWriter, prepareNext: () => number): number {
    const countAt = writer.reserve(4)
    this.#changes.beginMulti()
    let failure: number = ErrorCode.Ok
    try {
      for (let i = 0; i < count; i++) {
        if (failure !== ErrorCode.Ok) {
          writeFailedOp(writer, ErrorCode.RuntimeInconsistency)
          continue
        }
        const opStart = writer.position
        failure = prepareNext()
        if (failure === ErrorCode.Ok) continue
        writer.position = opStart
        if (this.#keeper.addedCount > 0) {
          // Otherwise a short request that fails could log a whole subtree again and again.
          writer.position = countAt + 4
          for (let earlier = 0; earlier < i; earlier++) writeFailedOp(writer, ErrorCode.Ok)
          this.#keeper.addedCount = 0
        }
        writeFailedOp(writer, failure)
      }
    } catch (error) {
      this.#changes.rollBackMulti()
      this.#ops.pendingChanged()
      throw error
    }
    writeInt32(writer.bytes, countAt, count + this.#keeper.addedCount)
    if (failure === ErrorCode.Ok) this.#changes.endMulti()
    else {
      this.#changes.rollBackMulti()
      this.#ops.pendingChanged()
    }
    return failure
  }

  prepareCreateSession(timeoutMs: number, context: RequestContext, writer: JuteWriter): void {
    this.#begin()
    this.#writeHeader(OpCode.createSession, context, writer)
    writer.writeInt(timeoutMs)
    this.#writeDigest(writer)
  }

  /**
   * Writes a closeSession that lists the session's ephemerals, both applied and in flight (ZOOKEEPER-3145).
   *
   * Compatibility: the list is limited to one megabyte. Every server, including Apache ZooKeeper, also deletes the session's unlisted
   * ephemerals. An Apache ZooKeeper leader lists them all, and a transaction longer than jute.maxbuffer plus its extra size stops every
   * server that reads it (ZOOKEEPER-4306).
   */
  prepareCloseSession(context: RequestContext, writer: JuteWriter): void {
    this.#begin()
    const session = sessionIdOf(context.sessionHigh, context.sessionLow)
    const owned = this.#state.ephemeralsOf(session)
    const paths = this.#ephemeralPaths(session, owned)
    this.#writeHeader(OpCode.closeSession, context, writer)
    const isListFinal =
      !this.#changes.hasControlTable &&
      this.#state.looksLikeTtl(context.sessionHigh, context.sessionLow)
    const listed = isListFinal ? this.#deletablePaths([...paths]) : listedPaths(paths)
    writer.writeInt(listed.length)
    for (const path of listed) writer.writeBuffer(path)
    if (isListFinal) this.#deleteEphemerals(listed, context.zxid)
    else this.#deleteOwned(session, owned, context.zxid)
    this.#writeDigest(writer)
  }

  #deleteOwned(session: SessionId, owned: Iterable<number>, zxid: Zxid): void {
    // The pending use of quotas and an unknown digest are derived from the pending nodes, so each ephemeral then needs one.
    const needsNodes = this.#ops.enforcesQuotas || this.#digestUnknownUntil !== 0
    const rest = needsNodes ? owned : this.#changes.removeEphemerals(session, owned, zxid)
    this.#deleteEphemerals(Array.from(this.#ephemeralPaths(session, rest)), zxid)
  }

  #deleteEphemerals(paths: readonly Uint8Array[], zxid: Zxid): void {
    // Pending nodes do not reflect subtree imports and purges. Closing a session can change such a subtree, so the digest is unknown.
    if (
      this.#digestUnknownUntil !== 0 &&
      (paths.length > 0 || this.#bulkZxid > this.#state.lastZxid)
    )
      this.#digestUnknownUntil = zxid
    for (const path of paths) {
      const node = this.#changes.find(path, 0, path.length)
      const parent = this.#parentOf(path)
      if (node !== undefined && parent !== undefined) this.#ops.delete(node, parent, zxid)
    }
  }

  /** Whether proposals in flight change the node with this path, or remove it. */
  isChanging(path: Uint8Array): boolean {
    this.#begin()
    return this.#changes.find(path, 0, path.length)?.changedBy !== 0
  }

  /** Prepares the leader's automatic delete of an unused container or TTL node. It fails if the node is in use again. */
  prepareDeleteContainer(path: Uint8Array, context: RequestContext, writer: JuteWriter): number {
    this.#begin()
    const start = writer.position
    const node = this.#changes.find(path, 0, path.length)
    const parent = this.#parentOf(path)
    let err: number = ErrorCode.Ok
    if (node === undefined || parent === undefined) err = ErrorCode.NoNode
    else if (node.childCount > 0) err = ErrorCode.NotEmpty
    // Compatibility: Apache ZooKeeper refuses only ephemerals, so it deletes an ordinary node that has replaced a container.
    else if (!isCleanable(this.#ops.ownerKind(node))) err = ErrorCode.BadVersion
    else {
      this.#writeHeader(OpCode.deleteContainer, context, writer)
      writer.writeBuffer(path)
      this.#ops.delete(node, parent, context.zxid)
      this.#writeDigest(writer)
      return err
    }
    this.#rewriteAsError(err, context, writer, start)
    return err
  }

  /**
   * Like {@link prepare}, for a membership that has already been validated. It becomes the data of /zookeeper/config. The client's write
   * permission on that node is checked last.
   */
  prepareReconfig(membership: Uint8Array, context: RequestContext, writer: JuteWriter): number {
    this.#begin()
    const start = writer.position
    this.#writeHeader(OpCode.reconfig, context, writer)
    const err = this.#ops.prepareReconfig(membership, context, writer)
    if (err === ErrorCode.Ok) this.#writeDigest(writer)
    else this.#rewriteAsError(err, context, writer, start)
    return err
  }

  #begin(): void {
    this.contentCrc = -1
    this.#changes.beginRequest()
    this.#ops.beginRequest()
    this.#keeper.beginRequest()
  }

  /**
   * Compatibility: a create2 inside a multi is logged as a create, followed by a marker that only Quorate reads. Apache ZooKeeper logs a
   * create2 since 3.8.2, but older servers skip it and the rest of the multi, both as followers and during replay (ZOOKEEPER-4026). Under a
   * Quorate leader, Apache ZooKeeper followers answer it without the Stat.
   */
  #prepareSubOp(reader: JuteReader, context: RequestContext, writer: JuteWriter): number {
    const request = this.#request
    request.readMultiOp(nextOperation(reader)!, reader)
    if (request.lacksTtl) return ErrorCode.MarshallingError
    if (request.keeperType !== 0) return this.#keeper.prepare(request, context, writer)
    const hasStat = request.type === OpCode.create2
    writer.writeInt(hasStat ? OpCode.create : request.type)
    const lengthAt = writer.reserve(4)
    const err = this.#ops.prepare(request, context, writer)
    if (hasStat) writeStatMark(writer)
    const end = writer.position
    writer.position = lengthAt
    writer.writeInt(end - lengthAt - 4)
    writer.position = end
    return err
  }

  /** The paths of those of `owned` that outlast the proposals in flight, and of the ephemerals that these create for the session. */
  *#ephemeralPaths(session: SessionId, owned: Iterable<number>): Iterable<Uint8Array> {
    const { nodes } = this.#state
    for (const node of owned) {
      const path = nodes.pathCopy(node)
      const pending = this.#changes.find(path, 0, path.length)
      if (pending !== undefined && pending.czxid === nodes.long(node, LongField.czxid)) yield path
      // Recycle the nodes that `find` returned, because one per ephemeral could add up to megabytes.
      this.#changes.beginRequest()
    }
    if (!this.#changes.ephemerals.has(session)) return
    const high = sessionIdHigh(session)
    const low = sessionIdLow(session)
    const born: PendingNode[] = []
    const position = this.#state.lastZxid + this.#state.control.zxidOffset
    for (const pending of this.#changes.edited()) {
      const isOwned = pending.ownerHigh === high && pending.ownerLow === low
      if (pending.exists && isOwned && pending.czxid > position) born.push(pending)
    }
    for (const { bytes, pathLength } of born.toSorted((a, b) => a.czxid - b.czxid))
      yield bytes.slice(0, pathLength)
  }

  /**
   * The ephemerals to delete for a session whose id looks like a TTL. For such a session, servers delete only the listed paths. An
   * ephemeral that got children while it was mistaken for a TTL node stays until the children are gone.
   */
  #deletablePaths(paths: readonly Uint8Array[]): readonly Uint8Array[] {
    const childless = paths.filter((path) => {
      this.#changes.beginRequest()
      return this.#changes.find(path, 0, path.length)?.childCount === 0
    })
    return childless.slice(0, Math.max(1, listedPaths(childless).length))
  }

  #parentOf(path: Uint8Array): PendingNode | undefined {
    return this.#changes.find(path, 0, lastSlash(path, 0, path.length))
  }

  #writeHeader(type: number, context: RequestContext, writer: JuteWriter): void {
    writer.writeHalves(context.sessionHigh, context.sessionLow)
    writer.writeInt(context.cxid)
    writer.writeLong(context.zxid)
    writer.writeLong(context.timeMs)
    writer.writeInt(type)
  }

  #writeDigest(writer: JuteWriter): void {
    if (!this.#options.digestEnabled || this.#digestUnknownUntil !== 0) return
    writer.writeInt(digestVersion)
    writer.writeHalves(this.#changes.digest.high, this.#changes.digest.low)
  }

  /** As in Apache ZooKeeper, the error transaction of a single operation has no digest. */
  #rewriteAsError(err: number, context: RequestContext, writer: JuteWriter, start: number): void {
    writer.position = start
    this.#writeHeader(OpCode.error, context, writer)
    writer.writeInt(err)
  }
}

/** A sub-transaction of a multi that failed: type −1 and an ErrorTxn. */
function writeFailedOp(writer: JuteWriter, err: number): void {
  writer.writeInt(OpCode.error)
  writer.writeInt(4)
  writer.writeInt(err)
}

/** The longest prefix of `paths` that fits in a transaction. */
function listedPaths(paths: Iterable<Uint8Array>): readonly Uint8Array[] {
  let bytes = 0
  const listed: Uint8Array[] = []
  for (const path of paths) {
    bytes += 4 + path.length
    if (bytes > listedBytesMax) break
    listed.push(path)
  }
  return listed
}
