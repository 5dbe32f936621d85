/** A log event, and the interface that receives it. */
export type LogLevel = 'trace' | 'debug' | 'info' | 'warn' | 'error' | 'fatal'

export interface LogLine<Code extends string = string> {
  readonly level: LogLevel
  /** A stable identifier, such as LEARNER_LEFT. Quorate itself uses only the codes of `LogCode`. */
  readonly code: Code
  /** Says what was found, what was expected and what to do. */
  readonly message: string
  readonly fields?: Readonly<Record<string, unknown>>
}

/** Receives the server's log events. */
export interface LogSink<Code extends string = string> {
  write(line: LogLine<Code>): void
}
