/**
 * Reads the sliced end of a large session, which only 0.7.0 writes (ADR 70): a createSession with the timeout 0 or −1 (the mark), multis
 * that delete its ephemerals (the slices), and then its closeSession. The session table carries the mark into snapshots and stores.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { txnHeaderLength, txnType } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Tree } from '@quorate/tree/tree'

/** The timeouts of the marks of an expiry, and of a close that the client has requested. */
export const endingTimeoutMs = 0
export const closingTimeoutMs: number = -1
/** The cxid of a slice, and of a requested close that a later leader finishes. No client or fence uses it. */
export const sliceCxid = -599

/** Compatibility: Apache ZooKeeper grants the timeout 0 if its bounds allow that. Quorate grants 1 ms, because 0 is the mark. */
export function liveTimeoutMs(timeoutMs: number): number {
  return timeoutMs <= endingTimeoutMs ? 1 : timeoutMs
}

export function isEndingMark(txn: Uint8Array): boolean {
  return txnType(txn) === OpCode.createSession && readInt32(txn, txnHeaderLength) <= endingTimeoutMs
}

export function isSlice(txn: Uint8Array): boolean {
  return txnType(txn) === OpCode.multi && readInt32(txn, 8) === sliceCxid
}

/** Whether the session's mark has been applied, and its closeSession has not. */
export function isEnding(tree: Tree, id: SessionId): boolean {
  return (tree.timeoutMsBySession.get(id) ?? Infinity) <= endingTimeoutMs
}
