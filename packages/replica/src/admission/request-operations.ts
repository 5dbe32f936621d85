/** Finds what limits and accounting need to know about a request, without executing it. */
import { JuteError, JuteReader, OpCode, readInt32 } from '@quorate/protocol'
import { isCreate, WriteRequest } from '@quorate/tree'
import { nextOperation } from '@quorate/tree/internal'
import { ReadRequest } from '../requests/read-request.ts'

/** A span of bytes: a request's frame without its length, or a path. */
export interface Frame {
  readonly bytes: Uint8Array
  readonly start: number
  readonly end: number
}

/** The span is the operation's path. */
export interface Operation extends Frame {
  readonly valueBytes: number
  readonly setsWatch: boolean
  /** How many levels of nodes below its path it reads or deletes. Default 0. */
  readonly depth?: number
}

const reader = new JuteReader(new Uint8Array(0), 0, 0, { lengthMax: 0x7fff_ffff })
const write = new WriteRequest()
const nodeRead = new ReadRequest()

/** Whether requests of this type keep a session or its watches alive, so that no limit may hold them back. */
export function isUpkeep(type: number): boolean {
  switch (type) {
    case OpCode.ping:
    case OpCode.auth:
    case OpCode.sasl:
    case OpCode.setWatches:
    case OpCode.setWatches2:
    case OpCode.outcomes:
      return true
    default:
      return false
  }
}

/** The operations that name a path, up to the first malformed field. The request's handler reports that later. */
export function operationsOf(
  { bytes, start, end }: Frame,
  countMax: number = Infinity,
): Operation[] {
  const operations: Operation[] = []
  if (end - start < 8) return operations
  try {
    reader.reset(bytes, start + 8, end)
    let type = readInt32(bytes, start + 4)
    if (type === OpCode.linearizableRead) type = reader.readInt()
    if (type !== OpCode.multi && type !== OpCode.multiRead) read(type, operations)
    else
      while (operations.length < countMax) {
        const each = nextOperation(reader)
        if (each === undefined || !read(each, operations)) break
      }
  } catch (error) {
    if (!(error instanceof JuteError)) throw error
  }
  return operations
}

/** @returns false if the type has no path */
function read(type: number, operations: Operation[]): boolean {
  const { bytes } = reader
  if (WriteRequest.isMultiOp(type)) {
    write.read(type, reader)
    const valueBytes = isCreate(type) || type === OpCode.setData ? write.dataLength : 0
    operations.push({
      bytes,
      start: write.pathStart,
      end: write.pathEnd,
      valueBytes,
      setsWatch: false,
      depth: type === OpCode.removeRecursive ? Infinity : 0,
    })
    return true
  }
  if (ReadRequest.isKnown(type)) {
    const { pathStart, pathEnd, isWatched, isScan } = nodeRead.read(type, reader)
    const depth = type === OpCode.listRecursive ? Infinity : Number(isScan)
    operations.push({
      bytes,
      start: pathStart,
      end: pathEnd,
      valueBytes: 0,
      setsWatch: isWatched,
      depth,
    })
    return true
  }
  if (type === OpCode.readChanges) reader.readInt()
  else if (!typesWithPath.has(type)) return false
  const length = Math.max(0, reader.skipBuffer())
  const end = reader.position
  const setsWatch = type === OpCode.addWatch
  operations.push({ bytes, start: end - length, end, valueBytes: 0, setsWatch })
  return true
}

/** Other types whose record begins with a path. */
const typesWithPath: ReadonlySet<number> = new Set([
  OpCode.getACL,
  OpCode.setACL,
  OpCode.sync,
  OpCode.addWatch,
  OpCode.checkWatches,
  OpCode.removeWatches,
  OpCode.getAllChildrenNumber,
  OpCode.getNodeType,
  OpCode.getChildrenPage,
  OpCode.deleteSubtree,
  OpCode.getHistory,
])
