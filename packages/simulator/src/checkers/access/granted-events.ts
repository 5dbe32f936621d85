/**
 * Which of the events of its watches a tenant's connection to an unpartitioned server receives.
 *
 * 1. An event is judged by the rules at its change. A missed event that setWatches reports is judged by the rules at that request.
 * 2. The other events are held. They follow the login or the change of the rules that permits them, in order and without a zxid.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { EventType } from '@quorate/protocol/client/watch-event'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { AccessRules } from '@quorate/replica/access/access-rules'
import type { Replied } from '../../history/observation.ts'
import { allows, needsToSee } from './access-model.ts'

export interface WatchEvent {
  readonly event: EventType
  readonly path: string
  readonly zxid: Zxid
  /** The server may send it in place of one that an earlier connection was owed. `OwedEvents` requires those that were. */
  readonly isOptional?: boolean
}

export interface RuleChange {
  readonly zxid: Zxid
  readonly rules: AccessRules | undefined
}

export class GrantedEvents {
  readonly #changes: readonly RuleChange[]
  #credentials: string | undefined
  #held: readonly WatchEvent[] = []
  /** Whether a login has succeeded since the last reply with a zxid. */
  #isLoginNew = false
  #zxid: Zxid = 0

  /** @param changes the committed changes of the rules, which the caller keeps up to date */
  constructor(changes: readonly RuleChange[]) {
    this.#changes = changes
  }

  replied({ operation, err }: Replied): void {
    if (operation?.type === 'auth' && err === ErrorCode.Ok) {
      this.#credentials = operation.credentials
      this.#isLoginNew = this.#zxid > 0
    }
  }

  /**
   * @param fired the events of the connection's watches since the last call, up to `zxid`
   * @param isReceived chooses among the possible sequences. There are several only after a login, whose reply has no zxid.
   * @returns the sequence that the client must receive
   */
  advance(
    fired: readonly WatchEvent[],
    zxid: Zxid,
    isReceived: (events: readonly WatchEvent[]) => boolean,
  ): readonly WatchEvent[] {
    const since = this.#zxid
    const zxids = [...fired, ...this.#changes]
      .map((it) => it.zxid)
      .filter((it) => it > since && it < zxid)
    const moments = [...new Set([since, ...zxids, zxid])].toSorted((a, b) => a - b)
    const choices = (this.#isLoginNew ? moments : [-1]).map((login) => {
      const sent: WatchEvent[] = []
      let held = this.#held
      for (const at of moments) {
        const isSeen = (it: WatchEvent, isLoggedIn = at > login): boolean =>
          allows(this.#rulesAt(at), isLoggedIn ? this.#credentials : undefined, needsToSee(it))
        const release = (isLoggedIn: boolean): void => {
          sent.push(...held.filter((it) => isSeen(it, isLoggedIn)))
          held = held.filter((it) => !isSeen(it, isLoggedIn))
        }
        release(at > login)
        for (const event of fired.filter((it) => (it.zxid < 0 ? zxid : it.zxid) === at))
          if (isSeen(event)) sent.push(event)
          else held = [...held, { ...event, zxid: -1 }]
        if (at === login) release(true)
      }
      return { sent, held }
    })
    const { sent, held } = choices.find((it) => isReceived(it.sent)) ?? choices[0]!
    this.#held = held
    this.#zxid = zxid
    this.#isLoginNew = false
    return sent
  }

  /** Whether these rules hide the event from the user that has logged in, if any has. */
  hides(rules: AccessRules | undefined, event: Omit<WatchEvent, 'zxid'>): boolean {
    return this.#credentials !== undefined && !allows(rules, this.#credentials, needsToSee(event))
  }

  #rulesAt(zxid: Zxid): AccessRules | undefined {
    return this.#changes.findLast((it) => it.zxid <= zxid)?.rules
  }
}
