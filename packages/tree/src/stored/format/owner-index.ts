/**
 * The index of the nodes whose `ephemeralOwner` field is not zero: ephemerals, containers and TTL nodes.
 *
 *     "o" · long owner · node key    →    byte isEphemeral · path
 *
 * The kind of an entry is decided when it is read, so the index stays valid when `extendedTypesEnabled` changes.
 */
import { concatBytes, readInt32 } from '@quorate/protocol/jute/bytes'
import { containerOwnerHigh, type OwnerKind, ownerKind } from '../../store/node-owner.ts'
import { prefixRange } from '../ports/key-order.ts'
import type { KeyRange, KeyValue, WriteBatch } from '../ports/key-value-store.ts'
import { idKey, KeyKind, kindRange, nodeKey } from './keys.ts'
import type { NodeRecord } from './node-record.ts'

export type OwnedNode = Pick<NodeRecord, 'path' | 'ownerHigh' | 'ownerLow' | 'isEphemeral'>

export const ownedRange: KeyRange = kindRange(KeyKind.owned)
export const containerRange: KeyRange = ownerRange(containerOwnerHigh, 0)
/** The owners that look like a TTL. Use {@link kindOfOwned} on each entry. */
export const ttlRange: KeyRange = prefixRange(Uint8Array.of(KeyKind.owned, 0xff, 0, 0))

/** The nodes of one owner, such as the ephemerals of a session. */
export function ownerRange(ownerHigh: number, ownerLow: number): KeyRange {
  return prefixRange(idKey(KeyKind.owned, ownerHigh, ownerLow))
}

export function ownedKey(node: Omit<OwnedNode, 'isEphemeral'>): Uint8Array {
  return concatBytes([idKey(KeyKind.owned, node.ownerHigh, node.ownerLow), nodeKey(node.path)])
}

/** Adds the entry of a node that has an owner. Delete it by its {@link ownedKey}. */
export function putOwned(batch: WriteBatch, node: OwnedNode): void {
  batch.put(ownedKey(node), concatBytes([Uint8Array.of(node.isEphemeral ? 1 : 0), node.path]))
}

export function decodeOwned({ key, value }: KeyValue): OwnedNode {
  return {
    path: value.subarray(1),
    ownerHigh: readInt32(key, 1),
    ownerLow: readInt32(key, 5),
    isEphemeral: value[0] === 1,
  }
}

export function kindOfOwned(node: OwnedNode, extendedTypesEnabled: boolean): OwnerKind {
  const kind = ownerKind(node.ownerHigh, node.ownerLow, extendedTypesEnabled)
  return kind === 'ttl' && node.isEphemeral ? 'session' : kind
}
