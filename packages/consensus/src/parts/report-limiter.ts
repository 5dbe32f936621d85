/** Logs a condition that persists, such as a misconfigured peer that keeps reconnecting, at most once per interval. */
import type { EnginePorts, EngineReport } from '../engine/engine-ports.ts'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'

const intervalMs = 30_000
/** Distinct messages per code and interval. More are dropped. */
const messagesMax = 16

export class ReportLimiter {
  readonly #ports: Pick<EnginePorts, 'clock' | 'report'>
  readonly #messagesByCode = new Map<LogCode, Set<string>>()
  #sinceMs = Number.NEGATIVE_INFINITY

  constructor(ports: Pick<EnginePorts, 'clock' | 'report'>) {
    this.#ports = ports
  }

  report(report: EngineReport): void {
    const { nowMs } = this.#ports.clock
    if (nowMs - this.#sinceMs >= intervalMs) {
      this.#sinceMs = nowMs
      this.#messagesByCode.clear()
    }
    const messages = this.#messagesByCode.get(report.code) ?? new Set()
    if (messages.has(report.message) || messages.size >= messagesMax) return
    this.#messagesByCode.set(report.code, messages.add(report.message))
    this.#ports.report(report)
  }
}
