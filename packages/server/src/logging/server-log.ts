/**
 * The server's log on standard output: one line per event, each with a stable `code`. Lines are JSON, or text where a person reads them.
 *
 * pino takes as long to load as the rest of the server takes to start, so it is loaded shortly after the port has opened. Earlier lines
 * are buffered with their times, up to a limit. On a terminal it is loaded with the first line, because a person is waiting, and elsewhere
 * with the first warning.
 */
import { createRequire } from 'node:module'
import { isatty, WriteStream } from 'node:tty'
import type { LogLevel, LogLine, LogSink } from '@quorate/protocol/log-codes/log-sink'
import type { Logger } from 'pino'
import { withReserve } from '../network/descriptor-reserve.ts'
import { LogOutput } from './log-output.ts'
import { journalPriority, logText } from './log-text.ts'
import { type RecentWarning, RecentWarnings } from './recent-warnings.ts'
import type { ConfigErrorCode } from '@quorate/config/problems/config-problem'

export type { LogLevel, LogLine, LogSink }

/** A server that refuses its configuration logs the code of that error. */
export type ServerLogLine = Omit<LogLine, 'code'> & {
  readonly code: LogLine['code'] | ConfigErrorCode
}

const urgentLevels: ReadonlySet<LogLevel> = new Set(['warn', 'error', 'fatal'])
const keptLinesMax = 1_000
/** The log opens itself after this delay, so an embedding program need not call `open`, and a slow start still shows its progress. */
const opensAfterMs = 1_000

const require = createRequire(import.meta.url)

/** @inline */
interface LogStyle {
  /** A value of `quorate.logFormat`. */
  readonly format?: string | undefined
  /** Whether standard output is systemd's journal. */
  readonly isJournal?: boolean
}

export class ServerLog implements LogSink {
  #level: string
  readonly #style: LogStyle
  readonly #isTerminal = isatty(1)
  readonly #warnings = new RecentWarnings()
  #logger: Logger | undefined
  #kept: (ServerLogLine & { readonly time: number })[] = []

  /** @param level the least severe level that is written, or `silent` */
  constructor(level: string, style: LogStyle = {}) {
    this.#style = style
    this.#level = level
  }

  /** The latest line of each code of a warning or an error, newest first. It is for Quorate's own use. */
  get recentWarnings(): readonly RecentWarning[] {
    return this.#warnings.list()
  }

  /** Applies to the lines that are written from now on. */
  setLevel(level: string): void {
    if (level === this.#level) return
    this.open()
    this.#logger!.level = this.#level = level
  }

  write(line: ServerLogLine): void {
    const time = Date.now()
    if (urgentLevels.has(line.level)) this.#warnings.add(line, time)
    // Write warnings at once, so that one about logins or certificates appears before the first client fails.
    if (this.#isTerminal || urgentLevels.has(line.level)) this.open()
    if (this.#logger !== undefined) return emit(this.#logger, line, time)
    if (this.#kept.length === 0) setTimeout(() => this.open(), opensAfterMs).unref()
    if (this.#kept.length < keptLinesMax) this.#kept.push({ ...line, time })
  }

  /** Loads pino and writes the buffered lines. This happens automatically one second after the first line. */
  open(): void {
    if (this.#logger !== undefined) return
    // Load pino synchronously. If descriptors have run out, waiting clients would otherwise take the reserved ones that pino needs.
    const { destination, pino } = withReserve(() => require('pino') as typeof import('pino'))
    // Wrap the destination. Otherwise pino would flush a fatal line synchronously, ahead of lines that are still being written.
    const stream = new LogOutput(destination({ fd: 1, sync: false }), formatOf(this.#style))
    const logger = pino({ level: this.#level, timestamp: false }, stream)
    this.#logger = logger
    for (const line of this.#kept) emit(logger, line, line.time)
    this.#kept = []
  }

  /** Resolves when everything written so far has left the process. */
  async flush(): Promise<void> {
    this.open()
    await new Promise<void>((resolve) => this.#logger!.flush(() => resolve()))
  }
}

function formatOf({ format = 'auto', isJournal = false }: LogStyle): (json: string) => string {
  if (isJournal) {
    // The journal adds the time.
    const options = { hasColors: false, timeText: () => '' }
    return (json) => journalPriority(json) + (format === 'json' ? json : logText(json, options))
  }
  if (format === 'json' || (format === 'auto' && !isatty(1))) return (json) => json
  // Not through process.stdout: creating that stream takes a file descriptor, and there may be none left.
  const options = isatty(1)
    ? { hasColors: WriteStream.prototype.hasColors(2 ** 4, process.env) }
    : { hasColors: false, timeText: (timeMs: number) => new Date(timeMs).toISOString() }
  return (json) => logText(json, options)
}

function emit(logger: Logger, line: ServerLogLine, time: number): void {
  logger[line.level]({ time, code: line.code, ...line.fields }, line.message)
}
