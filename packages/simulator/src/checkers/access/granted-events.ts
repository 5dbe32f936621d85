/**
 * Which of the events of its watches a tenant's connection to an unpartitioned server receives.
 *
 * 1. An event is judged by the rules at its change. A missed event that setWatches reports is judged by the rules at that request.
 * 2. Events that are withheld between setWatches and the login follow the login, without a zxid, if the user may see them.
 */
import { ErrorCode, type EventType, type Zxid } from '@quorate/protocol'
import type { AccessRules } from '@quorate/replica/internal'
import type { Replied } from '../../history/observation.ts'
import { allows, needsToSee } from './access-model.ts'

export interface WatchEvent {
  readonly event: EventType
  readonly path: string
  readonly zxid: Zxid
}

export interface RuleChange {
  readonly zxid: Zxid
  readonly rules: AccessRules | undefined
}

export class GrantedEvents {
  readonly #changes: readonly RuleChange[]
  #credentials: string | undefined
  /** Undefined unless the server keeps events for a login. */
  #withheld: WatchEvent[] | undefined
  /** Whether a login has succeeded since the last reply with a zxid. */
  #isLoginNew = false
  #zxid: Zxid = 0

  /** @param changes the committed changes of the rules, which the caller keeps up to date */
  constructor(changes: readonly RuleChange[]) {
    this.#changes = changes
  }

  replied({ operation, err, zxid }: Replied): void {
    if (operation?.type === 'auth' && err === ErrorCode.Ok) {
      this.#credentials = operation.credentials
      this.#isLoginNew = this.#zxid > 0
    } else if (operation?.type === 'setWatches' && this.#credentials === undefined) {
      if ((this.#rulesAt(zxid)?.mode ?? 'off') !== 'off') this.#withheld ??= []
    }
  }

  /**
   * @param fired the events of the connection's watches since the last call, up to `zxid`
   * @returns the sequences of which the client must receive one. There are several only after a login, whose reply has no zxid.
   */
  advance(fired: readonly WatchEvent[], zxid: Zxid): readonly (readonly WatchEvent[])[] {
    const isSeen = (it: WatchEvent, credentials?: string): boolean =>
      allows(this.#rulesAt(it.zxid < 0 ? zxid : it.zxid), credentials, needsToSee(it))
    const [user, withheld, since] = [this.#credentials, this.#withheld, this.#zxid]
    this.#zxid = zxid
    if (!this.#isLoginNew) {
      withheld?.push(...fired.filter((it) => !isSeen(it, user)))
      return [fired.filter((it) => isSeen(it, user))]
    }
    this.#isLoginNew = false
    this.#withheld = undefined
    const moments = [...fired, ...this.#changes]
      .map((it) => it.zxid)
      .filter((it) => it > since && it <= zxid)
    return [since, ...moments].map((login) => {
      const before = fired.filter((it) => it.zxid <= login)
      const late = withheld?.concat(before.filter((it) => !isSeen(it))) ?? []
      return [
        ...before.filter((it) => isSeen(it)),
        ...late
          .filter((it) => isSeen({ ...it, zxid: login }, user))
          .map(({ event, path }) => ({ event, path, zxid: -1 })),
        ...fired.filter((it) => it.zxid > login && isSeen(it, user)),
      ]
    })
  }

  #rulesAt(zxid: Zxid): AccessRules | undefined {
    return this.#changes.findLast((it) => it.zxid <= zxid)?.rules
  }
}
