/** The errors of the registry and of the agent. */
import { CodedError } from '@quorate/protocol/platform/coded-error'

export type ClusterErrorCode =
  /** The znode that lists the members is damaged or has an unknown format. */
  | 'REGISTRY_UNREADABLE'
  /** The znode that lists the members has not been created yet. */
  | 'REGISTRY_MISSING'
  /** A member's UUID or zone name is malformed. */
  | 'MEMBER_INVALID'
  /** The server belongs to another ensemble. */
  | 'CLUSTER_MISMATCH'
  /** The member has been removed, or is being removed. */
  | 'MEMBER_RETIRED'
  /** Every server ID is in use or cannot be reused yet. */
  | 'IDS_EXHAUSTED'

export class ClusterError extends CodedError<ClusterErrorCode> {
  override readonly name = 'ClusterError'
}
