/**
 * The sessions for which proposals in flight create ephemerals. The end of any other one need not look for such among all that is in
 * flight, which may be the ends of thousands of sessions.
 */
import type { SessionId, Zxid } from '@quorate/protocol'

interface Birth {
  readonly session: SessionId
  readonly zxid: Zxid
  next: Birth | undefined
}

export class EphemeralBirths {
  readonly #lastBySession = new Map<SessionId, Zxid>()
  /** In the order of the proposals. */
  #oldest: Birth | undefined
  #latest: Birth | undefined

  /** The proposal `zxid` may be taken back: then it says too much until that is applied which takes its place. */
  add(session: SessionId, zxid: Zxid): void {
    const birth = { session, zxid, next: undefined }
    if (this.#latest === undefined) this.#oldest = birth
    else this.#latest.next = birth
    this.#latest = birth
    this.#lastBySession.set(session, zxid)
  }

  has(session: SessionId): boolean {
    return this.#lastBySession.has(session)
  }

  applied(upTo: Zxid): void {
    while (this.#oldest !== undefined && this.#oldest.zxid <= upTo) {
      const { session, zxid, next } = this.#oldest
      if (this.#lastBySession.get(session) === zxid) this.#lastBySession.delete(session)
      this.#oldest = next
    }
    if (this.#oldest === undefined) this.#latest = undefined
  }
}
