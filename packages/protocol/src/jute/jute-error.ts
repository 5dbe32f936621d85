import { CodedError } from '../platform/coded-error.ts'

export type JuteErrorCode =
  /** The record ends in the middle of a field. */
  | 'JUTE_TRUNCATED'
  /** A string or buffer length is negative (but not −1) or above the limit. */
  | 'JUTE_LENGTH'
  /** A 64-bit number is outside the range of safe integers. For a zxid, the epoch is 2^21 or more. */
  | 'JUTE_LONG_RANGE'
  /** A required field is null. */
  | 'JUTE_NULL'
  /** The type of a transaction, or of an operation in a multi, is unknown. */
  | 'JUTE_UNKNOWN_TYPE'

/** A record cannot be decoded. The message gives the offset of the field, its value and the expected values. */
export class JuteError extends CodedError<JuteErrorCode> {
  override readonly name = 'JuteError'
}
