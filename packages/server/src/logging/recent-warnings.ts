/** The latest warnings and errors of a log. A repeated one takes a single entry, so that it does not displace the others. */
import type { LogLine } from '@quorate/protocol/log-codes/log-sink'

export interface RecentWarning {
  readonly level: string
  readonly code: string
  /** That of the latest line. */
  readonly message: string
  readonly lastAtMs: number
  /** The lines with this code that were logged. */
  readonly count: number
}

const codesMax = 50
const messageLengthMax = 1_000

export class RecentWarnings {
  /** In the order of their latest lines. */
  readonly #warningByCode = new Map<string, RecentWarning>()

  add(
    { level, code, message }: Pick<LogLine, 'level' | 'message'> & { readonly code: string },
    timeMs: number,
  ): void {
    const warnings = this.#warningByCode
    const count = (warnings.get(code)?.count ?? 0) + 1
    warnings.delete(code)
    warnings.set(code, {
      level,
      code,
      message: message.slice(0, messageLengthMax),
      lastAtMs: timeMs,
      count,
    })
    if (warnings.size > codesMax) warnings.delete(warnings.keys().next().value!)
  }

  /** Newest first. */
  list(): RecentWarning[] {
    return [...this.#warningByCode.values()].toReversed()
  }
}
