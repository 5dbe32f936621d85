/** An acceptor sends its log to the proposer that has its promise. The log does not change meanwhile: any other activity ends this one. */
import { encode } from '@quorate/protocol/jute/codec'
import type { ReceivedPacket } from '../parts/peers/packet-channel.ts'
import { LogSender } from '../replication/leader/log-sender.ts'
import { Message, welcomeCodec } from '../replication/network/messages.ts'
import type { ChannelHandler } from '../replication/network/peer-channel.ts'
import type { Activity, LogSourceParts, Server } from '../replication/protocol.ts'

export class LogSource implements Activity, ChannelHandler {
  readonly state = 'looking'
  readonly #server: Server
  readonly #parts: LogSourceParts
  readonly #sender: LogSender
  #lastContactMs: number

  constructor(server: Server, parts: LogSourceParts) {
    this.#server = server
    this.#parts = parts
    const { channel } = parts
    this.#lastContactMs = server.ports.clock.nowMs
    this.#sender = new LogSender(server, {
      channel,
      serverId: channel.peerId,
      mayReadDisk: true,
      acceptsStoreFiles: parts.acceptsStoreFiles,
      streaming: () => this.#sender.feed.send(Message.ready, 0),
    })
  }

  start(): void {
    const { state, log, options } = this.#server
    const { channel, life } = this.#parts
    // A snapshot must cover every entry that the proposer shares with this log.
    log.applyUpTo(log.lastZxid)
    channel.handler = this
    channel.send(
      Message.welcome,
      log.lastZxid,
      encode(welcomeCodec, { epoch: state.current.epoch, ...state.identity }),
    )
    life.every(Math.floor(options.tickTimeMs / 2), () => this.#ticked())
  }

  end(): void {
    this.#parts.channel.close()
    this.#sender.close()
  }

  packetReceived(packet: ReceivedPacket): void {
    this.#lastContactMs = this.#server.ports.clock.nowMs
    if (packet.type === Message.position) this.#sender.takePosition(packet)
    else if (packet.type !== Message.alive) this.#parts.channel.unexpected(packet)
  }

  drained(): void {
    this.#sender.feed.drained()
  }

  channelClosed(): void {
    this.#parts.ended()
  }

  #ticked(): void {
    const { options, ports } = this.#server
    if (ports.clock.nowMs - this.#lastContactMs > options.tickTimeMs * options.syncLimit)
      this.#parts.ended()
    else this.#sender.feed.send(Message.ping, 0)
  }
}
