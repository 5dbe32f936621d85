/** Locates the operations of a multi or a multiRead, without decoding their data. */
import { JuteError, type JuteReader, OpCode } from '@quorate/protocol'
import { ReadRequest } from '@quorate/replica/internal'
import { isCreate, WriteRequest } from '@quorate/tree'
import { nextOperation } from '@quorate/tree/internal'
import type { UnitFinder } from '../../model/unit-finder.ts'

export interface MultiOperation {
  readonly type: number
  /** Undefined outside the units, and for a sequential create that makes a new top node. */
  readonly unit: string | undefined
  readonly isTopNode: boolean
  readonly pathStart: number
  readonly pathEnd: number
  /** Where it lies in the reader's bytes, with its header. */
  readonly start: number
  readonly end: number
}

const read = new ReadRequest()
const write = new WriteRequest()

/** @throws JuteError if the request is malformed, or has an operation that its type does not allow */
export function multiOperations(
  reader: JuteReader,
  multiType: number,
  finder: UnitFinder,
): MultiOperation[] {
  const operations: MultiOperation[] = []
  const isWrite = multiType === OpCode.multi
  for (;;) {
    const start = reader.position
    const type = nextOperation(reader)
    if (type === undefined) return operations
    const { pathStart, pathEnd } = isWrite ? readWrite(type, reader) : read.read(type, reader)
    const unit = finder.unitOf(reader.bytes, pathStart, pathEnd)
    const isNamedByServer = isWrite && isCreate(type) && write.isSequential
    const { isTopNode } = finder
    operations.push({
      type,
      unit: isNamedByServer && isTopNode ? undefined : unit,
      isTopNode,
      pathStart,
      pathEnd,
      start,
      end: reader.position,
    })
  }
}

/** The index of the first operation that is in another unit than the first, or -1. */
export function firstCrossing(operations: readonly MultiOperation[]): number {
  return operations.findIndex(({ unit }) => unit !== operations[0]!.unit)
}

/** Whether the operation may delete the node at its path. */
export function isDelete(type: number): boolean {
  return type === OpCode.delete || type === OpCode.tryRemove || type === OpCode.removeRecursive
}

function readWrite(type: number, reader: JuteReader): WriteRequest {
  if (!WriteRequest.isMultiOp(type))
    throw new JuteError('JUTE_UNKNOWN_TYPE', `invalid operation type ${type} in a multi`)
  write.read(type, reader)
  if (write.isPathNull) throw new JuteError('JUTE_NULL', 'the path of an operation is null')
  return write
}
