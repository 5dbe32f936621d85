/**
 * Holds learners that connect before this server becomes leader. Servers finish an election at different times. An Apache learner that
 * cannot connect waits a second, and one that is disconnected starts a new election. So early connections are paused until this server has
 * decided: they are admitted if it leads, and closed if it follows.
 */
import type { PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'

/** Matches how long an Apache learner tries to connect: five attempts, one second apart. */
const waitMs = 5_000
/** More than any ensemble has servers, so further connections cannot be from members. */
const waitingMax = 256

export class EarlyLearners {
  readonly #waiting = new Set<EarlyLearner>()

  get isEmpty(): boolean {
    return this.#waiting.size === 0
  }

  /** @returns the listener for the connection's events from now on */
  keep(link: PeerLink): PeerLinkListener {
    const learner = new EarlyLearner(link, () => this.#waiting.delete(learner))
    if (this.#waiting.size < waitingMax) this.#waiting.add(learner)
    else link.close()
    return learner
  }

  /** Closes the waiting connections. Call it when this server has not become leader. */
  dismiss(): void {
    for (const learner of this.#waiting) learner.dismiss()
    this.#waiting.clear()
  }

  /** Hands the waiting connections to `connected`. Call it when this server has become leader. */
  admit(connected: (link: PeerLink) => PeerLinkListener): void {
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const learner of waiting) learner.admit(connected)
  }
}

class EarlyLearner implements PeerLinkListener {
  readonly #link: PeerLink
  readonly #gone: () => void
  readonly #deadline: NodeJS.Timeout
  readonly #early: Uint8Array[] = []
  #listener: PeerLinkListener | undefined

  constructor(link: PeerLink, gone: () => void) {
    this.#link = link
    this.#gone = gone
    // A stopped member gets no more connection events to clear this timer, so the timer must not keep the process alive.
    this.#deadline = setTimeout(() => link.close(), waitMs).unref()
  }

  admit(connected: (link: PeerLink) => PeerLinkListener): void {
    clearTimeout(this.#deadline)
    const listener = connected(this.#link)
    this.#listener = listener
    this.#link.resume()
    for (const bytes of this.#early.splice(0)) listener.received(bytes, 0, bytes.length)
  }

  dismiss(): void {
    this.#link.close()
  }

  received(bytes: Uint8Array, start: number, end: number): void {
    if (this.#listener !== undefined) return this.#listener.received(bytes, start, end)
    this.#early.push(bytes.slice(start, end))
    this.#link.pause()
  }

  drained(): void {
    this.#listener?.drained()
  }

  closed(reason: string): void {
    clearTimeout(this.#deadline)
    this.#gone()
    this.#listener?.closed(reason)
  }
}
