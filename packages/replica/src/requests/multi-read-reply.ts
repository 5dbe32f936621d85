/**
 * Answers a multiRead. Each operation has its own result, so an error does not stop the next one. No watches are set.
 *
 * The reply is measured before it is built, so one that is too long takes no memory, and any other takes one buffer.
 */
import {
  ErrorCode,
  JuteError,
  type JuteReader,
  type JuteWriter,
  OpCode,
  statLength,
  writeMultiHeader,
} from '@quorate/protocol'
import type { Tree } from '@quorate/tree'

export interface MultiReadAccess {
  readonly tree: Tree
  readonly juteMaxBuffer: number
  /** Whether clients have left much output unread. */
  readonly isCongested: boolean
  /** The error with which the client's read of this node fails, or Ok. */
  readonly errorOf: (node: number) => number
}

interface Read {
  readonly type: number
  readonly node: number
  readonly err: number
}

const headerBytes = 9
/**
 * Compatibility: a multiRead fails with SystemError if the results before its last operation exceed 16 MiB, or `jute.maxbuffer` if that
 * is more. Apache ZooKeeper has no limit, so one request can exhaust its memory.
 */
const resultBytesMax = 16 * 1_048_576
/** With this limit, a client that does not read ties up about as much memory with a multiRead as with ordinary reads. */
const congestedResultBytesMax = 4 * 1_048_576

/** @returns the error code of the whole request */
export function writeMultiRead(
  access: MultiReadAccess,
  reader: JuteReader,
  out: JuteWriter,
): number {
  const bytesMax = Math.max(
    access.isCongested ? congestedResultBytesMax : resultBytesMax,
    access.juteMaxBuffer,
  )
  const listBytesByNode = new Map<number, number>()
  const reads: Read[] = []
  let bytes = 0
  for (let read; (read = nextRead(access, reader)) !== undefined; reads.push(read)) {
    if (bytes > bytesMax) return ErrorCode.SystemError
    bytes += headerBytes + resultBytesMin(access.tree, read, listBytesByNode)
  }
  const start = out.reserve(bytes + headerBytes)
  out.position = start
  for (const read of reads) {
    // The size of a child list that was not cached is known only once it is written.
    if (out.position - start > bytesMax) return ErrorCode.SystemError
    writeResult(access.tree, read, out)
  }
  writeMultiHeader(out, -1, true, -1)
  return ErrorCode.Ok
}

function nextRead({ tree, errorOf }: MultiReadAccess, reader: JuteReader): Read | undefined {
  const type = reader.readInt()
  const isDone = reader.readBoolean()
  reader.readInt()
  if (isDone) return undefined
  if (type !== OpCode.getData && type !== OpCode.getChildren) {
    throw new JuteError(
      'JUTE_UNKNOWN_TYPE',
      `invalid operation type ${type} in a multiRead; expected getData or getChildren`,
    )
  }
  const start = requiredPath(reader)
  const node = tree.znodes.find(reader.bytes, start, reader.position)
  reader.readBoolean()
  return { type, node, err: errorOf(node) }
}

function resultBytesMin(
  { znodes }: Tree,
  { type, node, err }: Read,
  listBytesByNode: Map<number, number>,
): number {
  if (err !== ErrorCode.Ok) return 4
  if (type === OpCode.getData) return 4 + Math.max(0, znodes.dataLength(node)) + statLength
  const bytes = listBytesByNode.get(node) ?? znodes.childListBytesMin(node)
  listBytesByNode.set(node, bytes)
  return bytes
}

function writeResult(tree: Tree, { type, node, err }: Read, out: JuteWriter): void {
  writeMultiHeader(out, err === ErrorCode.Ok ? type : OpCode.error, false, err)
  if (err !== ErrorCode.Ok) out.writeInt(err)
  else if (type === OpCode.getChildren) tree.znodes.writeChildren(node, out)
  else {
    tree.znodes.writeData(node, out)
    const at = out.reserve(statLength)
    tree.writeStat(node, out.bytes, at)
  }
}

/** Skips the path and returns its start offset. The path ends at the reader's new position. */
export function requiredPath(reader: JuteReader): number {
  const length = reader.skipBuffer()
  if (length < 0) throw new JuteError('JUTE_NULL', 'the path of a request is null')
  return reader.position - length
}
