/** Finishes the close of every session that is marked as closing: those that expired, and those that a gateway left half closed. */
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import { finishClosing } from './close-session.ts'
import type { ControlParts } from './control-parts.ts'

const runningMax = 256
/** If more sessions than this have to wait, they are looked at only once per tick. */
const skippedMax = 1_000
/** The time that a gateway gets to finish a close that its client asked for. */
const gatewayGraceMs = 1_000
/** Lets the other closing sessions have their turn. */
const retryMs = 100

export class SessionCloser {
  readonly #parts: ControlParts
  readonly #running = new Set<SessionId>()
  /** The sessions that had to wait, with the time of their next turn. */
  readonly #dueAtMsBySession = new Map<SessionId, number>()
  #skippedCount = 0

  constructor(parts: ControlParts) {
    this.#parts = parts
  }

  sessionChanged(): void {
    if (this.#skippedCount <= skippedMax) this.poll()
  }

  /** Starts what can be started. Call it every tick. */
  poll(): void {
    const { placement, probes, environment } = this.#parts
    const { nowMs } = environment.clock
    const { closingSessions } = placement
    for (const id of this.#dueAtMsBySession.keys())
      if (!closingSessions.has(id)) this.#dueAtMsBySession.delete(id)
    const unavailable = placement.groups.filter(({ id }) => !probes.isAvailable(id))
    this.#skippedCount = 0
    for (const id of closingSessions) {
      if (this.#running.size >= runningMax) return
      if (this.#running.has(id)) continue
      const { groups, closingAt, isCloseRequested } = placement.session(id)!
      if (isCloseRequested === true && !this.#dueAtMsBySession.has(id))
        this.#dueAtMsBySession.set(id, nowMs + gatewayGraceMs)
      const isDue = nowMs >= (this.#dueAtMsBySession.get(id) ?? 0)
      if (!isDue || unavailable.some((group) => groups.includes(group.id))) {
        this.#skippedCount++
        continue
      }
      this.#running.add(id)
      const closing = { session: formatSessionId(id), groups, closingAt: closingAt! }
      void finishClosing(this.#parts, closing).then((isClosed) => this.#ended(id, isClosed))
    }
  }

  #ended(id: SessionId, isClosed: boolean): void {
    this.#running.delete(id)
    if (!isClosed) this.#dueAtMsBySession.set(id, this.#parts.environment.clock.nowMs + retryMs)
  }
}
