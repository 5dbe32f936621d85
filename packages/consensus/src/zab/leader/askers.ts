/**
 * Who has asked the leader over the one connection with it: this server for its own clients, or an observer that it serves.
 *
 * 1. The leader answers syncs in the order of the questions, and questions about one session in theirs.
 * 2. Whoever has asked about a session last has its client. The leader takes all who ask over this connection for one, so that it
 *    can't tell that a session has moved between them.
 */
import type { SessionId } from '@quorate/protocol'
import type { LearnerHandler } from './learner-handler.ts'

export type Asker = LearnerHandler | 'self'

/** Where a session's client is, and the timeout that it has there. */
interface Place {
  readonly asker: Asker
  readonly timeoutMs: number
}

export class Askers {
  /** By the number of the question: an array would move all that wait at each answer. */
  readonly #syncs = new Map<number, Asker>()
  #syncsAsked = 0
  #syncsAnswered = 0
  readonly #askersBySession = new Map<SessionId, Asker[]>()
  /** Of sessions that have come to one of several askers from elsewhere; undefined: there is but one. */
  readonly #placeBySession: Map<SessionId, Place> | undefined

  constructor(areSeveral: boolean) {
    this.#placeBySession = areSeveral ? new Map() : undefined
  }

  /** Whether the session's client may be there. */
  isAt(session: SessionId, asker: Asker): boolean {
    return (this.#placeBySession?.get(session)?.asker ?? asker) === asker
  }

  /** @param toldMs by an asker that has heard of the session, and may be one that it has left */
  timeoutMsOf(session: SessionId, toldMs: number): number {
    return this.#placeBySession?.get(session)?.timeoutMs ?? toldMs
  }

  /** Wherever it comes from next, it is there. */
  forgetPlace(session: SessionId): void {
    this.#placeBySession?.delete(session)
  }

  syncAsked(asker: Asker): void {
    this.#syncs.set(this.#syncsAsked++, asker)
  }

  /** @returns whose answer it is */
  syncAnswered(): Asker | undefined {
    const asker = this.#syncs.get(this.#syncsAnswered)
    if (asker !== undefined) this.#syncs.delete(this.#syncsAnswered++)
    return asker
  }

  revalidationAsked(session: SessionId, { asker, timeoutMs }: Place): void {
    this.#placeBySession?.set(session, { asker, timeoutMs })
    const askers = this.#askersBySession.get(session)
    if (askers === undefined) this.#askersBySession.set(session, [asker])
    else askers.push(asker)
  }

  /** @returns whose answer it is */
  revalidated(session: SessionId, isValid: boolean): Asker | undefined {
    const askers = this.#askersBySession.get(session)
    const asker = askers?.shift()
    if (askers?.length !== 0) return asker
    this.#askersBySession.delete(session)
    // It is over, or lives at a server that has it for itself and need not ask.
    if (!isValid) this.forgetPlace(session)
    return asker
  }
}
