/** The packets that extend a learner's ledger: proposals and commits, both during synchronisation and afterwards. */
import {
  decodeDesignatedLeader,
  designatedLeaderLength,
} from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import type { ReceivedPacket } from '../../parts/peers/packet-channel.ts'
import type { ProposalWindow } from '../../parts/log/proposal-window.ts'
import type { RoleLife } from '../../parts/role-life.ts'
import type { LearnedLedger } from './learned-ledger.ts'
import type { LearnedMembership } from './learned-membership.ts'

export interface LedgerPacketsParts {
  readonly life: RoleLife
  readonly window: ProposalWindow
  readonly ledger: LearnedLedger
  readonly membership: LearnedMembership
}

export class LedgerPackets {
  /** The next leader, while the reconfiguration that names it is delivered. */
  designatedLeader: number | undefined
  readonly #parts: LedgerPacketsParts
  readonly #ledger: LearnedLedger

  constructor(parts: LedgerPacketsParts) {
    this.#parts = parts
    this.#ledger = parts.ledger
  }

  /** @returns whether the packet was one of these */
  take(packet: ReceivedPacket): boolean {
    const { type, zxid, bytes, start, end } = packet
    switch (type) {
      case PacketType.proposal:
        this.#ledger.log(zxid, bytes, start, end)
        return true
      case PacketType.commit:
        this.#ledger.commit(zxid)
        return true
      case PacketType.commitAndActivate:
        this.#commitAndActivate(packet)
        return true
      case PacketType.inform:
        this.#ledger.inform(zxid, bytes, start, end)
        return true
      case PacketType.informAndActivate:
        this.#informAndActivate(packet)
        return true
      default:
        return false
    }
  }

  #commitAndActivate({ zxid, bytes, start, end }: ReceivedPacket): void {
    const designated = decodeDesignatedLeader(bytes, start, end)
    this.designatedLeader = designated
    this.#ledger.commitOne(zxid)
    this.designatedLeader = undefined
    if (!this.#parts.life.isOver) this.#parts.membership.reconfigured(designated)
  }

  #informAndActivate({ zxid, bytes, start, end }: ReceivedPacket): void {
    const designated = decodeDesignatedLeader(bytes, start, end)
    this.#ledger.inform(zxid, bytes, start + designatedLeaderLength, end)
    // The transaction was not delivered if it came after a gap.
    const isDelivered = this.#parts.window.lastDelivered >= zxid
    if (isDelivered && !this.#parts.life.isOver) this.#parts.membership.reconfigured(designated)
  }
}
