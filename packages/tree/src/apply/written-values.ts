/** The values that a transaction leaves in the tree, for a search of the log that has no tree. */
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { PageReader, partitionTxn } from '@quorate/protocol/txn/partition-txn'
import { txnHeader } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { blankRecord, readPersistedStat } from '../stored/format/node-record.ts'
import { TxnOp } from './txn-op.ts'

export interface WrittenValue {
  /** A view of the path and the value, each with its length. */
  readonly span: Uint8Array
  readonly version: number
  readonly mzxid: Zxid
  readonly mtime: number
}

const limits = { lengthMax: 0x7fff_ffff }
const writeTypes = new Set<number>([
  OpCode.create,
  OpCode.create2,
  OpCode.createContainer,
  OpCode.createTTL,
  OpCode.setData,
])
const op = new TxnOp()
const stat = blankRecord()

/** For a node of a snapshot, or of a unit that is being moved. */
export function storedValueAt(bytes: Uint8Array, pathStart: number, statAt: number): WrittenValue {
  readPersistedStat(bytes, statAt, stat)
  return {
    span: spanAt(bytes, pathStart),
    version: stat.version,
    mzxid: stat.mzxid,
    mtime: stat.mtime,
  }
}

/**
 * @param group its offset is updated. While that is unknown, only the nodes of arriving units are returned.
 * @throws JuteError when the bytes are not a transaction
 */
export function* writtenValuesOf(
  txn: Uint8Array,
  group: { zxidOffset: number | undefined },
  isWanted: (bytes: Uint8Array, pathStart: number, pathEnd: number) => boolean,
): Generator<WrittenValue> {
  const reader = new JuteReader(txn, 0, txn.length, limits)
  const { type, zxid, time: mtime } = txnHeader.decode(reader)
  if (type === OpCode.partition) {
    const { zxidOffset, page } = partitionTxn.decode(reader)
    group.zxidOffset = zxidOffset
    for (const entry = page && new PageReader(page); entry?.next();)
      if (entry.exists && isWanted(page!, entry.pathStart, entry.pathEnd))
        yield storedValueAt(page!, entry.pathStart, entry.statAt)
  }
  if (group.zxidOffset === undefined) return
  const lastByPath = new Map<string, WrittenValue>()
  const isMulti = type === OpCode.multi
  for (let left = isMulti ? reader.readCount() : 1; left > 0; left--) {
    const opType = isMulti ? reader.readInt() : type
    if (opType === OpCode.error) return
    const start = reader.position + 4
    if (isMulti) reader.skipBuffer()
    if (!writeTypes.has(opType)) continue
    op.read(opType, isMulti ? new JuteReader(txn, start, reader.position, limits) : reader)
    if (!isWanted(txn, op.pathStart, op.pathEnd)) continue
    const version = opType === OpCode.setData ? op.version : 0
    lastByPath.set(utf8Decode(txn, op.pathStart, op.pathEnd), {
      span: spanAt(txn, op.pathStart),
      version,
      mzxid: zxid + group.zxidOffset,
      mtime,
    })
  }
  yield* lastByPath.values()
}

function spanAt(bytes: Uint8Array, pathStart: number): Uint8Array {
  const pathEnd = pathStart + readInt32(bytes, pathStart - 4)
  return bytes.subarray(pathStart - 4, pathEnd + 4 + Math.max(readInt32(bytes, pathEnd), 0))
}
