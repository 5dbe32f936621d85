/**
 * The port through which a replica becomes one group of a partitioned ensemble. In group mode:
 *
 * 1. Clients reach the replica through lanes, which are connections from a gateway.
 * 2. A write carries its session's reconnect count and is refused if that is stale, so the leader ignores which server it came through.
 * 3. Only the root group tracks sessions. In a data group a session id merely owns ephemerals.
 */
import type { JournalHooks } from '../change-journal/journal-hooks.ts'
import type { GroupService } from './group-service.ts'
import type { GroupLeader, LeaderRules } from './leader-rules.ts'

export interface GroupMode extends JournalHooks {
  readonly isRoot: boolean
  /** Called each time this server becomes the leader. The returned rules may not propose during this call. */
  leadingStarted(leader: GroupLeader): LeaderRules
  /** The replica has begun to serve. `service` may be used after this call has returned, until {@link serviceEnded}. */
  serviceStarted(service: GroupService): void
  /**
   * The term has ended, and the replica is about to hold its connections. Commands in flight never complete, and barriers wait for the
   * next term. Until {@link serviceResumed}, the tree may hold uncommitted transactions, and the service must not be given new work.
   * @param contactMs when this server last heard from its leader or, as the leader, from a quorum, on the monotonic clock
   */
  serviceHeld(contactMs: number): void
  /** A new term has started, and each held connection has been resumed or released. */
  serviceResumed(): void
  /** Called before the service closes its connections. Commands and barriers in flight never complete. */
  serviceEnded(): void
  /** A transaction has been applied and answered. While the service is held, it may not be committed. */
  applied(): void
  /** Called before and after the replica's own work at the end of an event-loop iteration. */
  turnEnding(): void
  turnEnded(): void
}
