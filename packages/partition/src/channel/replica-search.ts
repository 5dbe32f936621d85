/**
 * Finds a replica that accepts a channel, by trying each candidate in turn.
 *
 * 1. The local replica is preferred. If only a remote one accepts, the local one is tried once more after a short delay: after an election,
 *    the replicas begin to serve at slightly different times, and a channel keeps its replica for as long as it has lanes.
 */
import type { Appointment } from '@quorate/consensus'
import type { GroupId } from '../model/records.ts'
import { type LinkListener, type LinkOptions, ReplicaLink } from './replica-link.ts'

const localGraceMs = 100

export interface SearchPlan {
  readonly group: GroupId
  readonly isDirect: boolean
  readonly delayMs: number
  /** The servers to try, in order. Read when a round begins. */
  readonly candidates: () => readonly number[]
}

export class ReplicaSearch {
  /** The link that is being tried, or the one that was found. */
  link: ReplicaLink | undefined
  readonly #options: LinkOptions
  readonly #plan: SearchPlan
  readonly #listener: LinkListener
  #timer: Appointment | undefined
  #isLastRound = false

  /** The listener receives the events of the link that was found, or only `ended` if there is none. */
  constructor(options: LinkOptions, plan: SearchPlan, listener: LinkListener) {
    this.#options = options
    this.#plan = plan
    this.#listener = listener
    this.#beginRound(plan.delayMs)
  }

  close(): void {
    this.#timer?.cancel()
    this.link?.close()
  }

  #beginRound(delayMs: number): void {
    this.#timer = this.#options.environment.clock.after(delayMs, () =>
      this.#try(this.#plan.candidates(), 0, 'No server hosts it'),
    )
  }

  #try(candidates: readonly number[], index: number, lastReason: string): void {
    const serverId = candidates[index]
    if (serverId === undefined) return this.#listener.ended(lastReason)
    const { group, isDirect } = this.#plan
    const hasSkippedLocal = index > 0 && candidates[0] === this.#options.environment.serverId
    let isFound = false
    this.link = new ReplicaLink(
      this.#options,
      { group, serverId, isDirect },
      {
        ready: () => {
          isFound = !hasSkippedLocal || this.#isLastRound
          if (isFound) return this.#listener.ready()
          this.#isLastRound = true
          this.close()
          this.#beginRound(localGraceMs)
        },
        received: (message) => this.#listener.received(message),
        ended: (reason) => {
          if (isFound) this.#listener.ended(reason)
          else this.#try(candidates, index + 1, reason)
        },
      },
    )
  }
}
