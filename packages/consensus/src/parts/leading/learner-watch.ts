/**
 * Dismisses a learner that is silent, does not acknowledge proposals, or does not read what it is sent.
 *
 * 1. The limit is syncLimit for a learner that serves or waits to, and otherwise initLimit.
 * 2. Time during which either server did not read its input does not count.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { EngineOptions } from '../../engine/engine-options.ts'
import { AckLag } from '../liveness/ack-lag.ts'
import type { RoleLife } from '../role-life.ts'

export interface WatchedLearner {
  readonly phase: string
  readonly isGone: boolean
  /** It waits for this server, so its silence is expected. */
  readonly isWaiting: boolean
  /** It is in a phase in which it acknowledges proposals. */
  readonly acknowledges: boolean
  readonly ackedZxid: Zxid
  readonly feed: { readonly isOverfull: boolean }
  dismiss(reason: string): void
}

type Limits = Pick<EngineOptions, 'tickTimeMs' | 'initLimit' | 'syncLimit'>

export class LearnerWatch {
  /** When the learner's last packet arrived. */
  contactMs: number
  /** Like {@link contactMs}, but a new phase and the progress of a transfer count too. */
  heardMs: number
  readonly #learner: WatchedLearner
  readonly #clock: { readonly nowMs: number }
  readonly #lag = new AckLag()
  /** {@link heardMs} plus the stalls since then. */
  #excusedToMs = -Infinity
  /** An unacknowledged proposal, and since when it has been in flight. */
  #awaited: { readonly zxid: Zxid; sinceMs: number } | undefined
  #lastSent: Zxid = -1

  constructor(learner: WatchedLearner, clock: { readonly nowMs: number }) {
    this.#learner = learner
    this.#clock = clock
    this.contactMs = this.heardMs = clock.nowMs
  }

  get keepsUp(): boolean {
    return this.#lag.isCaughtUp(this.#learner.ackedZxid)
  }

  get silentMs(): number {
    return this.#learner.isWaiting ? 0 : this.#clock.nowMs - this.#silentSinceMs
  }

  /** @param isBusy whether the packet says that the learner is too busy to read */
  received(isBusy: boolean): void {
    const { nowMs } = this.#clock
    if (isBusy) this.excludeStall(nowMs - this.heardMs)
    this.contactMs = this.heardMs = nowMs
  }

  /** The learner has advanced in a synchronisation, during which it may be unable to answer. */
  progressed(): void {
    this.heardMs = this.#clock.nowMs
    if (this.#awaited !== undefined) this.#awaited.sinceMs = this.heardMs
  }

  /** The learner must acknowledge the proposals up to `zxid`. */
  sent(zxid: Zxid): void {
    this.#lastSent = zxid
    if (this.#awaited === undefined && zxid > this.#learner.ackedZxid)
      this.#awaited = { zxid, sinceMs: this.#clock.nowMs }
  }

  /** The learner's `ackedZxid` has advanced. */
  acknowledged(): void {
    if (this.#awaited === undefined || this.#learner.ackedZxid < this.#awaited.zxid) return
    this.#awaited = undefined
    this.sent(this.#lastSent)
  }

  excludeStall(stalledMs: number): void {
    const excused = (sinceMs: number): number => Math.min(this.#clock.nowMs, sinceMs + stalledMs)
    this.#excusedToMs = excused(this.#silentSinceMs)
    if (this.#awaited !== undefined) this.#awaited.sinceMs = excused(this.#awaited.sinceMs)
  }

  /** Called every half tick. @param lastZxid the end of what the learner should have */
  ticked(limits: Limits, lastZxid: Zxid): void {
    const learner = this.#learner
    const { nowMs } = this.#clock
    const name = learner.phase === 'serving' || learner.isWaiting ? 'syncLimit' : 'initLimit'
    const limitMs = limits.tickTimeMs * limits[name]
    this.#lag.sample({ lastZxid, ackedZxid: learner.ackedZxid })
    if (this.silentMs > limitMs) this.#dismissSilent(limitMs)
    else if (learner.acknowledges && nowMs - (this.#awaited?.sinceMs ?? nowMs) > limitMs)
      learner.dismiss(`it did not acknowledge a proposal within ${name}; its disk may be slow`)
    else if (learner.feed.isOverfull) learner.dismiss('its send queue is full')
  }

  /** Dismisses the learner exactly when its silence reaches syncLimit, if that happens before the next {@link ticked}. */
  timeSilence({ tickTimeMs, syncLimit }: Limits, life: RoleLife, dismissed: () => void): void {
    const limitMs = tickTimeMs * syncLimit
    const sinceMs = this.#silentSinceMs
    const leftMs = sinceMs + limitMs - this.#clock.nowMs
    if (this.#learner.phase !== 'serving' || leftMs >= tickTimeMs / 2) return
    life.after(leftMs, () => {
      const hasStalled = this.#clock.nowMs - sinceMs - limitMs > tickTimeMs / 2
      if (this.#learner.isGone || this.#silentSinceMs > sinceMs || hasStalled) return
      this.#dismissSilent(limitMs)
      dismissed()
    })
  }

  get #silentSinceMs(): number {
    return Math.max(this.heardMs, this.#excusedToMs)
  }

  #dismissSilent(limitMs: number): void {
    this.#learner.dismiss(`received nothing from it for ${limitMs} ms`)
  }
}
