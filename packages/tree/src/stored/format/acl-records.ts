/**
 * The ACLs that stored nodes refer to. The open ACL of id −1 has no record.
 *
 *     "A" · long id    →    long nodeCount · boolean isLost · the list, as a snapshot encodes it
 */
import { type Acl, aclList } from '@quorate/protocol/client/acl'
import { readInt32, readLong } from '@quorate/protocol/jute/bytes'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { AclTable } from '../../acl/acl-table.ts'
import { scanAll } from '../ports/key-order.ts'
import type { KeyValueReader, WriteBatch } from '../ports/key-value-store.ts'
import { idKey, KeyKind, kindRange } from './keys.ts'
import { storeCorruption } from '../../tree-error.ts'

const headLength = 9

export interface AclRecord {
  readonly id: number
  readonly nodeCount: number
  /** See {@link AclTable.loadLost}. */
  readonly isLost: boolean
  readonly vector: Uint8Array
}

/** @param nodeCount 0 deletes the record */
export function putAcl(batch: WriteBatch, acls: AclTable, id: number, nodeCount: number): void {
  const key = idKey(KeyKind.acl, 0, id)
  if (nodeCount === 0) return batch.delete(key)
  const writer = new JuteWriter(64)
  writer.writeLong(nodeCount)
  writer.writeBoolean(acls.isLost(id))
  acls.writeVector(writer, id)
  batch.put(key, writer.written())
}

export function* readAcls(reader: KeyValueReader): Generator<AclRecord, void> {
  for (const { key, value } of scanAll(reader, kindRange(KeyKind.acl))) {
    if (value.length < headLength + 4) throw storeCorruption('an ACL record is incomplete')
    yield {
      id: readInt32(key, 5),
      nodeCount: readLong(value, 0),
      isLost: value[8] === 1,
      vector: value.subarray(headLength),
    }
  }
}

export function decodeAcl({ vector }: AclRecord): readonly Acl[] {
  return (
    aclList.decode(new JuteReader(vector, 0, vector.length, { lengthMax: vector.length })) ?? []
  )
}
