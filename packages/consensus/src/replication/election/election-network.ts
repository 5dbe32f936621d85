/**
 * Questions and answers on the election port. A server asks on a connection that it has dialled itself, so two servers have up to
 * two connections and never need to agree on which one to keep.
 */
import { encode } from '@quorate/protocol/jute/codec'
import type { EngineOptions } from '../../engine/engine-options.ts'
import type { EnginePorts } from '../../engine/engine-ports.ts'
import type { Dialling, PeerLink, PeerLinkListener } from '../../engine/peer-link.ts'
import type { ReceivedPacket } from '../../parts/peers/packet-channel.ts'
import { rivalReason } from '../../parts/peers/rival-gate.ts'
import type { Member } from '../../quorum/membership.ts'
import {
  type Answer,
  answerCodec,
  dataOf,
  Message,
  type Question,
  questionCodec,
  type ServerState,
} from '../network/messages.ts'
import type { PeerChannel } from '../network/peer-channel.ts'
import type { PeerChannels } from '../network/peer-channels.ts'
import { isMember, nonMembersMax } from '../../parts/peers/peer-limits.ts'

/** A peer that asks but does not read the answers is disconnected. */
const unreadBytesMax = 1_048_576
/** The longest wait before a silent connection is dialled again. */
const patienceTicksMax = 4
/** The most by which a request's epoch may exceed the known one. Epochs are finite, so one corrupt request must not exhaust them. */
const epochJumpMax = 65_536

export interface ElectionListener {
  /** The highest epoch that this server knows of; undefined if it has never stored one. */
  knownEpoch(): number | undefined
  /** A server that cannot reach the quorum port asks for the log. */
  joined(channel: PeerChannel, packet: ReceivedPacket): void
  asked(from: number, question: Question, answer: (answer: Answer) => void): void
  /** Called for every request and response from a member, or from a server that has a final consensus ID. */
  heard(from: number, sender: ServerState): void
}

/** Receives the answer, or undefined if the connection fails first. */
export type Answered = (answer: Answer | undefined) => void

interface Outbound {
  dialling?: Dialling
  channel?: PeerChannel
  /** Only the latest question is awaited. */
  pending?:
    | { readonly id: number; readonly question: Question; readonly answered: Answered }
    | undefined
  /** Since when questions have gone unanswered. */
  silentSinceMs?: number | undefined
  /** How long to wait for an answer before redialling. It doubles with each redial, so that a slow connection can still succeed. */
  patienceTicks: number
}

export class ElectionNetwork {
  readonly lastContactMsByServerId: Map<number, number> = new Map()
  readonly #options: EngineOptions
  readonly #ports: EnginePorts
  readonly #channels: PeerChannels
  readonly #listener: ElectionListener
  readonly #outboundById = new Map<number, Outbound>()
  readonly #inboundById = new Map<number, PeerChannel>()
  #questionCount = 0

  constructor(
    options: EngineOptions,
    ports: EnginePorts,
    channels: PeerChannels,
    listener: ElectionListener,
  ) {
    this.#options = options
    this.#ports = ports
    this.#channels = channels
    this.#listener = listener
  }

  /** `answered` is never called during this call, and not at all once the same server is asked again. */
  ask(member: Member, question: Question, answered: Answered): void {
    const pending = { id: ++this.#questionCount, question, answered }
    const { nowMs } = this.#ports.clock
    const known = this.#outboundById.get(member.id)
    if (known === undefined)
      return this.#connect(member, { pending, silentSinceMs: nowMs, patienceTicks: 1 })
    known.silentSinceMs ??= nowMs
    if (nowMs - known.silentSinceMs < known.patienceTicks * this.#options.tickTimeMs) {
      known.pending = pending
      return send(known)
    }
    // After a power loss or a partition, a connection can look open but be dead.
    disconnect(known)
    const patienceTicks = Math.min(2 * known.patienceTicks, patienceTicksMax)
    this.#connect(member, { pending, silentSinceMs: nowMs, patienceTicks })
  }

  accept(link: PeerLink): PeerLinkListener {
    return this.#channels.accept(link, (channel, first) => {
      if (first.type === Message.join) return this.#listener.joined(channel, first)
      const { peerId } = channel
      if (!isMember(this.#ports.memberships, peerId) && this.#nonMemberCount >= nonMembersMax)
        return channel.close()
      this.#inboundById.get(peerId)?.close()
      this.#inboundById.set(peerId, channel)
      channel.handler = {
        packetReceived: (packet) => this.#takeQuestion(channel, packet),
        channelClosed: (reason) => {
          this.#inboundById.delete(peerId)
          this.#channels.reportClosed(channel, reason)
        },
      }
      this.#takeQuestion(channel, first)
    })
  }

  stop(): void {
    for (const outbound of this.#outboundById.values()) disconnect(outbound)
    for (const channel of this.#inboundById.values()) channel.close()
    this.#outboundById.clear()
    this.#inboundById.clear()
  }

  #connect(member: Member, outbound: Outbound): void {
    const { id } = member
    this.#outboundById.set(id, outbound)
    const handler = {
      packetReceived: (packet: ReceivedPacket): void => this.#takeAnswer(outbound, packet),
      channelClosed: (reason: string): void => {
        this.#outboundById.delete(id)
        const { pending } = outbound
        if (pending === undefined) return
        this.#channels.reports.report({
          level: 'info',
          code: 'ELECTION_CONNECT_FAILED',
          message: `cannot reach the election port of server ${id}: ${reason}`,
          fields: { serverId: id },
        })
        this.#ports.clock.after(0, () => pending.answered(undefined))
      },
    }
    outbound.dialling = this.#channels.dial('election', member, handler, (channel) => {
      outbound.channel = channel
      send(outbound)
    })
  }

  #takeAnswer(outbound: Outbound, packet: ReceivedPacket): void {
    const channel = outbound.channel!
    if (packet.type !== Message.answer) return channel.unexpected(packet)
    const answer = dataOf(answerCodec, packet)
    if (!this.#hear(channel, answer.sender)) return
    outbound.silentSinceMs = undefined
    outbound.patienceTicks = 1
    const { pending } = outbound
    if (pending?.id !== packet.zxid) return
    outbound.pending = undefined
    pending.answered(answer)
  }

  #takeQuestion(channel: PeerChannel, packet: ReceivedPacket): void {
    if (packet.type !== Message.question) return channel.unexpected(packet)
    if (channel.packets.queuedBytes > unreadBytesMax)
      return channel.fail('it does not read the answers')
    const question = dataOf(questionCodec, packet)
    if (!this.#isPlausible(channel, question.sender) || !this.#hear(channel, question.sender))
      return
    const { zxid: id } = packet
    this.#listener.asked(channel.peerId, question, (answer) =>
      channel.send(Message.answer, id, encode(answerCodec, answer)),
    )
  }

  /** Refuses a sender whose epoch is implausibly high. If this server really is that far behind, its own polls will tell it. */
  #isPlausible(channel: PeerChannel, sender: ServerState): boolean {
    const known = this.#listener.knownEpoch()
    if (known === undefined || sender.epoch <= known + epochJumpMax) return true
    // If the peer belongs to another ensemble, `isForeign` logs that instead, as the more useful explanation.
    if (!this.#channels.isForeign(channel.peerId, sender))
      this.#channels.reports.report({
        level: 'warn',
        code: 'PEER_REFUSED',
        message: `Refused server ${channel.peerId}: it claims epoch ${sender.epoch}, and the highest epoch known here is ${known}.`,
      })
    channel.fail('its epoch is implausible')
    return false
  }

  /** Checks the consensus ID on every message, because either side may have learned its final one since the handshake. */
  #hear(channel: PeerChannel, sender: ServerState): boolean {
    const { peerId } = channel
    if (this.#channels.isForeign(peerId, sender)) {
      channel.fail('it belongs to another ensemble')
      return false
    }
    if (this.#channels.rivals.excludes(peerId)) {
      channel.fail(rivalReason)
      return false
    }
    if (isMember(this.#ports.memberships, peerId))
      this.lastContactMsByServerId.set(peerId, this.#ports.clock.nowMs)
    if (isMember(this.#ports.memberships, peerId) || sender.isClusterFinal)
      this.#listener.heard(peerId, sender)
    return true
  }

  get #nonMemberCount(): number {
    return [...this.#inboundById.keys()].filter((id) => !isMember(this.#ports.memberships, id))
      .length
  }
}

function send({ channel, pending }: Outbound): void {
  if (pending !== undefined)
    channel?.send(Message.question, pending.id, encode(questionCodec, pending.question))
}

function disconnect({ dialling, channel }: Outbound): void {
  if (channel === undefined) dialling?.cancel()
  else channel.close()
}
