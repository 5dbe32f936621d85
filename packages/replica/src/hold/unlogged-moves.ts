/**
 * Decides whether held connections must be closed because a session may have left this server without a record in the log (ADR 97):
 *
 * 1. This server has not seen a client leave, and has its write W in flight or unread.
 * 2. The client resumes its session on an Apache ZooKeeper server, syncs, and concludes that W failed. An Apache leader logs nothing of it.
 * 3. The next leader does not know which server has the session. It would accept W if this server resumed the connection.
 */
import type { ApachePresence } from '@quorate/consensus/engine/engine'

export interface TermSuccession {
  readonly previousEpoch: number
  readonly epoch: number
  readonly apacheMembers: ApachePresence
}

export function mayHaveUnloggedMoves({
  previousEpoch,
  epoch,
  apacheMembers,
}: TermSuccession): boolean {
  // A voter that this server has never heard from may have led an epoch in between.
  return apacheMembers === 'some' || (apacheMembers === 'unknown' && epoch > previousEpoch + 1)
}
