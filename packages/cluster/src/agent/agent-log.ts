/** Logs each step, and each reason to wait or error once for as long as it lasts. */
import type { Change, Wait, WaitCode } from '../autopilot/step.ts'
import type { AgentPorts } from './agent-ports.ts'

/** After an election the followers need a moment to connect. Waits that are seen less often than this in a row are not logged. */
const repeatsBeforeLogging = 8
const warnings: readonly WaitCode[] = [
  'unsupported',
  'no-quorum',
  'voter-unhealthy',
  'no-spare',
  'unsafe',
]
const verbs = {
  promote: 'Promoted',
  demote: 'Demoted',
  remove: 'Removed',
  transfer: 'Transferring the leadership to',
}

export class AgentLog {
  readonly #ports: AgentPorts
  #reason: string | undefined
  #repeatCount = 0
  #failure: string | undefined

  constructor(ports: AgentPorts) {
    this.#ports = ports
  }

  /** The message of the last error, until an evaluation ends without one. */
  get failure(): string | undefined {
    return this.#failure
  }

  /** @param isDone false if the change is about to be made */
  step({ action, serverId, reason }: Change, isDone: boolean): void {
    this.#reason = undefined
    const verb = action === 'demote' && !isDone ? 'Demoting' : verbs[action]
    const message = `${verb} server ${serverId}. ${reason}`
    this.#ports.log({
      level: 'info',
      code: 'AUTOPILOT_STEP',
      message,
      fields: { action, serverId },
    })
  }

  waiting({ code, reason }: Wait): void {
    this.#repeatCount = reason === this.#reason ? this.#repeatCount + 1 : 1
    this.#reason = reason
    if (this.#repeatCount !== repeatsBeforeLogging || code === 'disabled') return
    const level = warnings.includes(code) ? 'warn' : 'info'
    this.#ports.log({ level, code: 'AUTOPILOT_WAITING', message: reason, fields: { state: code } })
  }

  failed(error: unknown): void {
    const message = error instanceof Error ? error.message : String(error)
    if (message === this.#failure) return
    this.#failure = message
    this.#ports.log({ level: 'warn', code: 'AUTOPILOT_FAILED', message, fields: {} })
  }

  recovered(): void {
    this.#failure = undefined
  }
}
