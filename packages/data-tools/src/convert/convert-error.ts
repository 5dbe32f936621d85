import { ConfigError } from '@quorate/config/problems/config-problem'
import { DirectoryError } from '../files/data-directory.ts'
import { CodedError } from '../reporting.ts'
import { ServerRuns } from '../servers/stopped-servers.ts'

/** Why a conversion cannot be planned or finished. The message says what to do. */
export type ConvertErrorCode =
  /** A server's configuration or data is unreadable or damaged. */
  | 'CONVERT_SERVER_UNUSABLE'
  /** A server is running. Stop the whole ensemble first. */
  | 'CONVERT_SERVER_RUNS'
  /** The target engine does not support a setting, or the server is standalone. */
  | 'CONVERT_UNSUPPORTED'
  /** The servers belong to different ensembles, or the conversion was begun with other arguments. */
  | 'CONVERT_CONTRADICTION'
  /** The command does not name every member. List them all, or use `--exchange` or `--without`. */
  | 'CONVERT_MEMBERS_MISSING'
  /** The `--exchange` directory is incomplete, damaged, or left over from another conversion. */
  | 'CONVERT_EXCHANGE_UNUSABLE'
  /** A write failed. Fix the disk and repeat the command. */
  | 'CONVERT_WRITE_FAILED'

export class ConvertError extends CodedError<ConvertErrorCode> {
  override readonly name = 'ConvertError'
}

export function contradiction(message: string): ConvertError {
  return new ConvertError('CONVERT_CONTRADICTION', message)
}

/** The error for a server that cannot be found or locked. */
export function refusal(cause: Error): ConvertError {
  if (cause instanceof ConvertError) return cause
  if (cause instanceof DirectoryError) return contradiction(cause.message)
  const isUnsupported = cause instanceof ConfigError && cause.code === 'CONFIG_UNSUPPORTED'
  const code = cause instanceof ServerRuns ? 'CONVERT_SERVER_RUNS' : 'CONVERT_SERVER_UNUSABLE'
  return new ConvertError(isUnsupported ? 'CONVERT_UNSUPPORTED' : code, cause.message, { cause })
}
