import { CodedError } from '../terminal/coded-error.ts'

/** Why a conversion cannot be planned or finished. The message says what to do. */
export type ConvertErrorCode =
  /** A server's configuration or data cannot be read, or its data is damaged. */
  | 'CONVERT_SERVER_UNUSABLE'
  /** A server is running. Stop the whole ensemble first. */
  | 'CONVERT_SERVER_RUNS'
  /** The target engine does not support a setting, or the server is standalone. */
  | 'CONVERT_UNSUPPORTED'
  /** The servers are not all members of one ensemble, or the command differs from the one that began the conversion. */
  | 'CONVERT_CONTRADICTION'
  /** Members are missing. List them, or use `--exchange` or `--without`. */
  | 'CONVERT_MEMBERS_MISSING'
  /** The exchange directory is incomplete, damaged, or left over from another conversion. */
  | 'CONVERT_EXCHANGE_UNUSABLE'
  /** A file could not be written. Fix the disk error and run the same command again. */
  | 'CONVERT_WRITE_FAILED'

export class ConvertError extends CodedError<ConvertErrorCode> {
  override readonly name = 'ConvertError'
}
