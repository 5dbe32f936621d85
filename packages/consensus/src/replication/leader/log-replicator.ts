/** Carries out the proposals and answers of a leader's term in Raft and Paxos. */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Learner, Proposal } from '../../engine/terms.ts'
import type { Replicator } from '../../parts/leading/replicator.ts'
import type { Membership } from '../../quorum/membership.ts'
import { unsupportedChange } from '../configurations.ts'
import { Message } from '../network/messages.ts'
import type { Server } from '../protocol.ts'
import type { Peer } from './peer.ts'
import type { Peers } from './peers.ts'

export class LogReplicator implements Replicator {
  readonly #server: Server
  readonly #peers: Peers

  constructor(server: Server, peers: Peers) {
    this.#server = server
    this.#peers = peers
  }

  get learners(): readonly Peer[] {
    return this.#peers.all
  }

  get hasPendingReconfiguration(): boolean {
    return this.#server.configurations.isChanging
  }

  isQuorum(isIn: (serverId: number) => boolean): boolean {
    return this.#server.configurations.latest.quorums.isQuorum(isIn)
  }

  isInSync(serverId: number): boolean {
    return (
      serverId === this.#server.options.serverId || this.#peers.get(serverId)?.isInSync === true
    )
  }

  /** An observer acknowledges like a voter, so {@link isInSync} covers it. */
  isPromotable(): boolean {
    return false
  }

  refusesChange(membership: Membership): boolean {
    const { configurations, channels, state } = this.#server
    const unsupported = unsupportedChange(configurations.committed, membership)
    if (unsupported === undefined) return false
    const message = `The ${state.current.engine} engine refused a reconfiguration: ${unsupported}.`
    channels.reports.report({ level: 'warn', code: 'RECONFIG_REFUSED', message })
    return true
  }

  propose({ zxid, bytes }: Proposal, membership: Membership | undefined): void {
    const { log, configurations } = this.#server
    if (membership !== undefined) {
      assertInvariant(!configurations.isChanging, 'one reconfiguration is pending at a time', zxid)
      configurations.appended(membership)
    }
    this.#peers.sendEntry(log.append(zxid, bytes, 0, bytes.length))
  }

  answerSync(learner: Learner): void {
    this.#answer(learner as Peer, Message.sync)
  }

  answerRevalidation(learner: Learner, reply: Uint8Array): void {
    this.#answer(learner as Peer, Message.revalidate, reply)
  }

  #answer({ isGone, feed }: Peer, type: number, data?: Uint8Array): void {
    if (isGone) return
    this.#peers.sendCommit()
    feed.send(type, 0, data)
  }
}
