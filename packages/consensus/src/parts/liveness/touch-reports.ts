/**
 * How a learner finds out that its leader has heard of its sessions' activity: it sends an unrequested ping with that activity, and then
 * revalidates a session that cannot exist. Every leader and observer master, Apache ZooKeeper's too, handles the two in order.
 */
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'

export const receiptSession: SessionId = 0n as SessionId

/** The zxid field of a learner's ping that is not an answer. */
export const unrequestedPing: Zxid = -1
