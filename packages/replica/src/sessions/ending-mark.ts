/**
 * The sessions that release 0.7.0 had begun to end in steps when it stopped (ADR 70). It logged a createSession with the timeout 0 or −1
 * (the mark), then multis that deleted the session's ephemerals, and then its closeSession. The session table carries the mark into
 * snapshots and stores, so the first leader that opens such data finds these sessions and closes them.
 */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Tree } from '@quorate/tree/tree'

/** The timeouts of the marks of an expiry, and of a close that the client has requested. */
export const endingTimeoutMs = 0
export const closingTimeoutMs: number = -1
/** The cxid of a requested close that a later leader finishes. No client or fence uses it. */
export const finishedCloseCxid = -599

/** Compatibility: Apache ZooKeeper grants the timeout 0 if its bounds allow that. Quorate grants 1 ms, because 0 is the mark. */
export function liveTimeoutMs(timeoutMs: number): number {
  return timeoutMs <= endingTimeoutMs ? 1 : timeoutMs
}

/** Whether the session's mark has been applied, and its closeSession has not. */
export function isEnding(tree: Tree, id: SessionId): boolean {
  return (tree.timeoutMsBySession.get(id) ?? Infinity) <= endingTimeoutMs
}
