/** The events that a client emits. */
import type { SessionRenewal } from './session/renewal.ts'
import type { StateChange } from './session/session-state.ts'
import type { Change } from './watches/change.ts'
import type { ZooKeeperError } from './zookeeper-error.ts'

/** The events of `ZooKeeper.on` and their payloads. */
export interface ZooKeeperEvents {
  /** A watch that was set through this client or view fired. */
  readonly change: Change
  /** The state of the session changed. */
  readonly state: StateChange
  /** A new session has replaced an expired one, and `onExpired` has finished. */
  readonly renewed: SessionRenewal
  /**
   * The client reached no server in its first 2 seconds. The event is emitted once, with the last failure, and the client keeps trying. On
   * Node.js it becomes a process warning if it has no listener.
   */
  readonly unreachable: ZooKeeperError
}
