/**
 * Decides where a request has to go. Unknown requests and malformed writes go to the root group, which answers them as an
 * unpartitioned server does. So does everything from a client that has yet to authenticate.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { AddWatchMode } from '@quorate/protocol/client/watch-event'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { isAnnounced, operationOf } from '@quorate/replica/front/operations'
import { needsKeeperApi } from '@quorate/replica/keeper/keeper-api'
import { isKeeperFlagsPath } from '@quorate/replica/keeper/keeper-paths'
import { ReadRequest } from '@quorate/replica/requests/read-request'
import { isCreate } from '@quorate/tree/prepare/write-request'
import { limitedPath } from '../../rules/unit-pins.ts'
import type { ClientSession } from '../connection/client-session.ts'
import type { SharedResources } from '../shared-resources.ts'
import { kindsOfWatcherType, watchBit, type WatchKinds } from '../watches/lane-watches.ts'
import { firstCrossing, type MultiOperation, multiOperations } from './multi-operations.ts'
import { Request } from './request.ts'
import { UnitFinder } from '../../model/unit-finder.ts'

export class RequestClassifier {
  readonly #shared: SharedResources
  readonly #session: ClientSession
  readonly #finder: UnitFinder
  readonly #reader: JuteReader
  readonly #read = new ReadRequest()
  #pathStart = 0
  #pathEnd = 0

  constructor(session: ClientSession) {
    const { shared } = session
    this.#shared = shared
    this.#session = session
    this.#finder = new UnitFinder(shared.patterns)
    this.#reader = new JuteReader(new Uint8Array(0), 0, 0)
  }

  /**
   * Reads the frame `bytes[start, end)`, which is given without its length and has at least a header.
   * @param offset where the frame starts in the connection's input
   */
  classify(bytes: Uint8Array, start: number, end: number, offset: number): Request {
    const type = readInt32(bytes, start + 4)
    const request = new Request(offset, offset + end - start, readInt32(bytes, start), type)
    if (type === OpCode.ping || type === OpCode.partition) request.kind = 'composite'
    else if (this.#session.isAuthenticated) {
      try {
        this.#classify(request, this.#reader.reset(bytes, start + 8, end))
      } catch (error) {
        if (!(error instanceof JuteError)) throw error
        // A group would refuse a malformed read that names a unit which it does not serve, instead of reporting the error.
        request.isMalformedRead = request.kind !== 'write' && request.kind !== 'sync'
        request.kind = request.isMalformedRead ? 'composite' : 'exclusive'
        request.unit = undefined
      }
    }
    return request
  }

  operations(body: JuteReader, { operation }: Request): MultiOperation[] {
    return multiOperations(body, operation, this.#finder)
  }

  #classify(request: Request, reader: JuteReader): void {
    if (request.type === OpCode.linearizableRead && this.#isKnown(request.type)) {
      request.operation = reader.readInt()
      if (!operationOf(request.operation).isDataRead) return
    }
    const type = request.operation
    const { route, paths, use, isWrite } = operationOf(type)
    if (route === 'root' || !this.#isKnown(type)) return
    if (type === OpCode.getEphemerals || type === OpCode.forgetHistory) reader.skipBuffer()
    if (route === 'gateway') request.kind = 'composite'
    else if (paths === 'read') this.#classifyNodeRead(request, reader)
    else if (paths === 'write') this.#classifyWrite(request, reader)
    else if (paths === 'multi') this.#classifyMulti(request, isWrite ? 'write' : 'read')
    else if (type === OpCode.sync) this.#route(request, reader, 'sync')
    else if (use === undefined) this.#classifyWatchRequest(request, reader)
    else this.#route(request, reader, 'read')
    if (type === OpCode.getAllChildrenNumber && this.#isAboveUnits(request))
      request.kind = 'composite'
  }

  /** The root group refuses what is unknown here. Data groups accept Keeper's operations from any gateway. */
  #isKnown(type: number): boolean {
    if (type === OpCode.partitionAdmin) return this.#shared.admin !== undefined
    if (operationOf(type).isKeeper) return this.#shared.options.keeperApi === true
    return isAnnounced(this.#session, type)
  }

  #classifyWrite(request: Request, reader: JuteReader): void {
    const { type } = request
    this.#route(request, reader, 'write')
    if (!isCreate(type)) return
    // The root group has the names of all top nodes, and creates the new ones. If one exists, only its owner may accept a write.
    if (this.#finder.isTopNode && type !== OpCode.createIfNotExists) request.unit = undefined
    else if (request.unit === undefined)
      this.#findQuotas(request, [{ type, pathStart: this.#pathStart, pathEnd: this.#pathEnd }])
  }

  #classifyNodeRead(request: Request, reader: JuteReader): void {
    const { type, bytes, pathStart, pathEnd, isWatched, isList } = this.#read.read(
      request.operation,
      reader,
    )
    this.#setPath(request, pathStart, pathEnd)
    if (isWatched) this.#setWatch(request, isList ? watchBit.child : watchBit.data)
    request.kind = 'read'
    const mayReadFlags = this.#shared.options.keeperApi === true && type === OpCode.getData
    if (mayReadFlags && isKeeperFlagsPath(bytes, pathStart, pathEnd))
      this.#session.keeperFlagsRead()
  }

  #classifyMulti(request: Request, kind: 'read' | 'write'): void {
    request.kind = kind
    const operations = this.operations(this.#reader, request)
    const isKeepers = ({ type }: MultiOperation): boolean =>
      kind === 'write'
        ? needsKeeperApi(type, this.#session.capabilities)
        : type !== OpCode.getData && type !== OpCode.getChildren
    if (this.#shared.options.keeperApi !== true && operations.some(isKeepers))
      throw new JuteError('JUTE_UNKNOWN_TYPE', 'a multi has an operation of ClickHouse Keeper')
    if (firstCrossing(operations) >= 0) request.kind = 'composite'
    else request.unit = operations[0]?.unit
    if (request.kind === 'write' && request.unit === undefined)
      this.#findQuotas(request, operations)
  }

  /** A write that sets a quota in a unit runs alone, because the gateway first asks that unit's group for its ACL. */
  #findQuotas(
    request: Request,
    operations: readonly Pick<MultiOperation, 'type' | 'pathStart' | 'pathEnd'>[],
  ): void {
    const { patterns } = this.#shared
    const units = operations.map(({ type, pathStart, pathEnd }) => {
      if (!isCreate(type)) return undefined
      const limited = limitedPath(utf8Decode(this.#reader.bytes, pathStart, pathEnd))
      return limited && patterns.unitOf(limited)
    })
    if (units.every((unit) => unit === undefined)) return
    request.limitedUnits = units
    request.kind = 'composite'
  }

  #classifyWatchRequest(request: Request, reader: JuteReader): void {
    this.#readPath(request, reader)
    const mode = reader.readInt()
    const kinds = request.type === OpCode.addWatch ? kindsOfAddMode(mode) : kindsOfWatcherType(mode)
    if (kinds !== 0) this.#setWatch(request, kinds)
    // The root group has every recursive watch above units, so it can answer checkWatches alone.
    const isInAllGroups =
      (kinds & watchBit.recursive) !== 0 &&
      request.type !== OpCode.checkWatches &&
      this.#isAboveUnits(request)
    request.kind = isInAllGroups ? 'composite' : 'read'
  }

  #route(request: Request, reader: JuteReader, kind: 'read' | 'write' | 'sync'): void {
    request.kind = kind
    this.#readPath(request, reader)
  }

  #readPath(request: Request, reader: JuteReader): void {
    const length = reader.skipBuffer()
    if (length < 0) throw new JuteError('JUTE_NULL', 'the path of a request is null')
    this.#setPath(request, reader.position - length, reader.position)
  }

  #setPath(request: Request, start: number, end: number): void {
    this.#pathStart = start
    this.#pathEnd = end
    request.unit = this.#finder.unitOf(this.#reader.bytes, start, end)
  }

  #setWatch(request: Request, kinds: WatchKinds): void {
    request.watch = { unit: request.unit, path: this.#path(), kinds }
  }

  /** The empty path is another name of the root node. */
  #isAboveUnits({ unit }: Request): boolean {
    return unit === undefined && this.#shared.patterns.isAboveUnits(this.#path() || '/')
  }

  #path(): string {
    return utf8Decode(this.#reader.bytes, this.#pathStart, this.#pathEnd)
  }
}

function kindsOfAddMode(mode: number): WatchKinds {
  if (mode === AddWatchMode.persistent) return watchBit.persistent
  return mode === AddWatchMode.persistentRecursive ? watchBit.recursive : 0
}
