/** Calls to groups and timers as promises, for work that can be cancelled. After {@link Caller.cancel}, no promise settles. */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import type { CallName, Calls, Outcome, Refusal } from '../model/commands.ts'
import type { GroupId, StatZxid } from '../model/records.ts'
import type { Environment } from '../ports/environment.ts'
import type { Groups } from '../ports/groups.ts'

const backoffMsMin = 5
const backoffMsMax = 200

export interface RetryOptions {
  /** The time after which the call counts as `unavailable`. It may still take effect later. */
  readonly timeoutMs: number
  readonly payload?: Uint8Array | undefined
}

/** Ends the current attempt of a move. The move continues from its record. */
export class StepFailed extends Error {
  readonly refusal: Refusal

  constructor(refusal: Refusal, message: string) {
    super(message)
    this.refusal = refusal
  }
}

export class Caller {
  readonly #groups: Groups
  readonly #environment: Environment
  readonly #timers = new Set<Appointment>()
  #isCancelled = false

  constructor(parts: { readonly groups: Groups; readonly environment: Environment }) {
    this.#groups = parts.groups
    this.#environment = parts.environment
  }

  cancel(): void {
    this.#isCancelled = true
    for (const timer of this.#timers) timer.cancel()
    this.#timers.clear()
  }

  /** Returns a function that cancels the timer. */
  after(delayMs: number, run: () => void): () => void {
    if (this.#isCancelled) return () => {}
    const timer = this.#environment.clock.after(delayMs, () => {
      if (this.#timers.delete(timer)) run()
    })
    this.#timers.add(timer)
    return () => {
      if (this.#timers.delete(timer)) timer.cancel()
    }
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.after(delayMs, resolve))
  }

  /** The group's position after a barrier, or undefined if the group is unavailable. */
  barrier(group: GroupId): Promise<StatZxid | undefined> {
    return new Promise((resolve) => {
      if (this.#isCancelled) return
      this.#groups.barrier(group, (isReached) => {
        if (!this.#isCancelled) resolve(isReached ? this.#groups.position(group) : undefined)
      })
    })
  }

  /** Repeats the call, with a growing delay, while it is `unavailable` or `busy`. */
  call<Name extends CallName>(
    group: GroupId,
    name: Name,
    args: Calls[Name]['args'],
    { timeoutMs, payload }: RetryOptions,
  ): Promise<Outcome<Name>> {
    return new Promise((resolve) => {
      let last: Outcome<Name> = { ok: false, refusal: 'unavailable', message: 'No answer came.' }
      let isOver = false
      const end = (): void => {
        isOver = true
        cancelDeadline()
        resolve(last)
      }
      const cancelDeadline = this.after(timeoutMs, end)
      const send = (backoffMs: number): void => {
        if (this.#isCancelled || isOver) return
        const done = (outcome: Outcome<Name>): void => {
          if (this.#isCancelled || isOver) return
          last = outcome
          if (!isTransient(outcome)) return end()
          const delayMs = Math.ceil(backoffMs * (0.5 + this.#environment.random()))
          this.after(delayMs, () => send(Math.min(2 * backoffMs, backoffMsMax)))
        }
        this.#groups.call(group, name, args, done, { payload })
      }
      send(backoffMsMin)
    })
  }

  /** @throws StepFailed */
  async callOrThrow<Name extends CallName>(
    group: GroupId,
    name: Name,
    args: Calls[Name]['args'],
    retry: RetryOptions,
  ): Promise<Extract<Outcome<Name>, { ok: true }>> {
    const outcome = await this.call(group, name, args, retry)
    if (outcome.ok) return outcome
    const { refusal, message } = outcome
    throw new StepFailed(refusal, `Group ${group} answered ${name} with "${refusal}". ${message}`)
  }
}

export function isTransient<Name extends CallName>(outcome: Outcome<Name>): boolean {
  return !outcome.ok && (outcome.refusal === 'unavailable' || outcome.refusal === 'busy')
}
