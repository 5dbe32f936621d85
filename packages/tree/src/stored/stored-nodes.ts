/** Reads all nodes of a store in the order and the encoding of a snapshot. */
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { KeyKind, kindRange } from './format/keys.ts'
import { decodeNode, type NodeRecord, persistedStatLength, readData } from './format/node-record.ts'
import { scanAll } from './ports/key-order.ts'
import type { KeyValueReader } from './ports/key-value-store.ts'
import { storeCorruption } from '../tree-error.ts'

export interface ScannedNode {
  readonly node: NodeRecord
  readonly data: Uint8Array
  /** The encoded record, which begins with the stat. */
  readonly value: Uint8Array
}

/** @throws TreeError TREE_STORE_CORRUPT if the store does not hold `nodeCount` complete nodes */
export function* allNodes(reader: KeyValueReader, nodeCount: number): Generator<ScannedNode, void> {
  let count = 0
  for (const { key, value } of scanAll(reader, kindRange(KeyKind.node))) {
    const node = decodeNode(key, value)
    count++
    yield { node, data: readData(reader, node), value }
  }
  if (count !== nodeCount) throw storeCorruption(`it holds ${count} nodes instead of ${nodeCount}`)
}

/** Appends: ustring path (empty for the root) · buffer data · long aclId · StatPersisted. */
export function writeSnapshotNode(writer: JuteWriter, { node, data, value }: ScannedNode): void {
  const { path } = node
  writer.writeSpan(path, 0, path.length === 1 ? 0 : path.length)
  if (node.dataLength < 0) writer.writeInt(-1)
  else writer.writeSpan(data, 0, data.length)
  writer.writeLong(node.aclId)
  writer.writeBytes(value, 0, persistedStatLength)
}
