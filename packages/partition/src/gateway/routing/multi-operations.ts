/** Locates the operations of a multi or a multiRead, without decoding their data. */
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { RequestView } from '@quorate/replica/front/request-view'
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

const view = new RequestView()

/** @throws JuteError if the request is malformed, or has an operation that its type does not allow */
export function multiOperations(
  reader: JuteReader,
  multiType: number,
  finder: UnitFinder,
): MultiOperation[] {
  const operations: MultiOperation[] = []
  view.openAt(multiType, reader)
  for (let start = view.position; view.next(); start = view.position) {
    if (view.isPathNull) throw new JuteError('JUTE_NULL', 'the path of an operation is null')
    const { type, start: pathStart, end: pathEnd, position: end } = view
    const found = finder.unitOf(view.bytes, pathStart, pathEnd)
    const { isTopNode } = finder
    const unit = view.isSequential && isTopNode ? undefined : found
    operations.push({ type, unit, isTopNode, pathStart, pathEnd, start, end })
  }
  if (view.malformation !== undefined) throw view.malformation
  return operations
}

/** The index of the first operation that is in another unit than the first, or -1. */
export function firstCrossing(operations: readonly MultiOperation[]): number {
  return operations.findIndex(({ unit }) => unit !== operations[0]!.unit)
}

/** Whether the operation may delete the node at its path. */
export function isDelete(type: number): boolean {
  return type === OpCode.delete || type === OpCode.tryRemove || type === OpCode.removeRecursive
}
