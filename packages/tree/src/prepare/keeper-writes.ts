/**
 * Prepares the writes that ClickHouse Keeper adds, as ordinary operations of a multi that any ZooKeeper server can apply. A write that
 * changes nothing becomes a check, and a recursive remove becomes one delete for each node. A result mark after each record tells Quorate
 * servers what the reply holds (ADR 47).
 */
import { Perms } from '@quorate/protocol/client/acl'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { isValidPath, lastSlash } from '@quorate/protocol/client/path'
import { stat } from '@quorate/protocol/client/stat'
import { writeInt32 } from '@quorate/protocol/jute/bytes'
import { encode } from '@quorate/protocol/jute/codec'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { sessionIdOf } from '@quorate/protocol/txn/zxid'
import { noResult, resultMarkLength } from '../apply/txn-op.ts'
import { isWithin } from '../partition/subtree-order.ts'
import { absent } from '../store/node-store.ts'
import type { TreeState } from '../store/tree-state.ts'
import type { OpPreparer } from './op-preparer.ts'
import type { PendingChanges } from './pending-changes.ts'
import type { PendingNode } from './pending-node.ts'
import type { RequestContext } from './request-context.ts'
import type { WriteRequest } from './write-request.ts'

/**
 * Compatibility: a request removes at most this many nodes below the paths that it names, whatever its limits. The leader of a stored tree
 * may have to read each of them. Beyond it the result is NotEmpty, upon which ClickHouse removes the nodes in batches.
 */
const descendantsMax = 4_096
/** Bounds the pending nodes that one request looks through for children that are not in the tree yet. */
const pendingVisitsMax = 1_048_576
/** The type, the record's length, the path's length and the result mark. */
const deleteBytes = 16
/** The lengths of a Stat's fields. */
const statFieldBytes = [8, 8, 8, 8, 4, 4, 4, 8, 4, 4, 8]

/** The errors of the ordinary operation that make a write succeed without an effect. */
const harmlessErrors: ReadonlyMap<number, readonly number[]> = new Map([
  [OpCode.checkNotExists, [ErrorCode.NoNode, ErrorCode.BadVersion]],
  [OpCode.createIfNotExists, [ErrorCode.NodeExists]],
  [OpCode.removeRecursive, [ErrorCode.NoNode]],
  [OpCode.tryRemove, [ErrorCode.NoNode, ErrorCode.BadVersion, ErrorCode.NotEmpty]],
])

export class KeeperWrites {
  /** How many operations the transaction has beyond one for each operation of the request. */
  addedCount = 0
  readonly #state: TreeState
  readonly #changes: PendingChanges
  readonly #ops: OpPreparer
  #pendingVisits = 0

  constructor(state: TreeState, changes: PendingChanges, ops: OpPreparer) {
    this.#state = state
    this.#changes = changes
    this.#ops = ops
  }

  beginRequest(): void {
    this.addedCount = 0
    this.#pendingVisits = 0
  }

  /** Writes the operations with their types. If it returns an error, the caller must discard them and roll back. */
  prepare(request: WriteRequest, context: RequestContext, writer: JuteWriter): number {
    const { keeperType, bytes, pathStart, pathEnd } = request
    if (request.isPathNull) return ErrorCode.MarshallingError
    if (!isValidPath(bytes, pathStart, pathEnd)) return ErrorCode.BadArguments
    // Only `auth` entries, or the deletes of an earlier operation, can have added so much.
    if (!this.#ops.addKeeperBytes(resultMarkLength)) return ErrorCode.BadArguments
    const start = writer.position
    const err = this.#prepareEffect(request, context, writer)
    if (harmlessErrors.get(keeperType)?.includes(err) !== true) return err
    writer.position = start
    const recordStart = beginOperation(OpCode.check, writer)
    writer.writeSpan(bytes, pathStart, pathEnd)
    writer.writeInt(-1)
    endOperation(recordStart, keeperType, writer)
    return ErrorCode.Ok
  }

  #prepareEffect(request: WriteRequest, context: RequestContext, writer: JuteWriter): number {
    const { keeperType } = request
    if (keeperType === OpCode.removeRecursive) return this.#removeSubtree(request, context, writer)
    if (keeperType === OpCode.createIfNotExists && request.isSequential)
      return ErrorCode.BadArguments
    const err = this.#prepareOrdinary(request, context, writer)
    if (err !== ErrorCode.Ok) return err
    if (keeperType === OpCode.checkNotExists) return ErrorCode.NodeExists
    return keeperType === OpCode.checkStat && !this.#hasStat(request) ? ErrorCode.BadVersion : err
  }

  #prepareOrdinary(request: WriteRequest, context: RequestContext, writer: JuteWriter): number {
    const recordStart = beginOperation(request.type, writer)
    const err = this.#ops.prepare(request, context, writer)
    endOperation(recordStart, request.keeperType, writer)
    return err
  }

  /** Whether each field of the request's Stat is −1 or equals that of the node, which exists. */
  #hasStat({ bytes, pathStart, pathEnd, statStart }: WriteRequest): boolean {
    const node = this.#changes.find(bytes, pathStart, pathEnd)!
    const isEphemeral = this.#ops.ownerKind(node) === 'session'
    const { czxid, mzxid, pzxid, ctime, mtime, version, aversion, dataLength, childCount } = node
    const actual = encode(stat, {
      czxid,
      mzxid,
      pzxid,
      ctime,
      mtime,
      version,
      aversion,
      dataLength,
      cversion: (2 * node.cversion - childCount) | 0,
      ephemeralOwner: isEphemeral ? sessionIdOf(node.ownerHigh, node.ownerLow) : sessionIdOf(0, 0),
      numChildren: childCount,
    })
    let at = 0
    return statFieldBytes.every((length) => {
      const from = (at += length) - length
      const wanted = bytes.subarray(statStart + from, statStart + at)
      return wanted.every((it) => it === 0xff) || wanted.every((it, i) => it === actual[from + i])
    })
  }

  #removeSubtree(request: WriteRequest, context: RequestContext, writer: JuteWriter): number {
    const path = request.bytes.subarray(request.pathStart, request.pathEnd)
    if (this.#find(path)?.childCount !== 0) {
      // This delete cannot succeed, but it checks the path and the permission on the parent.
      const err = this.#ops.prepare(request, context, writer)
      if (err !== ErrorCode.NotEmpty) return err
    }
    const below = this.#descendants(path, request.limit, context)
    if (typeof below === 'number') return below
    const bytes = below.reduce((sum, { length }) => sum + deleteBytes + length, 0)
    if (!this.#ops.addKeeperBytes(bytes)) return ErrorCode.NotEmpty
    for (const each of below.toReversed()) {
      const parent = this.#changes.find(each, 0, lastSlash(each, 0, each.length))!
      this.#ops.delete(this.#find(each)!, parent, context.zxid)
      const recordStart = beginOperation(OpCode.delete, writer)
      writer.writeBuffer(each)
      endOperation(recordStart, noResult, writer)
    }
    const err = this.#prepareOrdinary(request, context, writer)
    if (err === ErrorCode.Ok) this.addedCount += below.length
    return err
  }

  /**
   * The paths below a node after the proposals in flight, parents first, or an error code. As in Keeper, the client needs DELETE on every
   * node, including those without children.
   */
  #descendants(top: Uint8Array, limit: number, context: RequestContext): Uint8Array[] | number {
    const countMax = Math.min(limit, 1 + descendantsMax - this.addedCount)
    const paths = [top]
    let created: Map<PendingNode | undefined, Uint8Array[]> | undefined
    for (const path of paths) {
      const node = this.#find(path)!
      if (!this.#ops.isAllowed(node, Perms.delete, context)) return ErrorCode.NoAuth
      const count = paths.length + node.childCount
      if (count > countMax) return ErrorCode.NotEmpty
      if (node.childCount > 0) paths.push(...this.#appliedChildren(path))
      if (paths.length === count) continue
      if (this.#pendingVisits > pendingVisitsMax) return ErrorCode.NotEmpty
      created ??= this.#createdBelow(top)
      paths.push(...created.get(node)!)
    }
    return paths.slice(1)
  }

  /** The children that the tree has now, and will still have after the proposals in flight. */
  #appliedChildren(path: Uint8Array): Uint8Array[] {
    const { nodes, lists } = this.#state
    const node = nodes.find(path, 0, path.length)
    const children = node === absent ? [] : Array.from(lists.children(node))
    return children.map((child) => nodes.pathCopy(child)).filter((it) => this.#find(it))
  }

  /** The paths that proposals in flight add below `top`, by their parent. Creating a node changes its parent, which is therefore pending. */
  #createdBelow(top: Uint8Array): Map<PendingNode | undefined, Uint8Array[]> {
    const created: Uint8Array[] = []
    for (const { exists, bytes, pathLength } of this.#changes.edited()) {
      this.#pendingVisits++
      if (!exists || !isWithin(top, bytes, 0, pathLength)) continue
      if (this.#state.nodes.find(bytes, 0, pathLength) === absent)
        created.push(bytes.slice(0, pathLength))
    }
    return Map.groupBy(created, (it) => this.#changes.find(it, 0, lastSlash(it, 0, it.length)))
  }

  #find(path: Uint8Array): PendingNode | undefined {
    return this.#changes.find(path, 0, path.length)
  }
}

/** @returns where the operation's record starts */
function beginOperation(type: number, writer: JuteWriter): number {
  writer.writeInt(type)
  return writer.reserve(4) + 4
}

function endOperation(recordStart: number, resultType: number, writer: JuteWriter): void {
  writer.writeInt(resultType)
  writeInt32(writer.bytes, recordStart - 4, writer.position - recordStart)
}
