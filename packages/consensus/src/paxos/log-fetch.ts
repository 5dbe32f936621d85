/** A proposer copies the log that it adopts from the acceptor that holds it. A promise only describes that log, which may be large. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { ReceivedPacket } from '../parts/peers/packet-channel.ts'
import type { RoleLife } from '../parts/role-life.ts'
import type { Member } from '../quorum/membership.ts'
import { candidacyLimitMs } from '../replication/election/timing.ts'
import { LogReceiver, type ReceiverOwner } from '../replication/follower/log-receiver.ts'
import { hex, Message } from '../replication/network/messages.ts'
import type { PeerChannel } from '../replication/network/peer-channel.ts'
import type { Server } from '../replication/protocol.ts'

export interface LogFetchParts {
  readonly life: RoleLife
  readonly ballot: number
  readonly source: Member
  readonly port: 'quorum' | 'election'
  /** The end of the log, according to the promise. */
  readonly lastZxid: Zxid
  /** This server's log is equal to the source's, and durable. */
  readonly fetched: () => void
  readonly failed: () => void
}

export class LogFetch implements ReceiverOwner {
  readonly isServing = false
  readonly hasHeartbeats = false
  readonly #server: Server
  readonly #parts: LogFetchParts
  readonly #receiver: LogReceiver

  constructor(server: Server, parts: LogFetchParts) {
    this.#server = server
    this.#parts = parts
    const { life, source, ballot } = parts
    const join = {
      epoch: ballot,
      isFetch: true,
      isObserver: false,
      isDiskless: false,
      isJoining: false,
    }
    this.#receiver = new LogReceiver(server, { life, source, join, owner: this, port: parts.port })
  }

  /** Whether the transfer has advanced recently. Other servers wait for this proposer only while it has. */
  get isProgressing(): boolean {
    const { ports, options } = this.#server
    return ports.clock.nowMs - this.#receiver.progressedMs < candidacyLimitMs(options)
  }

  start(): void {
    const { source, lastZxid } = this.#parts
    this.#server.ports.report({
      level: 'info',
      code: 'HISTORY_FETCHING',
      message: `fetching the log of server ${source.id}, which ends at zxid ${hex(lastZxid)}`,
      fields: { serverId: source.id, lastZxid },
    })
    this.#receiver.start()
  }

  end(): void {
    this.#receiver.end()
  }

  welcomed(_welcome: unknown, lastZxid: Zxid): void {
    if (lastZxid === this.#parts.lastZxid) this.#receiver.beginMatching()
    else this.failed('', 'its log has changed since its promise')
  }

  /** Nothing is acknowledged in phase 1. */
  durable(): void {}

  committed(zxid: Zxid): void {
    this.#server.log.applyUpTo(zxid)
  }

  messageReceived(packet: ReceivedPacket, channel: PeerChannel): void {
    const { log } = this.#server
    const { life, lastZxid, fetched } = this.#parts
    if (packet.type === Message.ping) return channel.send(Message.alive, 0)
    const isComplete = this.#receiver.phase === 'streaming' && log.lastZxid === lastZxid
    if (packet.type !== Message.ready || !isComplete) return channel.unexpected(packet)
    this.#receiver.end()
    life.run((done) => log.syncs.flush(done), fetched)
  }

  failed(_code: string, reason: string): void {
    const { life, source, failed } = this.#parts
    if (life.isOver) return
    const message = `cannot fetch the log of server ${source.id}: ${reason}`
    this.#server.channels.reports.report({ level: 'warn', code: 'HISTORY_FETCH_FAILED', message })
    failed()
  }
}
