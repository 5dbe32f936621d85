/** The paths that a transaction names, so that a stored tree can load them before it is applied. */
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { partitionTxn } from '@quorate/protocol/txn/partition-txn'
import { txnHeaderLength } from '@quorate/protocol/txn/txn-records'
import { TxnOp } from './txn-op.ts'

const limits = { lengthMax: 0x7fff_ffff }

/**
 * Returns views of `bytes`.
 * @throws JuteError when the bytes are not a transaction
 */
export function txnPaths(bytes: Uint8Array, start: number, end: number): Uint8Array[] {
  const reader = new JuteReader(bytes, start + txnHeaderLength - 4, end, limits)
  const paths: Uint8Array[] = []
  const type = reader.readInt()
  if (type === OpCode.partition) return unitPaths(reader)
  // The most frequent transaction starts with its only path.
  if (type === OpCode.setData) return [reader.readBuffer() ?? bytes.subarray(0, 0)]
  if (type !== OpCode.multi) {
    addPaths(paths, type, reader)
    return paths
  }
  for (let left = reader.readCount(); left > 0; left--) {
    const opType = reader.readInt()
    const length = Math.max(0, reader.skipBuffer())
    const body = new JuteReader(bytes, reader.position - length, reader.position, limits)
    if (opType !== OpCode.check) addPaths(paths, opType, body)
  }
  return paths
}

/** The root of the subtree that a partition transaction imports or purges. Nodes below it are mostly new, so they need no store read. */
function unitPaths(reader: JuteReader): Uint8Array[] {
  const { unit } = partitionTxn.decode(reader)
  return unit === '' ? [] : [utf8Encode(unit)]
}

function addPaths(paths: Uint8Array[], type: number, reader: JuteReader): void {
  const op = new TxnOp()
  op.read(type, reader)
  if (op.pathEnd > op.pathStart) paths.push(op.bytes.subarray(op.pathStart, op.pathEnd))
  if (op.pathsAt < 0) return
  reader.reset(op.bytes, op.pathsAt, reader.end)
  for (let left = reader.readCount(); left > 0; left--) {
    const length = reader.skipBuffer()
    paths.push(op.bytes.subarray(reader.position - length, reader.position))
  }
}
