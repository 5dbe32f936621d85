/** One connection between two servers. No message reaches the handler before the peer's hello has been checked. */
import { encode } from '@quorate/protocol/jute/codec'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { PeerLink } from '../../engine/peer-link.ts'
import { serverOfLearner } from '../../parts/peers/diskless-id.ts'
import { busyHeartbeat } from '../../parts/liveness/heartbeats.ts'
import {
  type ChannelOwner,
  PacketChannel,
  type ReceivedPacket,
} from '../../parts/peers/packet-channel.ts'
import { type Hello, helloCodec, Message, wireVersion } from './messages.ts'

export interface ChannelHandler {
  packetReceived(packet: ReceivedPacket): void
  rawReceived?(bytes: Uint8Array, start: number, end: number): number
  drained?(): void
  /** Not called after {@link PeerChannel.close}. */
  channelClosed(reason: string): void
}

export interface ChannelManager {
  /** The packet type of this engine's hello. */
  readonly greeting: number
  hello(): Hello
  /** @returns the peer's hello, or the reason why it is refused */
  check(packet: ReceivedPacket, dialledId: number | undefined): Hello | string
  outputAppeared(channel: PeerChannel): void
  handshakeEnded(channel: PeerChannel): void
}

/** Anyone can connect, so little is buffered for an unknown peer. */
const helloLimits = { dataLengthMax: 1_024, authinfoCountMax: 0 }
/** The election port allows larger packets, because a request carries the text of a configuration. */
const electionLimits = { dataLengthMax: 524_288, authinfoCountMax: 0 }

export class PeerChannel implements ChannelOwner {
  readonly packets: PacketChannel
  /** −1 until the hello has arrived. */
  peerId = -1
  capabilities = 0
  handler: ChannelHandler
  readonly #manager: ChannelManager
  readonly #dialledId: number | undefined

  /** @param dialledId the server that this one has dialled; undefined for an accepted connection */
  constructor(
    link: PeerLink,
    manager: ChannelManager,
    handler: ChannelHandler,
    dialledId?: number,
  ) {
    this.packets = new PacketChannel(link, this, helloLimits)
    this.handler = handler
    this.#manager = manager
    this.#dialledId = dialledId
    if (dialledId !== undefined) this.#sendHello()
  }

  send(type: number, zxid: Zxid, data?: Uint8Array): void {
    this.packets.send(type, zxid, data)
  }

  /** See `Engine.keepAlive`. Rounds start at 1, so the ping confirms nothing. */
  keepAlive(hasHeartbeats: boolean): void {
    if (hasHeartbeats) this.packets.keepAlive(Message.heartbeat, busyHeartbeat)
    else this.packets.keepAlive(Message.ping, 0)
  }

  /** Output that is already buffered is still sent. The handler is not notified. */
  close(): void {
    this.packets.close()
    this.#manager.handshakeEnded(this)
  }

  /** Closes the connection and notifies the handler. */
  fail(reason: string): void {
    if (this.packets.isOver) return
    this.close()
    this.handler.channelClosed(reason)
  }

  unexpected({ type }: ReceivedPacket): void {
    this.fail(`it sent an unexpected message of type ${type}`)
  }

  packetReceived(packet: ReceivedPacket): void {
    if (this.peerId !== -1) return this.handler.packetReceived(packet)
    // A refused peer gets a hello too, so that it can log the reason.
    if (this.#dialledId === undefined && packet.type === this.#manager.greeting) this.#sendHello()
    const verdict = this.#manager.check(packet, this.#dialledId)
    if (typeof verdict === 'string') return this.fail(verdict)
    if (this.#dialledId === undefined && !this.packets.mayClaim(serverOfLearner(verdict.serverId)))
      return this.fail(`its credentials are not valid for server ${verdict.serverId}`)
    this.peerId = verdict.serverId
    this.capabilities = verdict.capabilities ?? 0
    this.packets.limit(electionLimits)
  }

  rawReceived(bytes: Uint8Array, start: number, end: number): number {
    return this.handler.rawReceived?.(bytes, start, end) ?? end
  }

  drained(): void {
    this.handler.drained?.()
  }

  channelClosed(reason: string): void {
    this.#manager.handshakeEnded(this)
    this.handler.channelClosed(reason)
  }

  outputAppeared(): void {
    this.#manager.outputAppeared(this)
  }

  #sendHello(): void {
    this.send(this.#manager.greeting, wireVersion, encode(helloCodec, this.#manager.hello()))
  }
}
