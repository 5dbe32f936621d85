/** A log event, and the interface that receives it. */
import type { LogCode } from './log-codes.ts'

export type LogLevel = 'trace' | 'debug' | 'info' | 'warn' | 'error' | 'fatal'

export interface LogLine {
  readonly level: LogLevel
  /** A stable identifier, such as LEARNER_LEFT. */
  readonly code: LogCode
  /** Says what was found, what was expected and what to do. */
  readonly message: string
  readonly fields?: Readonly<Record<string, unknown>>
}

/** Receives the server's log events. */
export interface LogSink {
  write(line: LogLine): void
}
