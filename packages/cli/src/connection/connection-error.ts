import { CodedError } from '@quorate/protocol/platform/coded-error'

/** Why a command cannot use its login or TLS options. */
export type ConnectionOptionErrorCode =
  /** The connection options are contradictory, incomplete or unsupported. */
  | 'CONNECTION_OPTIONS_INVALID'
  /** A key store, trust store, password file, JAAS file or client configuration cannot be used. */
  | 'CONNECTION_FILE_UNUSABLE'

export class ConnectionOptionError extends CodedError<ConnectionOptionErrorCode> {
  override readonly name = 'ConnectionOptionError'
}

export function invalidOptions(message: string): ConnectionOptionError {
  return new ConnectionOptionError('CONNECTION_OPTIONS_INVALID', message)
}

export function unusableFile(message: string, cause: unknown): ConnectionOptionError {
  return new ConnectionOptionError('CONNECTION_FILE_UNUSABLE', message, { cause })
}
