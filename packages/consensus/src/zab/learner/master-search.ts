/**
 * An observer that the leader serves, because no follower did, periodically probes for an observer master. It identifies itself, and a
 * follower that serves observers answers with its leader's epoch. The probe ends there.
 *
 * To switch to that master, the observer restarts its role, which disconnects its clients. So the search backs off after each switch that
 * fails ({@link MasterRotation.searchDelayMs}).
 */
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import type { Dialling, PeerLinkListener } from '../../engine/peer-link.ts'
import { observerJitterMs } from './observer-jitter.ts'
import type { MasterRotation } from './master-rotation.ts'
import {
  type ChannelOwner,
  PacketChannel,
  type ReceivedPacket,
} from '../../parts/peers/packet-channel.ts'
import type { RoleLife } from '../../parts/role-life.ts'
import type { ZabPorts } from '../zab-ports.ts'

export interface MasterSearchParts {
  readonly ports: Pick<ZabPorts, 'dialMaster'>
  readonly life: RoleLife
  readonly masters: MasterRotation
  readonly serverId: number
  readonly leaderId: number
  readonly epoch: number
  /** How long a follower has to answer, ms. */
  readonly answerMs: number
  /** Sends this observer's OBSERVERINFO. */
  readonly introduce: (channel: PacketChannel) => void
  readonly found: (masterId: number) => void
}

export class MasterSearch {
  readonly #parts: MasterSearchParts
  #dialling: Dialling | undefined
  #channel: PacketChannel | undefined

  constructor(parts: MasterSearchParts) {
    this.#parts = parts
    this.#scheduleProbe()
  }

  end(): void {
    this.#dialling?.cancel()
    this.#dialling = undefined
    this.#channel?.close()
    this.#channel = undefined
  }

  /** The delay is jittered, so that observers that reached the leader together leave it one by one. */
  #scheduleProbe(): void {
    const { life, masters, serverId } = this.#parts
    const { searchDelayMs } = masters
    life.after(searchDelayMs + observerJitterMs(serverId, searchDelayMs), () => this.#probe())
  }

  #probe(): void {
    const { ports, masters, leaderId, life, answerMs } = this.#parts
    this.#scheduleProbe()
    const masterId = masters.next(leaderId)
    if (masterId === undefined) return
    this.#dialling = ports.dialMaster(masterId, {
      opened: (link) => {
        this.#dialling = undefined
        const channel = new PacketChannel(link, this.#listener(masterId))
        this.#channel = channel
        life.after(answerMs, () => channel.close())
        return this.#introduced(channel)
      },
      failed: () => (this.#dialling = undefined),
    })
  }

  #introduced(channel: PacketChannel): PeerLinkListener {
    this.#parts.introduce(channel)
    channel.flush()
    return channel
  }

  #listener(masterId: number): ChannelOwner {
    return {
      packetReceived: (packet) => this.#answered(masterId, packet),
      rawReceived: (_bytes, _start, end) => end,
      drained() {},
      channelClosed: () => (this.#channel = undefined),
      outputAppeared() {},
    }
  }

  #answered(masterId: number, { type, zxid }: ReceivedPacket): void {
    const { masters, found } = this.#parts
    const isServing = type === PacketType.leaderInfo && this.#isOfTerm(zxid)
    this.end()
    if (!isServing) return
    masters.searchEnded()
    found(masterId)
  }

  /** Whether the follower is in the current leader's epoch. A follower of another leader may be ahead or behind, so it is ignored. */
  #isOfTerm(zxid: Zxid): boolean {
    return epochOf(zxid) === this.#parts.epoch
  }
}
