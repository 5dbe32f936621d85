/** The {@link LearnerTerm} of Raft and Paxos. It ends with its connection, so requests arrive in order and none is lost within it. */
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { revalidationRequest, writeRequestPacket } from '@quorate/protocol/peer/learner-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ForwardedRequest, LearnerTerm } from '../../engine/terms.ts'
import type { BacklogExchange } from '../../parts/liveness/backlogs.ts'
import type { PacketChannel } from '../../parts/peers/packet-channel.ts'
import { receiptSession } from '../../parts/liveness/touch-reports.ts'
import { Message } from '../network/messages.ts'

export interface FollowingTermParts extends Pick<LearnerTerm, 'role' | 'epoch' | 'leaderId'> {
  readonly hasKeeperWrites: boolean
  readonly hasLongMultis: boolean
  readonly hasExpiryGrace: boolean
  readonly packets: PacketChannel
  readonly backlog: BacklogExchange
  readonly sendTouches: () => void
  readonly turnEnded: () => void
}

export class FollowingTerm implements LearnerTerm {
  /** Only Zab has observer masters. */
  readonly hasChangedMaster = false
  readonly role: LearnerTerm['role']
  readonly epoch: number
  readonly leaderId: number
  readonly hasConfirmedSync = true
  /** Every learner has its own connection to the leader, which therefore knows where each session is. */
  readonly fencesMoves = true
  readonly isLeaderBefore35 = false
  readonly hasKeeperWrites: boolean
  readonly hasLongMultis: boolean
  readonly hasExpiryGrace: boolean
  readonly #packets: PacketChannel
  readonly #backlog: BacklogExchange
  readonly #sendTouches: () => void
  readonly #turnEnded: () => void

  constructor(parts: FollowingTermParts) {
    const { role, epoch, leaderId, packets, backlog, turnEnded } = parts
    this.hasKeeperWrites = parts.hasKeeperWrites
    this.hasLongMultis = parts.hasLongMultis
    this.hasExpiryGrace = parts.hasExpiryGrace
    this.#sendTouches = parts.sendTouches
    this.role = role
    this.epoch = epoch
    this.leaderId = leaderId
    this.#packets = packets
    this.#backlog = backlog
    this.#turnEnded = turnEnded
  }

  turnEnded(): void {
    if (!this.#packets.isOver) this.#turnEnded()
  }

  forward(request: ForwardedRequest): void {
    if (!this.#packets.isOver) writeRequestPacket(this.#packets.writer, request, request.identities)
  }

  sync(request: ForwardedRequest): void {
    this.forward({ ...request, type: OpCode.sync })
  }

  shareBacklog(isBehind: boolean): boolean {
    this.#backlog.send(this.#packets, isBehind)
    return this.#backlog.isReported
  }

  reportTouches(): void {
    if (this.#packets.isOver) return
    this.#sendTouches()
    this.revalidate(receiptSession, 0)
  }

  revalidate(session: SessionId, timeoutMs: number): void {
    this.#packets.send(Message.revalidate, 0, encode(revalidationRequest, { session, timeoutMs }))
  }
}
