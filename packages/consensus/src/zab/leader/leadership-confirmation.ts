/**
 * Confirms that this server still leads, for reads that must not be stale (a read index). A learner that answers a ping follows this leader
 * at that moment. So if a quorum answers pings sent after a request, no other leader can have been established before that request. Apache
 * ZooKeeper followers answer pings too, so this works with them.
 *
 * 1. One round of pings is in flight at a time. Requests that arrive meanwhile share the next round.
 * 2. A request is confirmed before any later proposal is committed: the quorum that acknowledged that proposal proves as much as the pings
 *    would. An Apache ZooKeeper learner stops answering its clients if the COMMIT of a write overtakes the SYNC that it asked for first.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { LearnerHandler } from './learner-handler.ts'

export interface ConfirmationParts {
  readonly serverId: number
  readonly handlers: ReadonlySet<LearnerHandler>
  readonly lastProposed: () => Zxid
  readonly lastDelivered: () => Zxid
  readonly isQuorum: (isIn: (serverId: number) => boolean) => boolean
  /** Asks for a call of {@link LeadershipConfirmation.turnEnded} soon, because a request is waiting for the next round. */
  readonly roundDue: () => void
}

interface Question {
  /** Everything up to here must have been delivered. */
  readonly after: Zxid
  /** The last proposal at the time of the request. */
  readonly lastProposed: Zxid
  readonly confirmed: () => void
}

export class LeadershipConfirmation {
  readonly #parts: ConfirmationParts
  /** Requests that wait for the next round. */
  #asked: Question[] = []
  /** The round in flight: its requests, and the ping sent to each learner. */
  #round: { readonly questions: Question[]; readonly pings: Map<number, Ping> } | undefined
  /** Confirmed requests that wait only for deliveries. */
  #confirmed: Question[] = []

  constructor(parts: ConfirmationParts) {
    this.#parts = parts
  }

  /** The number of unanswered requests that also wait for deliveries. */
  get pendingCount(): number {
    const all = [...this.#asked, ...(this.#round?.questions ?? []), ...this.#confirmed]
    return all.filter(({ after }) => after >= 0).length
  }

  ask(confirmed: () => void, after: Zxid = this.#parts.lastProposed()): void {
    this.#asked.push({ after, lastProposed: this.#parts.lastProposed(), confirmed })
  }

  /** A quorum has acknowledged this proposal, and all earlier ones have been delivered. */
  committing(zxid: Zxid): void {
    confirmBefore(this.#confirmed, zxid)
    if (this.#round !== undefined) confirmBefore(this.#round.questions, zxid)
    confirmBefore(this.#asked, zxid)
    if (!isSimulated()) return
    const oldest = this.#confirmed[0] ?? this.#round?.questions[0] ?? this.#asked[0]
    assertInvariant((oldest?.lastProposed ?? zxid) >= zxid, 'no commit overtakes a confirmation')
  }

  /** Sends the next round of pings, if requests are waiting and no round is in flight. */
  turnEnded(): void {
    if (this.#asked.length === 0 || this.#round !== undefined) return
    const pings = new Map<number, Ping>()
    this.#ping(pings)
    this.#round = { questions: this.#asked, pings }
    this.#asked = []
    this.progressed()
  }

  /** Called every half tick. Also pings followers that began serving during the round, in case those already pinged are slow. */
  ticked(): void {
    if (this.#round === undefined) this.turnEnded()
    else this.#ping(this.#round.pings)
  }

  /** A ping was answered, or something was delivered. */
  progressed(): void {
    this.#closeRound()
    if (this.#confirmed.length === 0) return
    const delivered = this.#parts.lastDelivered()
    const due = this.#confirmed.filter(({ after }) => after <= delivered)
    this.#confirmed = this.#confirmed.filter(({ after }) => after > delivered)
    for (const { confirmed } of due) confirmed()
  }

  /** Pings the followers that are not among `pings`, and adds them. */
  #ping(pings: Map<number, Ping>): void {
    for (const handler of this.#parts.handlers) {
      if (handler.phase !== 'serving' || handler.isObserver) continue
      if (pings.get(handler.serverId)?.handler === handler) continue
      handler.ping(this.#parts.lastProposed())
      pings.set(handler.serverId, { handler, number: handler.pingsSent })
    }
  }

  #closeRound(): void {
    const round = this.#round
    if (round === undefined) return
    const isConfirmed = this.#parts.isQuorum((serverId) => {
      if (serverId === this.#parts.serverId) return true
      const ping = round.pings.get(serverId)
      return ping !== undefined && !ping.handler.isGone && ping.handler.pingsAnswered >= ping.number
    })
    if (!isConfirmed) {
      // Retry in a new round. Otherwise pings to disconnected learners would block the requests forever.
      if ([...round.pings.values()].every(isDecided)) {
        this.#round = undefined
        codeProbe('zab.confirmation-repeated')
        this.#asked = [...round.questions, ...this.#asked]
      }
      return
    }
    this.#round = undefined
    // Not `push(...)`, which could exceed the argument limit: clients put thousands of syncs into one packet.
    this.#confirmed = [...this.#confirmed, ...round.questions]
    if (this.#asked.length > 0) this.#parts.roundDue()
  }
}

/** Confirms and removes the requests that were made before `zxid` was proposed. */
function confirmBefore(questions: Question[], zxid: Zxid): void {
  let count = 0
  while (count < questions.length && questions[count]!.lastProposed < zxid) count++
  if (count > 0) for (const { confirmed } of questions.splice(0, count)) confirmed()
}

interface Ping {
  readonly handler: LearnerHandler
  readonly number: number
}

function isDecided({ handler, number }: Ping): boolean {
  return handler.isGone || handler.pingsAnswered >= number
}
