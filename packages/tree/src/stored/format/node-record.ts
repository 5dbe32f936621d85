/**
 * A node as it is stored. Short data is part of the record, so most nodes take one read. Longer data has its own key, so that creating
 * a child does not rewrite it.
 *
 *     long czxid mzxid ctime mtime · int version cversion aversion · long owner · long pzxid      (Apache ZooKeeper's StatPersisted)
 *     int aclId childCount descendantCount · long subtreeBytes · int contentCrc dataLength · byte flags
 *     the data, if it is short · the path, if the key is abbreviated
 */
import { readInt32, readLong, writeInt32, writeLong } from '@quorate/protocol/jute/bytes'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { DigestedStat } from '../../store/node-digest.ts'
import type { KeyValueReader, WriteBatch } from '../ports/key-value-store.ts'
import { dataKey, isAbbreviated, nodeKey, pathInKey } from './keys.ts'
import { storeCorruption } from '../../tree-error.ts'

export const inlineDataMax = 512
export const persistedStatLength = 60

const headLength = 89
const ephemeralFlag = 1

export interface NodeRecord extends DigestedStat {
  /** "/" for the root. */
  readonly path: Uint8Array
  readonly aclId: number
  readonly childCount: number
  readonly descendantCount: number
  /** The data bytes of this node and all its descendants. */
  readonly subtreeBytes: number
  /** CRC-32 of path and data, from which `NodeDigester.digest` continues. */
  readonly contentCrc: number
  /** The owner is known to be a session, even if its id looks like a TTL. */
  readonly isEphemeral: boolean
  /** −1 for null data. */
  readonly dataLength: number
  /**
   * Empty for null data. Data longer than {@link inlineDataMax} is undefined after decoding (see {@link readData}), and may be undefined
   * for {@link putNode} if it has not changed.
   */
  readonly data: Uint8Array | undefined
}

export type MutableNodeRecord = { -readonly [Field in keyof NodeRecord]: NodeRecord[Field] }

const noBytes = new Uint8Array(0)

/** A record with null data, and all numbers 0. */
export function blankRecord(): MutableNodeRecord {
  return {
    path: noBytes,
    czxid: 0,
    mzxid: 0,
    ctime: 0,
    mtime: 0,
    version: 0,
    cversion: 0,
    aversion: 0,
    ownerHigh: 0,
    ownerLow: 0,
    pzxid: 0,
    aclId: 0,
    childCount: 0,
    descendantCount: 0,
    subtreeBytes: 0,
    contentCrc: 0,
    isEphemeral: false,
    dataLength: -1,
    data: noBytes,
  }
}

/**
 * Adds a new or changed node to a batch. The arrays of `node` are copied. The owner index is separate: see `putOwned`.
 * @param hadLongData whether the store may hold data longer than {@link inlineDataMax} for this path
 */
export function putNode(batch: WriteBatch, node: NodeRecord, hadLongData: boolean): void {
  const key = nodeKey(node.path)
  encodeNode(node, batch.reserve(key, encodedLengthOf(node)))
  if (node.dataLength <= inlineDataMax) {
    if (hadLongData) batch.delete(dataKey(key))
  } else if (node.data !== undefined) batch.put(dataKey(key), node.data)
}

export function deleteNode(batch: WriteBatch, path: Uint8Array, hadLongData: boolean): void {
  const key = nodeKey(path)
  batch.delete(key)
  if (hadLongData) batch.delete(dataKey(key))
}

/** The record at a path, without long data. */
export function readNode(reader: KeyValueReader, path: Uint8Array): NodeRecord | undefined {
  const key = nodeKey(path)
  const value = reader.get(key)
  return value === undefined ? undefined : decodeNode(key, value)
}

/** A node's data, from its record or else from the store. */
export function readData(reader: KeyValueReader, node: NodeRecord): Uint8Array {
  return node.data ?? checkedData(node, reader.get(dataKey(nodeKey(node.path))))
}

/**
 * @param value what the store holds under the node's data key
 * @throws TreeError TREE_STORE_CORRUPT if that is not as long as the record says
 */
export function checkedData(
  node: Pick<NodeRecord, 'path' | 'dataLength'>,
  value: Uint8Array | undefined,
): Uint8Array {
  if (value?.length === node.dataLength) return value
  const path = JSON.stringify(utf8Decode(node.path, 0, node.path.length))
  throw storeCorruption(`the data of ${path} is missing or has the wrong length`)
}

function encodedLengthOf({ dataLength, path }: NodeRecord): number {
  return headLength + inlineLengthOf(dataLength) + (isAbbreviated(path) ? path.length : 0)
}

/** @returns `value`, which must have the record's length */
export function encodeNode(
  node: NodeRecord,
  value: Uint8Array = new Uint8Array(encodedLengthOf(node)),
): Uint8Array {
  const inlineLength = inlineLengthOf(node.dataLength)
  writeLong(value, 0, node.czxid)
  writeLong(value, 8, node.mzxid)
  writeLong(value, 16, node.ctime)
  writeLong(value, 24, node.mtime)
  writeInt32(value, 32, node.version)
  writeInt32(value, 36, node.cversion)
  writeInt32(value, 40, node.aversion)
  writeInt32(value, 44, node.ownerHigh)
  writeInt32(value, 48, node.ownerLow)
  writeLong(value, 52, node.pzxid)
  writeInt32(value, 60, node.aclId)
  writeInt32(value, 64, node.childCount)
  writeInt32(value, 68, node.descendantCount)
  writeLong(value, 72, node.subtreeBytes)
  writeInt32(value, 80, node.contentCrc)
  writeInt32(value, 84, node.dataLength)
  value[88] = node.isEphemeral ? ephemeralFlag : 0
  if (inlineLength > 0) value.set(node.data!, headLength)
  if (isAbbreviated(node.path)) value.set(node.path, headLength + inlineLength)
  return value
}

/**
 * The path and the data of the result are views of `key` and `value`.
 * @throws TreeError TREE_STORE_CORRUPT
 */
export function decodeNode(key: Uint8Array, value: Uint8Array): NodeRecord {
  const path = pathOfNode(key, value)
  const dataLength = readInt32(value, 84)
  const node = blankRecord()
  readPersistedStat(value, 0, node)
  node.path = path
  node.aclId = readInt32(value, 60)
  node.childCount = readInt32(value, 64)
  node.descendantCount = readInt32(value, 68)
  node.subtreeBytes = readLong(value, 72)
  node.contentCrc = readInt32(value, 80)
  node.isEphemeral = (value[88]! & ephemeralFlag) !== 0
  node.dataLength = dataLength
  node.data =
    dataLength > inlineDataMax
      ? undefined
      : value.subarray(headLength, headLength + inlineLengthOf(dataLength))
  return node
}

/** Reads the {@link persistedStatLength} bytes with which a record begins, and a node of a snapshot ends. */
export function readPersistedStat(bytes: Uint8Array, at: number, node: MutableNodeRecord): void {
  node.czxid = readLong(bytes, at)
  node.mzxid = readLong(bytes, at + 8)
  node.ctime = readLong(bytes, at + 16)
  node.mtime = readLong(bytes, at + 24)
  node.version = readInt32(bytes, at + 32)
  node.cversion = readInt32(bytes, at + 36)
  node.aversion = readInt32(bytes, at + 40)
  node.ownerHigh = readInt32(bytes, at + 44)
  node.ownerLow = readInt32(bytes, at + 48)
  node.pzxid = readLong(bytes, at + 52)
}

/** Only the path of an entry, as a child list needs it. */
export function pathOfNode(key: Uint8Array, value: Uint8Array): Uint8Array {
  const dataLength = readInt32(value, 84)
  const pathAt = headLength + inlineLengthOf(dataLength)
  if (value.length < pathAt || dataLength < -1)
    throw storeCorruption(`a node record of ${value.length} bytes is incomplete`)
  return value.length > pathAt ? value.subarray(pathAt) : pathInKey(key)
}

function inlineLengthOf(dataLength: number): number {
  return dataLength > inlineDataMax ? 0 : Math.max(0, dataLength)
}
