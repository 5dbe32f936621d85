/** A server that asks for votes in a new term (section 5.2 of the Raft paper). Its own vote is on disk before it asks. */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { newClusterId } from '../engine/hard-state.ts'
import { Poll } from '../replication/election/poll.ts'
import { candidacyLimitMs } from '../replication/election/timing.ts'
import { type Answer, QuestionKind } from '../replication/network/messages.ts'
import type { Activity, CampaignParts, Server } from '../replication/protocol.ts'

export class Candidate implements Activity {
  readonly state = 'looking'
  readonly #server: Server
  readonly #parts: CampaignParts
  readonly #votes = new Set<number>()
  #poll: Poll | undefined
  /** Other servers wait for the winner's last write until then, so a disk that hangs does not block them. */
  #claimsUntilMs = -Infinity

  constructor(server: Server, parts: CampaignParts) {
    this.#server = server
    this.#parts = parts
  }

  get isCampaigning(): boolean {
    if (this.#server.ports.clock.nowMs < this.#claimsUntilMs) return true
    return this.#poll?.isOpen === true
  }

  start(): void {
    const { state, options } = this.#server
    state.vote(this.#parts.epoch, options.serverId)
    state.whenDurable(() => this.#requestVotes())
  }

  #requestVotes(): void {
    const { options, configurations } = this.#server
    const { life, lost, lostCount } = this.#parts
    if (life.isOver) return
    this.#poll = new Poll(this.#server, {
      life,
      kind: QuestionKind.vote,
      limitMs: candidacyLimitMs(options),
      lostCount,
      answered: (from, answer) => this.#answered(from, answer),
      ended: lost,
    })
    this.#poll.askVoters(configurations.latest)
    this.#count(options.serverId)
  }

  #answered(from: number, { isGranted, sender }: Answer): void {
    if (sender.epoch > this.#parts.epoch || sender.leaderId !== -1) this.#parts.lost()
    else if (isGranted) this.#count(from)
  }

  #count(voterId: number): void {
    const { state, ports, configurations } = this.#server
    assertInvariant(state.current.epoch === this.#parts.epoch, 'votes count only in their term')
    this.#votes.add(voterId)
    if (!configurations.latest.quorums.isQuorum((id) => this.#votes.has(id))) return
    this.#poll?.close()
    // Without a consensus ID, this is the first leader: the winner would otherwise have an earlier leader's no-op and consensus ID.
    if (state.current.clusterId === '')
      state.update({ clusterId: newClusterId(() => ports.random()) })
    this.#claimsUntilMs = ports.clock.nowMs + 2 * state.voteMs
    state.whenDurable(this.#parts.won)
  }
}
