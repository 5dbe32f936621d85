/** The {@link LeaderTerm} of Raft and Paxos. After the term has ended, its methods do nothing. */
import {
  counterOf,
  encode,
  ErrorCode,
  makeZxid,
  revalidationReply,
  type SessionId,
  type Zxid,
} from '@quorate/protocol'
import type { LeaderTerm, Learner, Proposal, ReconfigurationRequest } from '../../engine/terms.ts'
import { shareBacklogWith } from '../../parts/liveness/backlogs.ts'
import type { RoleLife } from '../../parts/role-life.ts'
import type { Membership } from '../../quorum/membership.ts'
import { planReconfiguration } from '../../quorum/reconfiguration.ts'
import { unsupportedChange } from '../configurations.ts'
import { Message } from '../network/messages.ts'
import type { Server } from '../protocol.ts'
import type { Peer } from './peer.ts'
import type { Peers } from './peers.ts'
import type { ReadIndex } from './read-index.ts'
import { allowsSlicedEnds } from '../../parts/peers/sliced-ends.ts'

export interface LeadingTermParts {
  readonly epoch: number
  readonly life: RoleLife
  readonly peers: Peers
  readonly reads: ReadIndex
  /** The term is about to end, and proposals are dropped. Their clients lose the connection and retry. */
  readonly isHandingOver: () => boolean
  readonly zxidsExhausted: () => void
  readonly turnEnded: () => void
}

export class LeadingTerm implements LeaderTerm {
  readonly role = 'leading'
  readonly epoch: number
  readonly #server: Server
  readonly #parts: LeadingTermParts
  #planned: Membership | undefined

  constructor(server: Server, parts: LeadingTermParts) {
    this.#server = server
    this.#parts = parts
    this.epoch = parts.epoch
  }

  get lastZxid(): Zxid {
    return this.#server.log.lastZxid
  }

  nextZxid(): Zxid {
    return Math.max(this.lastZxid, makeZxid(this.epoch, 0)) + 1
  }

  submit({ zxid, bytes }: Proposal, membershipText?: string): void {
    const { life, peers, isHandingOver, zxidsExhausted } = this.#parts
    const { log, options, configurations, ports } = this.#server
    if (life.isOver || isHandingOver()) return
    if (zxid !== this.nextZxid())
      throw new Error(`a proposal has zxid ${zxid}; expected ${this.nextZxid()}`)
    if (counterOf(zxid) > options.zxidCounterMax) return zxidsExhausted()
    if (membershipText !== undefined && this.#planned !== undefined)
      configurations.appended(this.#planned)
    this.#planned = undefined
    peers.broadcast(Message.entry, zxid, log.append(zxid, bytes, 0, bytes.length).bytes)
    ports.host.requestTurnEnd()
  }

  turnEnded(): void {
    if (!this.#parts.life.isOver) this.#parts.turnEnded()
  }

  confirmLeadership(confirmed: () => void): void {
    // A handover drops proposals, and a confirmation would claim that they have been delivered.
    if (this.#parts.life.isOver || this.#parts.isHandingOver()) return
    this.#parts.reads.ask(confirmed)
    this.#server.ports.host.requestTurnEnd()
  }

  confirmQuorum(confirmed: () => void): void {
    if (this.#parts.life.isOver) return
    this.#parts.reads.ask(confirmed, -1)
    this.#server.ports.host.requestTurnEnd()
  }

  allowsSlicedEnds(): boolean {
    const { options, configurations } = this.#server
    if (configurations.isChanging) return false
    const learners = this.#parts.peers.all.map(({ serverId, channel }) => ({
      serverId,
      capabilities: channel.capabilities,
    }))
    return allowsSlicedEnds(options.serverId, configurations.committed, learners)
  }

  answerSync(learner: Learner): void {
    this.#answer(learner, Message.sync)
  }

  answerRevalidation(learner: Learner, session: SessionId, isValid: boolean): void {
    this.#answer(learner, Message.revalidate, encode(revalidationReply, { session, isValid }))
  }

  shareBacklog(isBehind: boolean): boolean {
    const { life, peers } = this.#parts
    const bytesMax = this.#server.ports.host.backlogBytesMax
    return !life.isOver && shareBacklogWith(peers.all, isBehind, this.#hasPromptQuorum, bytesMax)
  }

  readonly #hasPromptQuorum = (): boolean =>
    this.#parts.peers.isQuorum((peer) => peer.isInSync && !peer.backlog.isReported)

  planReconfiguration(request: ReconfigurationRequest): string | number {
    const { configurations, options, channels, state } = this.#server
    if (!options.reconfigEnabled) return ErrorCode.ReconfigDisabled
    if (configurations.isChanging) return ErrorCode.ReconfigInProgress
    const plan = planReconfiguration(configurations.committed, request, options)
    if ('error' in plan) return plan.error
    const { membership } = plan
    if (channels.grants.refusesChange(membership)) return ErrorCode.NewConfigNoQuorum
    const unsupported = unsupportedChange(configurations.committed, membership)
    if (unsupported !== undefined) {
      const message = `The ${state.current.engine} engine refused a reconfiguration: ${unsupported}.`
      channels.reports.report({ level: 'warn', code: 'RECONFIG_REFUSED', message })
      return ErrorCode.BadArguments
    }
    if (!this.#parts.peers.isQuorum((peer) => peer.isInSync, membership.quorums))
      return ErrorCode.NewConfigNoQuorum
    this.#planned = membership
    return membership.text
  }

  /** Sends pending commits first, so that the learner has applied everything delivered so far when it gets the answer. */
  #answer(learner: Learner, type: number, data?: Uint8Array): void {
    const { channel, feed } = learner as Peer
    if (channel.packets.isOver) return
    this.#parts.peers.sendCommit()
    feed.send(type, 0, data)
  }
}
