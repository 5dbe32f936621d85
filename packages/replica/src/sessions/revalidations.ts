/** Reconnecting clients that wait for the leader to revalidate their session. The answers for one session arrive in order. */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ClientConnection } from '../connection/client-connection.ts'

export interface Revalidation {
  readonly connection: ClientConnection
  readonly timeoutMs: number
}

export class Revalidations {
  readonly #askedBySession = new Map<SessionId, Revalidation[]>()

  get count(): number {
    return this.#askedBySession.size
  }

  /** @returns the previous revalidation of this session, if it is still waiting */
  add(id: SessionId, revalidation: Revalidation): Revalidation | undefined {
    const asked = this.#askedBySession.get(id)
    if (asked === undefined) {
      this.#askedBySession.set(id, [revalidation])
      return undefined
    }
    asked.push(revalidation)
    return asked.at(-2)
  }

  latestOf(id: SessionId): Revalidation | undefined {
    return this.#askedBySession.get(id)?.at(-1)
  }

  /** Removes and returns the oldest revalidation of this session, which the leader's next answer is for. */
  take(id: SessionId): Revalidation | undefined {
    const asked = this.#askedBySession.get(id)
    const first = asked?.shift()
    if (asked?.length === 0) this.#askedBySession.delete(id)
    return first
  }
}
