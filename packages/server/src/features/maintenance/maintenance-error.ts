/** The refusals and failures of a leadership transfer or a drain. */
import { CodedError } from '@quorate/protocol/platform/coded-error'

export type MaintenanceErrorCode =
  /** This server has no leader now. */
  | 'NO_LEADER'
  /** The server is standalone, or the leader runs Apache ZooKeeper or an earlier release of Quorate. */
  | 'TRANSFER_UNSUPPORTED'
  /** The requested leader is not an up-to-date voter, or no voter can take over. Nothing has changed. */
  | 'TRANSFER_REFUSED'
  /** The leadership transfer began, but its target did not become the leader in time. */
  | 'TRANSFER_FAILED'
  /** Stopping this server would or might leave too few voters for a quorum. Nothing has changed. */
  | 'DRAIN_UNSAFE'
  /** The server is draining because it is stopping, so the drain cannot be undone. */
  | 'SERVER_STOPPING'

export class MaintenanceError extends CodedError<MaintenanceErrorCode> {
  override readonly name = 'MaintenanceError'
}
