/**
 * The record that describes a stored tree. Every batch of a tree contains it, and a store without it is incomplete.
 *
 *     int magic "QSto" · int format version · long zxid · long exactZxid (−1: unknown) · long digest
 *     long nodeCount contentBytes containerCount ttlCount · boolean extendedTypesEnabled
 *     long floor clockMs stampMs · boolean isExact                       (the outcome table)
 */
import { readInt32, readLong, writeInt32, writeLong } from '@quorate/protocol/jute/bytes'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { OutcomeHead } from '../../outcomes/outcome-walk.ts'
import type { DigestHalves } from '../../snapshot/snapshot-image.ts'
import { storeCorruption, TreeError } from '../../tree-error.ts'
import type { KeyValueReader, WriteBatch } from '../ports/key-value-store.ts'
import { KeyKind } from './keys.ts'

export const storedFormatVersion = 1

const magic = 0x5153_746f
const recordLength = 90

export const treeRecordKey: Uint8Array = Uint8Array.of(KeyKind.tree)

export interface TreeRecord {
  /** The last transaction that the tree contains. */
  readonly zxid: Zxid
  /** Before this zxid the tree may contain effects of later transactions. Infinity if unknown. */
  readonly exactZxid: Zxid
  readonly digest: DigestHalves
  /** Includes the root. */
  readonly nodeCount: number
  /** The size of all paths and data. */
  readonly contentBytes: number
  readonly containerCount: number
  readonly ttlCount: number
  /** The setting under which ephemerals and TTL nodes were counted. */
  readonly extendedTypesEnabled: boolean
  readonly outcomes: OutcomeHead
}

export function putTreeRecord(batch: WriteBatch, record: TreeRecord): void {
  const value = new Uint8Array(recordLength)
  writeInt32(value, 0, magic)
  writeInt32(value, 4, storedFormatVersion)
  writeLong(value, 8, record.zxid)
  writeLong(value, 16, record.exactZxid === Infinity ? -1 : record.exactZxid)
  writeInt32(value, 24, record.digest.high)
  writeInt32(value, 28, record.digest.low)
  writeLong(value, 32, record.nodeCount)
  writeLong(value, 40, record.contentBytes)
  writeLong(value, 48, record.containerCount)
  writeLong(value, 56, record.ttlCount)
  value[64] = record.extendedTypesEnabled ? 1 : 0
  writeLong(value, 65, record.outcomes.floor)
  writeLong(value, 73, record.outcomes.clockMs)
  writeLong(value, 81, record.outcomes.stampMs)
  value[89] = record.outcomes.isExact ? 1 : 0
  batch.put(treeRecordKey, value)
}

/** @throws TreeError TREE_STORE_VERSION if a newer release wrote the store; TREE_STORE_CORRUPT if the record is missing or invalid */
export function readTreeRecord(reader: KeyValueReader): TreeRecord {
  const value = reader.get(treeRecordKey)
  if (value === undefined || value.length < 8 || readInt32(value, 0) !== magic)
    throw storeCorruption('its tree record is missing')
  const version = readInt32(value, 4)
  if (version > storedFormatVersion) {
    throw new TreeError(
      'TREE_STORE_VERSION',
      `The stored tree has format version ${version}, but this release reads only version ${storedFormatVersion}. ` +
        'Run the newer release of Quorate that wrote it, or use that release to run "quorate convert --storage memory".',
    )
  }
  if (version < 1 || value.length !== recordLength)
    throw storeCorruption('its tree record is invalid')
  const exactZxid = readLong(value, 16)
  return {
    zxid: readLong(value, 8),
    exactZxid: exactZxid === -1 ? Infinity : exactZxid,
    digest: { high: readInt32(value, 24), low: readInt32(value, 28) },
    nodeCount: readLong(value, 32),
    contentBytes: readLong(value, 40),
    containerCount: readLong(value, 48),
    ttlCount: readLong(value, 56),
    extendedTypesEnabled: value[64] === 1,
    outcomes: {
      floor: readLong(value, 65),
      clockMs: readLong(value, 73),
      stampMs: readLong(value, 81),
      isExact: value[89] === 1,
    },
  }
}
