import type { Zxid } from '@quorate/protocol/txn/zxid'

/** A create, setData or reconfig, as spans of its transaction. Each span follows its length, and the data follows the path. */
export interface WrittenData {
  readonly type: number
  readonly bytes: Uint8Array
  readonly pathStart: number
  readonly pathEnd: number
  /** −1 for null data. */
  readonly dataEnd: number
}

/**
 * Receives each change of a node, in an order that is the same on all servers. The counters of parents, the usage of quotas, and
 * imports and purges of subtrees are not reported.
 */
export interface ChangeRecorder {
  created(node: number, op: WrittenData): void
  dataWillChange(node: number, op: WrittenData): void
  dataChanged(node: number, op: WrittenData): void
  aclChanged(node: number, aclIdBefore: number): void
  willDelete(node: number, bytes: Uint8Array, start: number, end: number, zxid: Zxid): void
}
