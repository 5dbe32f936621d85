/** The refusals and failures of a leadership transfer or a drain. */
import { CodedError } from '@quorate/protocol/internal'

export type MaintenanceErrorCode =
  /** This server has no leader now. */
  | 'NO_LEADER'
  /** The server is standalone, or the leader runs Apache ZooKeeper or an earlier release of Quorate. */
  | 'TRANSFER_UNSUPPORTED'
  /** The target is not a voter that is caught up, or no voter can take over. Nothing has changed. */
  | 'TRANSFER_REFUSED'
  /** The transfer began, but its target did not become the leader in time. */
  | 'TRANSFER_FAILED'
  /** Stopping this server would lose a quorum, or the server cannot determine whether it would. Nothing has changed. */
  | 'DRAIN_UNSAFE'
  /** The server is draining because it is stopping, so the drain cannot be undone. */
  | 'SERVER_STOPPING'

export class MaintenanceError extends CodedError<MaintenanceErrorCode> {
  override readonly name = 'MaintenanceError'
}
