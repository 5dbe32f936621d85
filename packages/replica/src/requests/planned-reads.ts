/**
 * Answers a multiRead, and the listings of ClickHouse Keeper. Each operation of a multiRead has its own result, so an error does not stop
 * the next one.
 *
 * A reply is planned and measured before it is built, so one that is too long takes no memory, and any other takes one buffer.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { ChildFilter } from '@quorate/protocol/client/keeper-records'
import { writeMultiHeader } from '@quorate/protocol/client/multi-records'
import { getNodeTypeResponse } from '@quorate/protocol/client/node-type'
import { OpCode } from '@quorate/protocol/client/op-code'
import { statLength } from '@quorate/protocol/client/stat'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { nodeTypeOf } from '@quorate/tree/node-type'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import { nextOperation } from '@quorate/tree/prepare/write-request'
import {
  listedNames,
  mayBeUnlisted,
  mayHaveUnlisted,
  writeNames,
} from '../access/unlisted-nodes.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import { ReadRequest, unknownRead } from './read-request.ts'

type MultiReadOptions = Pick<ReplicaOptions, 'multiReadOperationsMax' | 'multiReadBytesMax'>

/** A multiRead that exceeds one of these fails with BadArguments. */
export interface MultiReadLimits {
  readonly operationsMax: number
  readonly payloadBytesMax: number
}

/** Compatibility: ClickHouse is exempt, because Keeper has no such limits and ClickHouse does not split a batch that is refused. */
export function multiReadLimits(
  { multiReadOperationsMax = 1_000, multiReadBytesMax = 64 * 1_048_576 }: MultiReadOptions,
  isKeeperClient: boolean,
): MultiReadLimits {
  const enforced = (limit: number): number => (limit > 0 && !isKeeperClient ? limit : Infinity)
  return {
    operationsMax: enforced(multiReadOperationsMax),
    payloadBytesMax: enforced(multiReadBytesMax),
  }
}

export interface ReadAccess {
  readonly tree: Tree
  readonly options: MultiReadOptions & Pick<ReplicaOptions, 'juteMaxBuffer'>
  /** Whether clients have left much output unread. */
  readonly isCongested: boolean
  /** The error with which the client's read of this node fails, or Ok. */
  readonly errorOf: (node: number) => number
  /** Undefined unless the client has announced getNode. */
  readonly writeAcl: ((node: number, out: JuteWriter) => void) | undefined
  /** Charges the client for nodes. */
  readonly visited: (count: number) => void
  /** Undefined unless the server offers Keeper's operations. */
  readonly keeper: KeeperAccess | undefined
}

export interface KeeperAccess {
  /** Whether the client expects Keeper's multiRead, and not ZooKeeper's. */
  readonly isKeeperClient: boolean
  /** Whether the operations of a multiRead set watches. */
  readonly setsWatches: boolean
  /** @returns false if the watch is refused */
  readonly watch: (request: ReadRequest) => boolean
  /** The result of reading a node that Keeper has and the tree does not. Undefined for any other path. */
  readonly builtInResult: (request: ReadRequest) => Uint8Array | undefined
}

interface PlannedRead {
  readonly request: ReadRequest
  readonly node: number
  readonly err: number
  /** The nodes that a scan lists. */
  readonly listed?: readonly number[]
  readonly builtIn?: Uint8Array
}

const headerBytes = 9
/**
 * Compatibility: a multiRead fails with SystemError if the results before its last operation exceed 16 MiB, or `jute.maxbuffer` if that
 * is more. Apache ZooKeeper has only the {@link MultiReadLimits}.
 */
const resultBytesMax = 16 * 1_048_576
/** With this limit, a client that does not read ties up about as much memory with a multiRead as with ordinary reads. */
const congestedResultBytesMax = 4 * 1_048_576
/** ClickHouse does not split a multiRead that is refused, so its limit does not depend on other clients. `UnreadOutput` bounds the total. */
export const keeperResultBytesMax: number = 128 * 1_048_576
/** The most nodes that the scans of one request visit. In a stored tree, each visit may be a blocking read. */
const visitsMax = { inMemory: 2_097_152, stored: 16_384 }

/** The reply to one request. Its methods return the error code of the whole request. */
export class PlannedReads {
  readonly #access: ReadAccess
  readonly #tree: Tree
  readonly #bytesMax: number
  readonly #listBytesByNode = new Map<number, number>()
  #visitsLeft: number

  constructor(access: ReadAccess) {
    const { tree, isCongested, options, keeper } = access
    this.#access = access
    this.#tree = tree
    const usualBytesMax = isCongested ? congestedResultBytesMax : resultBytesMax
    const bytesMax = keeper?.isKeeperClient === true ? keeperResultBytesMax : usualBytesMax
    this.#bytesMax = Math.max(bytesMax, options.juteMaxBuffer)
    this.#visitsLeft = tree.storage === undefined ? visitsMax.inMemory : visitsMax.stored
  }

  writeSingle(type: number, reader: JuteReader, out: JuteWriter): number {
    const read = this.#plan(new ReadRequest().read(type, reader))
    if (this.#isOverLimit(read, this.#resultBytesMin(read))) return ErrorCode.SystemError
    const err = this.#watch(read)
    if (err === ErrorCode.Ok) this.#writeResult(read, out)
    return err
  }

  writeMulti(reader: JuteReader, out: JuteWriter): number {
    const { keeper, options, writeAcl } = this.#access
    const { operationsMax, payloadBytesMax } = multiReadLimits(
      options,
      keeper?.isKeeperClient === true,
    )
    const reads: PlannedRead[] = []
    let bytes = 0
    let payloadBytes = 0
    for (let type; (type = nextOperation(reader)) !== undefined;) {
      const isOrdinary = type === OpCode.getData || type === OpCode.getChildren
      const isKnown = type === OpCode.getNode ? writeAcl : isOrdinary || keeper
      if (isKnown === undefined) throw unknownRead(type)
      const request = new ReadRequest().read(type, reader)
      if (reads.length === operationsMax) return ErrorCode.BadArguments
      if (bytes > this.#bytesMax) return ErrorCode.SystemError
      const read = this.#plan(request)
      const resultBytes = this.#resultBytesMin(read)
      bytes += headerBytes + resultBytes
      payloadBytes += payloadBytesOf(read, resultBytes)
      if (payloadBytes > payloadBytesMax) return ErrorCode.BadArguments
      if (this.#isOverLimit(read, bytes)) return ErrorCode.SystemError
      reads.push(read)
    }
    const start = out.reserve(bytes + headerBytes)
    out.position = start
    payloadBytes = 0
    for (const read of reads) {
      // The size of a child list that was not cached is known only once it is written.
      if (out.position - start > this.#bytesMax) return ErrorCode.SystemError
      const err = keeper?.setsWatches === true ? this.#watch(read) : read.err
      // In Keeper's encoding, a failed operation keeps its type and has no body.
      const hasErrorBody = err !== ErrorCode.Ok && keeper?.isKeeperClient !== true
      writeMultiHeader(out, hasErrorBody ? OpCode.error : read.request.type, false, err)
      const resultStart = out.position
      if (hasErrorBody) out.writeInt(err)
      else if (err === ErrorCode.Ok) this.#writeResult(read, out)
      payloadBytes += payloadBytesOf(read, out.position - resultStart)
      if (payloadBytes > payloadBytesMax) return ErrorCode.BadArguments
    }
    writeMultiHeader(out, -1, true, -1)
    return ErrorCode.Ok
  }

  /** A value or a list of names may exceed the limit, as it may outside a multiRead. The result of a scan may not. */
  #isOverLimit({ listed }: PlannedRead, bytes: number): boolean {
    return this.#visitsLeft < 0 || (listed !== undefined && bytes > this.#bytesMax)
  }

  #plan(request: ReadRequest): PlannedRead {
    const builtIn =
      request.type === OpCode.getNode ? undefined : this.#access.keeper?.builtInResult(request)
    if (builtIn !== undefined) return { request, node: absent, err: ErrorCode.Ok, builtIn }
    const node = this.#tree.znodes.find(request.bytes, request.pathStart, request.pathEnd)
    const err = this.#access.errorOf(node)
    const isListed = err === ErrorCode.Ok && request.isList && !request.isScan
    this.#access.visited(1 + (isListed ? this.#tree.znodes.childCount(node) : 0))
    if (err !== ErrorCode.Ok || !request.isScan) return { request, node, err }
    const listed =
      request.type === OpCode.listRecursive
        ? this.#descendants(node, request.limit)
        : this.#filteredChildren(node, request.filter)
    return typeof listed === 'number'
      ? { request, node, err: listed }
      : { request, node, err, listed }
  }

  /** @returns an error code if the client may not read one of them */
  #filteredChildren(node: number, filter: number): readonly number[] | number {
    if (filter >>> 0 > ChildFilter.ephemeral) return ErrorCode.BadArguments
    const listed: number[] = []
    for (const child of this.#visitChildren(node)) {
      const isEphemeral = this.#tree.ownerKind(child) === 'session'
      if (filter === (isEphemeral ? ChildFilter.persistent : ChildFilter.ephemeral)) continue
      if (this.#mayRead(child)) listed.push(child)
      else {
        const path = this.#tree.znodes.pathCopy(child)
        if (!mayBeUnlisted(path, 0, path.length)) return ErrorCode.NoAuth
      }
    }
    return listed
  }

  /** Breadth first, without the subtrees of the nodes that the client may not read. */
  #descendants(top: number, limit: number): readonly number[] {
    const nodes = [top]
    for (let at = 0; at < nodes.length && nodes.length <= limit && this.#visitsLeft >= 0; at++)
      for (const child of this.#visitChildren(nodes[at]!))
        if (this.#mayRead(child) && nodes.push(child) > limit) break
    return nodes.slice(1)
  }

  #mayRead(node: number): boolean {
    return this.#access.errorOf(node) === ErrorCode.Ok
  }

  /** Yields none if the request has used up its visits. */
  #visitChildren(node: number): Iterable<number> {
    const count = this.#tree.znodes.childCount(node)
    this.#visitsLeft -= count
    if (this.#visitsLeft >= 0) this.#access.visited(count)
    return count === 0 || this.#visitsLeft < 0 ? [] : this.#tree.znodes.children(node)
  }

  /** Sets the watch that the read asks for. As outside a multiRead, `exists` also watches a missing node. @returns the read's error */
  #watch({ request, err, builtIn }: PlannedRead): number {
    const isWatchable =
      err === ErrorCode.Ok || (err === ErrorCode.NoNode && request.type === OpCode.exists)
    if (!request.isWatched || !isWatchable || builtIn !== undefined) return err
    return this.#access.keeper!.watch(request) ? err : ErrorCode.SystemError
  }

  #resultBytesMin({ request, node, err, listed, builtIn }: PlannedRead): number {
    const { znodes } = this.#tree
    const { type, withStats, withData } = request
    if (err !== ErrorCode.Ok) return 4
    if (builtIn !== undefined) return builtIn.length
    if (type === OpCode.exists) return statLength
    if (type === OpCode.getData) return 4 + Math.max(0, znodes.dataLength(node)) + statLength
    if (type === OpCode.getNode)
      return statLength + (znodes.dataLength(node) > request.limit ? 0 : znodes.dataLength(node))
    if (listed === undefined) {
      const bytes = this.#listBytesByNode.get(node) ?? znodes.childListBytesMin(node)
      this.#listBytesByNode.set(node, bytes)
      return type === OpCode.getChildren ? bytes : bytes + statLength
    }
    const fixedBytes = 4 - this.#nameOffset(type, node) + (withStats ? statLength : 0)
    let bytes = statLength
    for (const each of listed) {
      bytes += fixedBytes + znodes.pathLength(each)
      if (withData) bytes += 4 + Math.max(0, znodes.dataLength(each))
    }
    return bytes
  }

  #writeResult({ request, node, listed, builtIn }: PlannedRead, out: JuteWriter): void {
    if (builtIn !== undefined) return out.writeBytes(builtIn)
    const { znodes } = this.#tree
    const { type, withStats, withData } = request
    if (type === OpCode.getNode) return this.#writeNode(node, request.limit, out)
    if (listed !== undefined) {
      const offset = this.#nameOffset(type, node)
      writeEach(listed, out, (each) => out.writeBuffer(znodes.pathCopy(each).subarray(offset)))
    } else if (request.isList) this.#writeChildren(request, node, out)
    else if (type === OpCode.getData) znodes.writeData(node, out)
    if (type !== OpCode.getChildren && type !== OpCode.listRecursive) this.#writeStat(node, out)
    if (type !== OpCode.listWithData) return
    writeEach(withStats ? listed! : [], out, (each) => this.#writeStat(each, out))
    writeEach(withData ? listed! : [], out, (each) => znodes.writeData(each, out))
  }

  #writeNode(node: number, dataBytesMax: number, out: JuteWriter): void {
    const { znodes } = this.#tree
    this.#writeStat(node, out)
    this.#access.writeAcl!(node, out)
    getNodeTypeResponse.encode(out, nodeTypeOf(this.#tree, node))
    if (znodes.dataLength(node) > dataBytesMax) out.writeBuffer(null)
    else znodes.writeData(node, out)
  }

  #writeChildren({ bytes, pathStart, pathEnd }: ReadRequest, node: number, out: JuteWriter): void {
    const names = mayHaveUnlisted(bytes, pathStart, pathEnd)
      ? listedNames(this.#tree, node, (child) => this.#mayRead(child))
      : undefined
    if (names === undefined) this.#tree.znodes.writeChildren(node, out)
    else writeNames(names, out)
  }

  /** The bytes of each listed path that the reply leaves out. */
  #nameOffset(type: number, parent: number): number {
    if (type === OpCode.listRecursive) return 0
    const length = this.#tree.znodes.pathLength(parent)
    return length === 1 ? 1 : length + 1
  }

  #writeStat(node: number, out: JuteWriter): void {
    const at = out.reserve(statLength)
    this.#tree.writeStat(node, out.bytes, at)
  }
}

/** The part of a result that `multiRead.maxResponseBytes` counts: a value, or child names with their length fields. */
function payloadBytesOf({ request, err }: PlannedRead, resultBytes: number): number {
  if (err !== ErrorCode.Ok) return 0
  return Math.max(0, resultBytes - 4 - (request.type === OpCode.getChildren ? 0 : statLength))
}

function writeEach(nodes: readonly number[], out: JuteWriter, write: (node: number) => void): void {
  out.writeInt(nodes.length)
  for (const node of nodes) write(node)
}
