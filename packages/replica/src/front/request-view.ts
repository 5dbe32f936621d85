/** Steps through the paths that a request names, without executing it. A view can be reused, so it allocates almost nothing. */
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { isCreate, nextOperation, WriteRequest } from '@quorate/tree/prepare/write-request'
import { ReadRequest } from '../requests/read-request.ts'
import { type Operation, operationOf, type PathUse } from './operations.ts'

/** A span of bytes: a request's frame without its length, or a path. */
export interface Frame {
  readonly bytes: Uint8Array
  readonly start: number
  readonly end: number
}

/** One operation of a request. The span is its path. */
export interface PathAccess extends Frame {
  readonly valueBytes: number
  readonly setsWatch: boolean
  /** How many levels of nodes below its path it reads or deletes. Default 0. */
  readonly depth?: number
}

/** The data, exist and child watches of a setWatches. The two further lists of a setWatches2 need no nodes. */
const oneTimeListCount = 3

export class RequestView implements PathAccess {
  /** That of the current operation. */
  type = 0
  bytes: Uint8Array = new Uint8Array(0)
  start = 0
  end = 0
  isPathNull = false
  use: PathUse | undefined
  /** The record of the current operation, if it is of that kind. */
  read: ReadRequest | undefined
  write: WriteRequest | undefined
  /** Why {@link next} has stopped early. The request's handler reports that later. */
  malformation: JuteError | undefined
  readonly #reader: JuteReader
  readonly #read = new ReadRequest()
  readonly #write = new WriteRequest()
  #requestType = 0
  #paths: Operation['paths'] = 'none'
  #listCount = 0
  #leftInList = 0

  /** @param lengthMax of any field */
  constructor(lengthMax = 0x7fff_ffff) {
    this.#reader = new JuteReader(this.bytes, 0, 0, { lengthMax })
  }

  /** Where the current operation ends. */
  get position(): number {
    return this.#reader.position
  }

  get valueBytes(): number {
    return this.write?.dataLength ?? 0
  }

  get setsWatch(): boolean {
    return this.read?.isWatched ?? this.type === OpCode.addWatch
  }

  /** Whether the path is among the data or exist watches of a setWatches. */
  get restoresDataWatch(): boolean {
    return this.#paths === 'watches' && this.#listCount < oneTimeListCount
  }

  get depth(): number {
    const isRecursive = this.type === OpCode.listRecursive || this.type === OpCode.removeRecursive
    return isRecursive ? Infinity : Number(this.use === 'scan')
  }

  /** Whether the server completes the path. */
  get isSequential(): boolean {
    return isCreate(this.type) && this.#write.isSequential
  }

  /** Begins with the request whose record is `bytes[start, end)`. */
  open(type: number, bytes: Uint8Array, start: number, end: number): this {
    const reader = this.#reader.reset(bytes, start, end)
    const isWrapped = type === OpCode.linearizableRead && reader.remaining >= 4
    this.type = this.#requestType = isWrapped ? reader.readInt() : type
    this.#paths = operationOf(this.type).paths
    this.#listCount = this.#leftInList = 0
    this.bytes = bytes
    this.malformation = undefined
    return this
  }

  /** @param reader positioned at the request's record, and not advanced */
  openAt(type: number, { bytes, position, end }: JuteReader): this {
    return this.open(type, bytes, position, end)
  }

  /** The frame has at least a header. */
  openFrame(bytes: Uint8Array, start: number, end: number): this {
    return this.open(readInt32(bytes, start + 4), bytes, start + 8, end)
  }

  /** Moves to the next path. @returns false after the last, or at a malformed field */
  next(): boolean {
    const paths = this.#paths
    if (paths === 'none') return false
    try {
      if (paths === 'multi') return this.#nextInMulti()
      if (paths === 'watches') return this.#nextWatch()
      this.#paths = 'none'
      this.#decode()
      return true
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      this.malformation = error
      return false
    }
  }

  #nextInMulti(): boolean {
    const type = nextOperation(this.#reader)
    if (type === undefined) return false
    const isWrite = this.#requestType === OpCode.multi
    if (!(isWrite ? WriteRequest.isMultiOp(type) : ReadRequest.isKnown(type)))
      throw new JuteError('JUTE_UNKNOWN_TYPE', `invalid operation type ${type} in a multi`)
    this.type = type
    this.#decode()
    return true
  }

  #nextWatch(): boolean {
    if (this.#listCount === 0) this.#reader.readLongBits()
    const listCount = oneTimeListCount + (this.type === OpCode.setWatches ? 0 : 2)
    for (; this.#leftInList <= 0; this.#leftInList = this.#reader.readCount())
      if (++this.#listCount > listCount) return false
    this.#leftInList--
    this.#decode()
    if (this.#listCount > oneTimeListCount) this.use = undefined
    return true
  }

  #decode(): void {
    const reader = this.#reader
    const { paths, use } = operationOf(this.type)
    if (paths === 'second') reader.readInt()
    const at = reader.position
    this.read = paths === 'read' ? this.#read.read(this.type, reader) : undefined
    this.write = paths === 'write' ? this.#write : undefined
    if (this.write !== undefined) this.write.read(this.type, reader)
    else if (this.read === undefined) reader.skipBuffer()
    const length = readInt32(this.bytes, at)
    this.isPathNull = length < 0
    this.start = at + 4
    this.end = this.start + Math.max(0, length)
    this.use = this.read?.isScan === true ? 'scan' : use
  }
}

const view = new RequestView()

/** The operations of a request that name a path, without the watches that it restores. */
export function accessesOf(frame: Frame, countMax: number = Infinity): PathAccess[] {
  const accesses: PathAccess[] = []
  if (frame.end - frame.start < 8) return accesses
  if (operationOf(view.openFrame(frame.bytes, frame.start, frame.end).type).isUpkeep)
    return accesses
  while (accesses.length < countMax && view.next()) {
    const { bytes, start, end, valueBytes, setsWatch, depth } = view
    accesses.push({ bytes, start, end, valueBytes, setsWatch, depth })
  }
  return accesses
}

/** The operation of the request in this frame or, for a linearizable read, that of the read within. */
export function operationIn(bytes: Uint8Array, start: number, end: number): Operation {
  const type = readInt32(bytes, start + 4)
  const isWrapped = type === OpCode.linearizableRead && end - start >= 12
  return operationOf(isWrapped ? readInt32(bytes, start + 8) : type)
}
