/** Errors and warnings about a configuration. */
import { CodedError, recogniseCopies } from '@quorate/protocol/platform/coded-error'
import { withoutSecrets } from './secrets.ts'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'

/** Where a value came from. */
export interface ValueSource {
  /** A file's path, an environment variable, `--set`, or another flag. */
  readonly origin: string
  /** The line in the file, from 1. */
  readonly line: number | undefined
}

export type ConfigErrorCode =
  /** A configuration file cannot be read or parsed. */
  | 'CONFIG_UNREADABLE'
  /** A value is invalid, and no default can safely replace it. */
  | 'CONFIG_VALUE_INVALID'
  /** A required key is not set. */
  | 'CONFIG_KEY_MISSING'
  /** Two settings contradict each other. */
  | 'CONFIG_CONTRADICTION'
  /** A setting that is unsupported, misspelt or under a condition cannot safely be ignored. */
  | 'CONFIG_UNSUPPORTED'
  /** The `server`, `group` and `weight` lines do not form a valid ensemble. */
  | 'CONFIG_MEMBERSHIP_INVALID'
  /** An ensemble member has no `myid` file in its data directory. */
  | 'MYID_MISSING'
  /** The `myid` file does not contain a server id. */
  | 'MYID_INVALID'
  /** No `server.N` line matches `myid`. */
  | 'MYID_NOT_A_MEMBER'

/** The server cannot start with this configuration. `code` is stable. The message has one line per problem. */
export class ConfigError extends CodedError<ConfigErrorCode> {
  override readonly name = 'ConfigError'
  /** The notices collected before the error. A misspelt key, for example, explains a missing one. */
  notices: readonly ConfigNotice[] = []

  static {
    recogniseCopies(this, 'ConfigError')
  }

  constructor(code: ConfigErrorCode, message: string, options: { readonly cause?: unknown } = {}) {
    super(code, message.split('\n').map(printable).join('\n'), options)
  }
}

/** A finding that does not prevent the start. */
export interface ConfigNotice {
  readonly level: 'info' | 'warn'
  /** A stable identifier. */
  readonly code: LogCode
  readonly message: string
}

export function describeSource(source: ValueSource): string {
  return source.line === undefined ? source.origin : `${source.origin} line ${source.line}`
}

/** Hides secrets, and shows control characters and invisible characters as the escapes of a properties file. */
export function printable(text: string): string {
  return withoutSecrets(text).replaceAll(
    /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\u00a0]/gu,
    (char) => `\\u${char.codePointAt(0)!.toString(16).padStart(4, '0')}`,
  )
}
