/**
 * A transaction names its request only by a session and a cxid. Stock clients number their requests from 1, also when they resume another
 * process's session. These ranges keep the requests of two such processes apart where the log does not (ADR 97):
 *
 *     from 1             stock clients
 *     from 0x1000_0000   Quorate's client in a session of its own
 *     from 0x1800_0000   Quorate's client in a session that it has taken over
 *     from 0x2000_0000   marked xids
 *     from 0x5000_0000   traced calls; see `trace-keys.ts`
 */
import { tracedXidMin } from './trace-keys.ts'

export const ownSessionXidMin = 0x1000_0000
export const takenSessionXidMin = 0x1800_0000
/** A client that takes a session over begins at a random one of this many xids. */
export const takenSessionXidStartCount = 0x0400_0000

const markedMin = 0x2000_0000
/** Below the 8 bits of a server ID. A process that has just resumed a session has not counted further. */
const markedXidBits = 21

/** Whether Quorate's client chose the xid so that no other process in the session uses it. */
export function isExclusiveXid(xid: number): boolean {
  return (xid >= ownSessionXidMin && xid < markedMin) || xid >= tracedXidMin
}

/** The cxid of a request, unlike the one that any other server logs for the same xid. */
export function markedXid(serverId: number, xid: number): number {
  if (xid >>> markedXidBits !== 0) return xid
  return markedMin | ((serverId & 0xff) << markedXidBits) | xid
}

/** The same number for an xid and for its {@link markedXid}. */
export function withoutMark(xid: number): number {
  return xid >= markedMin && xid < 2 * markedMin ? xid & ((1 << markedXidBits) - 1) : xid
}
