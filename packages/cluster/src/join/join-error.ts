/** The errors of joining and leaving. */
import { CodedError } from '@quorate/protocol/platform/coded-error'

export type JoinErrorCode =
  /** The other server has another join secret, or does not trust the certificate. */
  | 'JOIN_UNAUTHORIZED'
  /** The member has left the ensemble or was removed from it. */
  | 'JOIN_RETIRED'
  /** A voter has its identity, but no snapshot or transaction log. */
  | 'JOIN_DATA_LOST'
  /** The data directory belongs to another ensemble than the join addresses. */
  | 'JOIN_CLUSTER_MISMATCH'
  /** The server has created an ensemble at an address that belongs to another one. */
  | 'JOIN_SECOND_ENSEMBLE'
  /** The server has restored data, but may not create an ensemble from it. */
  | 'JOIN_FOREIGN_DATA'
  /** The ensemble cannot add the server as it is configured. The message gives the reason. */
  | 'JOIN_REFUSED'
  /** The configuration has the member's ID at another address. */
  | 'JOIN_ADDRESS_CHANGED'
  /** The identity file is damaged, or has a format that this release does not know. */
  | 'JOIN_IDENTITY_BAD'
  /** The other server did not answer, or not with the join protocol. */
  | 'JOIN_UNREACHABLE'
  /** The ensemble would lose its quorum without the member. */
  | 'LEAVE_UNSAFE'
  /** The member was not removed in time. */
  | 'LEAVE_TIMEOUT'

export class JoinError extends CodedError<JoinErrorCode> {
  override readonly name = 'JoinError'
}
