/** Finds the paths that a request will look up, without executing it. */
import { JuteError, JuteReader, lastSlash, OpCode } from '@quorate/protocol'
import { isCreate, WriteRequest } from '@quorate/tree'
import { nextOperation } from '@quorate/tree/internal'
import { ReadRequest } from '../requests/read-request.ts'

/** What a request needs besides the node itself: `data` its data, `list` the names of all its children, `scan` nodes below it, and `write` its parent. */
export type PathUse = 'read' | 'data' | 'list' | 'scan' | 'write'

export type PathVisitor = (bytes: Uint8Array, start: number, end: number, use: PathUse) => void

export class RequestPaths {
  readonly #reader = new JuteReader(new Uint8Array(0), 0, 0, { lengthMax: 0x7fff_ffff })
  readonly #read = new ReadRequest()
  readonly #write = new WriteRequest()
  readonly #includesWrites: boolean

  /** @param includesWrites false on a server that only forwards writes */
  constructor(includesWrites: boolean) {
    this.#includesWrites = includesWrites
  }

  /** Visits the paths in the body `bytes[start, end)` up to the first malformed field, which the request's handler reports later. */
  visit(type: number, bytes: Uint8Array, start: number, end: number, visitor: PathVisitor): void {
    const reader = this.#reader.reset(bytes, start, end)
    try {
      this.#request(type === OpCode.linearizableRead ? reader.readInt() : type, visitor)
    } catch (error) {
      // A JuteError here is about the request: the visitors only consult the cache.
      if (!(error instanceof JuteError)) throw error
    }
  }

  #request(type: number, visitor: PathVisitor): void {
    if (ReadRequest.isKnown(type)) return this.#anyRead(type, visitor)
    switch (type) {
      case OpCode.getHistory:
        return this.#path('data', visitor)
      case OpCode.getACL:
      case OpCode.getAllChildrenNumber:
      case OpCode.getNodeType:
      case OpCode.getChildrenPage:
      case OpCode.deleteSubtree:
        return this.#path('read', visitor)
      case OpCode.multiRead:
        for (let each; (each = nextOperation(this.#reader)) !== undefined;)
          this.#anyRead(each, visitor)
        return
      case OpCode.setWatches:
      case OpCode.setWatches2:
        return this.#setWatches(visitor)
      default:
        if (this.#includesWrites) this.#anyWrite(type, visitor)
    }
  }

  #path(use: PathUse, visitor: PathVisitor): void {
    const reader = this.#reader
    const length = reader.skipBuffer()
    if (length >= 0) visitor(reader.bytes, reader.position - length, reader.position, use)
  }

  #anyRead(type: number, visitor: PathVisitor): void {
    const { bytes, pathStart, pathEnd, isList, isScan } = this.#read.read(type, this.#reader)
    const listUse = isScan ? 'scan' : 'list'
    const nodeUse = type === OpCode.getData ? 'data' : 'read'
    visitor(bytes, pathStart, pathEnd, isList ? listUse : nodeUse)
  }

  /** Only the first three lists of a setWatches (data, exist and child watches) need nodes. Persistent watches need none. */
  #setWatches(visitor: PathVisitor): void {
    this.#reader.readLongBits()
    for (let list = 0; list < 3; list++)
      for (let left = this.#reader.readCount(); left > 0; left--) this.#path('read', visitor)
  }

  #anyWrite(type: number, visitor: PathVisitor): void {
    if (type === OpCode.setData) return this.#path('write', visitor)
    if (type === OpCode.setACL || WriteRequest.isMultiOp(type)) this.#operation(type, visitor)
    if (type !== OpCode.multi) return
    for (let op; (op = nextOperation(this.#reader)) !== undefined && WriteRequest.isMultiOp(op);)
      this.#operation(op, visitor)
  }

  #operation(type: number, visitor: PathVisitor): void {
    const write = this.#write
    write.read(type, this.#reader)
    const { bytes, pathStart, pathEnd } = write
    // The name of a sequential node is not known until it is prepared, so only its parent can be loaded.
    if (isCreate(type) && write.isSequential)
      visitor(bytes, pathStart, Math.max(pathStart, lastSlash(bytes, pathStart, pathEnd)), 'read')
    else visitor(bytes, pathStart, pathEnd, 'write')
  }
}
