/**
 * Finds a replica that accepts a channel, by trying each candidate in turn.
 *
 * 1. The local replica is preferred. If only a remote one accepts, the local one is tried once more after a short delay: after an election,
 *    the replicas begin to serve at slightly different times, and a channel keeps its replica for as long as it has lanes.
 * 2. A remote replica that does not answer delays the search only until the local one serves.
 */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import type { GroupId } from '../model/records.ts'
import { type LinkListener, type LinkOptions, ReplicaLink } from './replica-link.ts'

const localGraceMs = 100
const localProbeMs = 200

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
  #probe: ReplicaLink | undefined
  #isLastRound = false

  /** The listener receives the events of the link that was found, or only `ended` if there is none. */
  constructor(options: LinkOptions, plan: SearchPlan, listener: LinkListener) {
    this.#options = options
    this.#plan = plan
    this.#listener = listener
    this.#beginRound(plan.delayMs)
  }

  close(): void {
    this.#stopWaiting()
    this.link?.close()
  }

  #stopWaiting(): void {
    this.#timer?.cancel()
    this.#probe?.close()
  }

  #probeLocalLater(): void {
    const { clock, serverId } = this.#options.environment
    const { group, isDirect } = this.#plan
    const ready = (): void => {
      this.close()
      this.#beginRound(0)
    }
    const listener = { ready, received() {}, ended: (): void => this.#probeLocalLater() }
    this.#timer = clock.after(localProbeMs, () => {
      this.#probe = new ReplicaLink(this.#options, { group, serverId, isDirect }, listener)
    })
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
    if (hasSkippedLocal) this.#probeLocalLater()
    this.link = new ReplicaLink(
      this.#options,
      { group, serverId, isDirect },
      {
        ready: () => {
          this.#stopWaiting()
          isFound = !hasSkippedLocal || this.#isLastRound
          if (isFound) return this.#listener.ready()
          this.#isLastRound = true
          this.close()
          this.#beginRound(localGraceMs)
        },
        received: (message) => this.#listener.received(message),
        ended: (reason) => {
          this.#stopWaiting()
          if (isFound) this.#listener.ended(reason)
          else this.#try(candidates, index + 1, reason)
        },
      },
    )
  }
}
