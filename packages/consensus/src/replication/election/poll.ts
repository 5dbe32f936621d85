/** One question put to several servers. It ends when all have answered, shortly after the first refusal, or at its time limit. */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { RoleLife } from '../../parts/role-life.ts'
import type { Member, Membership } from '../../quorum/membership.ts'
import { type Answer, type Question, QuestionKind } from '../network/messages.ts'
import type { Server } from '../protocol.ts'
import { electionStepMs, pollPauseMsMax } from './timing.ts'

export interface PollParts {
  readonly life: RoleLife
  readonly kind: number
  readonly limitMs: number
  /** The campaigns that this server has lost in a row. Each doubles the wait after a refusal, because the voters' disks may be slow. */
  readonly lostCount: number
  readonly answered: (from: number, answer: Answer) => void
  /** Not called after {@link Poll.close}. */
  readonly ended: () => void
}

export class Poll {
  readonly #server: Server
  readonly #parts: PollParts
  readonly #question: Question
  readonly #deadlineMs: number
  readonly #asked = new Set<number>()
  #awaitedCount = 0
  #isOpen = true
  #wasRefused = false

  constructor(server: Server, parts: PollParts) {
    this.#server = server
    this.#parts = parts
    this.#question = { kind: parts.kind, sender: server.describe() }
    const isStored = server.state.storedEpoch === this.#question.sender.epoch
    assertInvariant(isStored || parts.kind !== QuestionKind.vote, 'a candidate’s vote is stored')
    this.#deadlineMs = server.ports.clock.nowMs + parts.limitMs
    this.#asked.add(server.options.serverId)
    parts.life.after(parts.limitMs, () => this.#end())
    parts.life.after(0, () => this.#endIfComplete())
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  askVoters({ memberById }: Membership): void {
    for (const member of memberById.values()) if (member.isVoter) this.ask(member)
  }

  /** Each server is asked once, and again if its connection fails while other answers are awaited. */
  ask(member: Member): void {
    if (this.#asked.has(member.id)) return
    this.#asked.add(member.id)
    this.#awaitedCount++
    this.#server.elections.ask(member, this.#question, (answer) => this.#take(member, answer))
  }

  close(): void {
    this.#isOpen = false
  }

  #take(member: Member, answer: Answer | undefined): void {
    const { life, answered } = this.#parts
    if (!this.#isOpen || life.isOver) return
    // After a process pause, answers precede the timer. Ignore late ones: `VoteRestoration` assumes that every candidacy ends on time.
    if (this.#server.ports.clock.nowMs > this.#deadlineMs) return this.#end()
    assertInvariant(this.#awaitedCount > 0, 'each question is answered once', member.id)
    this.#awaitedCount--
    if (answer?.isGranted === false && !this.#wasRefused) this.#refused()
    if (answer === undefined) this.#askLater(member)
    else answered(member.id, answer)
    this.#endIfComplete()
  }

  /** A refusal can come at once, but a vote has to reach the voter's disk first. */
  #refused(): void {
    const { options, state } = this.#server
    const { life, kind, limitMs, lostCount } = this.#parts
    const waitMs = (Math.ceil(options.tickTimeMs / 4) + electionStepMs(options)) * 2 ** lostCount
    this.#wasRefused = true
    const diskMs = kind === QuestionKind.vote ? 2 * state.voteMs : 0
    life.after(Math.min(limitMs, waitMs + diskMs), () => this.#end())
  }

  #askLater(member: Member): void {
    this.#parts.life.after(pollPauseMsMax(this.#server.options), () => {
      this.#asked.delete(member.id)
      if (this.#isOpen) this.ask(member)
    })
  }

  #endIfComplete(): void {
    if (this.#awaitedCount === 0) this.#end()
  }

  #end(): void {
    if (!this.#isOpen || this.#parts.life.isOver) return
    this.#isOpen = false
    this.#parts.ended()
  }
}
