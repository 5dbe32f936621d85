/** Locates the operations of a multi or a multiRead, without decoding their data. */
import { isCreateMode, isSequential, JuteError, type JuteReader, OpCode } from '@quorate/protocol'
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

/** @throws JuteError if the request is malformed, or has an operation that its type does not allow */
export function multiOperations(
  reader: JuteReader,
  multiType: number,
  finder: UnitFinder,
): MultiOperation[] {
  const operations: MultiOperation[] = []
  for (;;) {
    const start = reader.position
    const type = reader.readInt()
    const isDone = reader.readBoolean()
    reader.readInt()
    if (isDone) return operations
    const length = reader.skipBuffer()
    if (length < 0) throw new JuteError('JUTE_NULL', 'the path of an operation is null')
    const pathEnd = reader.position
    const pathStart = pathEnd - length
    const unit = finder.unitOf(reader.bytes, pathStart, pathEnd)
    const isNamedByServer =
      multiType === OpCode.multi ? skipWrite(reader, type) : skipRead(reader, type)
    const { isTopNode } = finder
    const end = reader.position
    operations.push({
      type,
      unit: isNamedByServer && isTopNode ? undefined : unit,
      isTopNode,
      pathStart,
      pathEnd,
      start,
      end,
    })
  }
}

/** The index of the first operation that is in another unit than the first, or -1. */
export function firstCrossing(operations: readonly MultiOperation[]): number {
  return operations.findIndex(({ unit }) => unit !== operations[0]!.unit)
}

/** Steps over what follows the path. @returns whether the operation is a sequential create */
function skipWrite(reader: JuteReader, type: number): boolean {
  switch (type) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL:
      return skipCreate(reader, type)
    case OpCode.setData:
      reader.skipBuffer()
      reader.readInt()
      return false
    case OpCode.delete:
    case OpCode.check:
      reader.readInt()
      return false
    default:
      throw unknownType(type)
  }
}

function skipCreate(reader: JuteReader, type: number): boolean {
  reader.skipBuffer()
  for (let aclCount = reader.readCount(); aclCount > 0; aclCount--) {
    reader.readInt()
    reader.skipBuffer()
    reader.skipBuffer()
  }
  const flags = reader.readInt()
  if (type === OpCode.createTTL) reader.readLongBits()
  return isCreateMode(flags) && isSequential(flags)
}

function skipRead(reader: JuteReader, type: number): false {
  if (type !== OpCode.getData && type !== OpCode.getChildren) throw unknownType(type)
  reader.readBoolean()
  return false
}

function unknownType(type: number): JuteError {
  return new JuteError('JUTE_UNKNOWN_TYPE', `invalid operation type ${type} in a multi`)
}
