import { CodedError } from '@quorate/protocol/platform/coded-error'

export type MembershipErrorCode =
  /** A line or a server specification is malformed. */
  | 'MEMBERSHIP_SYNTAX'
  /** A server ID, group number, weight or version is invalid. */
  | 'MEMBERSHIP_NUMBER'
  /** The groups and weights do not match the voters. */
  | 'MEMBERSHIP_GROUPS'
  /** There are too few voters. */
  | 'MEMBERSHIP_VOTERS'

/** An invalid membership. The message says what was found and what to do. */
export class MembershipError extends CodedError<MembershipErrorCode> {
  override readonly name = 'MembershipError'
}
