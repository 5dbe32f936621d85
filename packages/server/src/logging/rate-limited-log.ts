import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type { LogLine, LogSink } from './server-log.ts'

/** The maximum number of lines written per code and period. */
const linesByCodeMax = 5
const periodMs = 10_000
/** Bounds the map. Log codes are a small fixed set, so only dynamically generated codes could reach this limit. */
const codesMax = 1_000

/** Forwards a few lines per code and period and counts the rest, so that clients cannot fill the disk by repeating an error. */
export class RateLimitedLog implements LogSink {
  readonly #sink: LogSink
  readonly #nowMs: () => number
  readonly #periodsByCode = new Map<string, { startedAtMs: number; count: number }>()

  constructor(sink: LogSink, nowMs: () => number) {
    this.#sink = sink
    this.#nowMs = nowMs
  }

  /** Whether the next line with this code would be written. */
  admits(code: LogCode): boolean {
    const { count = 0, startedAtMs = 0 } = this.#periodsByCode.get(code) ?? {}
    return count < linesByCodeMax || this.#nowMs() - startedAtMs >= periodMs
  }

  write(line: LogLine): void {
    const nowMs = this.#nowMs()
    const period = this.#periodsByCode.get(line.code)
    if (period !== undefined && nowMs - period.startedAtMs < periodMs) {
      period.count++
      if (period.count <= linesByCodeMax) this.#sink.write(line)
      return
    }
    const suppressedCount = Math.max(0, (period?.count ?? 0) - linesByCodeMax)
    if (this.#periodsByCode.size < codesMax || period !== undefined) {
      this.#periodsByCode.set(line.code, { startedAtMs: nowMs, count: 1 })
    }
    if (suppressedCount === 0) this.#sink.write(line)
    else this.#sink.write({ ...line, fields: { ...line.fields, suppressedCount } })
  }
}
