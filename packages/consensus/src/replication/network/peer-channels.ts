/** Opens and accepts this server's connections, checks each peer's identity, and flushes output once per event-loop iteration. */
import { PeerCapability } from '@quorate/protocol/peer/learner-records'
import type { PeerPort } from '../../engine/engine.ts'
import type { EngineOptions } from '../../engine/engine-options.ts'
import type { EnginePorts } from '../../engine/engine-ports.ts'
import type { Appointment, Dialling, PeerLink, PeerLinkListener } from '../../engine/peer-link.ts'
import {
  engineMismatch,
  engineOfGreeting,
  greetingByEngine,
  refusingOtherEngines,
} from '../../parts/peers/engine-greeting.ts'
import type { ReceivedPacket } from '../../parts/peers/packet-channel.ts'
import { RivalGate, rivalReason } from '../../parts/peers/rival-gate.ts'
import { ReachLimit } from '../../parts/liveness/reach-watch.ts'
import { ReportLimiter } from '../../parts/report-limiter.ts'
import type { Member } from '../../quorum/membership.ts'
import type { DurableState } from '../durable-state.ts'
import { type ClusterIdentity, dataOf, type Hello, helloCodec, wireVersion } from './messages.ts'
import { type ChannelHandler, type ChannelManager, PeerChannel } from './peer-channel.ts'
import { isMember, unidentifiedMax } from '../../parts/peers/peer-limits.ts'
import { peerTooOld } from '../../parts/peers/old-peer.ts'

export class PeerChannels implements ChannelManager {
  readonly greeting: number
  readonly reports: ReportLimiter
  readonly rivals: RivalGate
  readonly reachLimit: ReachLimit
  readonly #options: EngineOptions
  readonly #ports: EnginePorts
  readonly #state: DurableState
  readonly #handshakes = new Map<PeerChannel, Appointment>()
  readonly #unflushed = new Set<PeerChannel>()

  constructor(options: EngineOptions, ports: EnginePorts, state: DurableState) {
    this.rivals = new RivalGate(options, ports, ports.log)
    this.reachLimit = new ReachLimit(options)
    this.#options = options
    this.#ports = ports
    this.#state = state
    this.greeting = greetingByEngine[state.current.engine]
    this.reports = new ReportLimiter(ports)
  }

  /** @param introduced receives the first message after the hello, and sets the channel's handler or closes it */
  accept(
    link: PeerLink,
    introduced: (channel: PeerChannel, packet: ReceivedPacket) => void,
  ): PeerLinkListener {
    const [oldest] = this.#handshakes.keys()
    if (this.#handshakes.size >= unidentifiedMax) oldest?.close()
    const channel: PeerChannel = new PeerChannel(link, this, {
      packetReceived: (packet) => {
        this.handshakeEnded(channel)
        introduced(channel, packet)
      },
      channelClosed: (reason) => this.reportClosed(channel, reason),
    })
    const { electionHandshakeTimeoutMs: timeoutMs } = this.#options
    this.#handshakes.set(
      channel,
      this.#ports.clock.after(timeoutMs, () => channel.close()),
    )
    const { engine } = this.#state.current
    return refusingOtherEngines(engine, link, channel.packets, (peer) =>
      this.reports.report(engineMismatch(engine, peer)),
    )
  }

  /** A failed attempt is reported to the handler as a closed channel. */
  dial(
    port: PeerPort,
    member: Member,
    handler: ChannelHandler,
    opened: (channel: PeerChannel) => void,
  ): Dialling {
    const isKnown = isMember(this.#ports.memberships, member.id)
    const addresses = port === 'quorum' ? member.quorumAddresses : member.electionAddresses
    const listener = {
      opened: (link: PeerLink): PeerLinkListener => {
        const channel = new PeerChannel(link, this, handler, member.id)
        opened(channel)
        return channel.packets
      },
      failed: (reason: string): void => handler.channelClosed(reason),
    }
    return this.reachLimit.timing(this.#ports)(port, member.id, listener, isKnown ? [] : addresses)
  }

  /** Whether the peer belongs to another ensemble. If so, that is logged. */
  isForeign(serverId: number, peer: ClusterIdentity): boolean {
    if (!this.#hasOtherId(peer)) return false
    const { clusterId } = this.#state.identity
    this.reports.report({
      level: 'error',
      code: 'PEER_CLUSTER_MISMATCH',
      message: `Refused server ${serverId}: it belongs to another ensemble. Its consensus ID is ${peer.clusterId}, and this server's is ${clusterId}. Check the server.N lines and the data directories of both.`,
      fields: { serverId, clusterId, peerClusterId: peer.clusterId },
    })
    return true
  }

  reportClosed({ peerId }: PeerChannel, reason: string): void {
    const who = peerId === -1 ? 'an unknown peer' : `server ${peerId}`
    this.reports.report({
      level: 'debug',
      code: 'PEER_DISCONNECTED',
      message: `the connection from ${who} closed: ${reason}`,
    })
  }

  flush(): void {
    for (const channel of this.#unflushed) channel.packets.flush()
    this.#unflushed.clear()
  }

  stop(): void {
    for (const channel of this.#handshakes.keys()) channel.close()
  }

  hello(): Hello {
    return {
      serverId: this.#options.serverId,
      ...this.#state.identity,
      capabilities: PeerCapability.grants | PeerCapability.earlyCommits,
      lineage: this.#ports.log.lineage,
    }
  }

  check(packet: ReceivedPacket, dialledId: number | undefined): Hello | string {
    const { engine } = this.#state.current
    if (packet.type !== this.greeting) {
      const peer = engineOfGreeting(packet.type)
      if (peer === undefined) return this.#refuse('its first message is not a handshake')
      this.reports.report(engineMismatch(engine, peer))
      return `it runs the ${peer} engine`
    }
    if (packet.zxid !== wireVersion)
      return this.#refuse(
        `it uses version ${packet.zxid} of the ${engine} protocol, and this server version ${wireVersion}`,
      )
    const hello = dataOf(helloCodec, packet)
    const { serverId } = hello
    const isForeign = this.#hasOtherId(hello)
    const hasForked = this.rivals.heard(serverId, hello.lineage, isForeign)
    if (this.isForeign(serverId, hello)) return 'it belongs to another ensemble'
    if (hasForked) return rivalReason
    if (serverId === this.#options.serverId)
      return this.#refuse('it has the same ID as this server; give each server a unique myid')
    if (dialledId !== undefined && serverId !== dialledId)
      return this.#refuse(
        `server ${serverId} answered at the address of server ${dialledId}; check the server.N lines`,
      )
    // A peer without this capability would serve every node to everyone, whatever the grants say.
    if (((hello.capabilities ?? 0) & PeerCapability.grants) !== 0) return hello
    this.reports.report(peerTooOld(serverId))
    return 'its release of Quorate is too old'
  }

  outputAppeared(channel: PeerChannel): void {
    this.#unflushed.add(channel)
    this.#ports.host.requestTurnEnd()
  }

  handshakeEnded(channel: PeerChannel): void {
    this.#handshakes.get(channel)?.cancel()
    this.#handshakes.delete(channel)
  }

  #hasOtherId(peer: ClusterIdentity): boolean {
    const { clusterId, isClusterFinal } = this.#state.identity
    return isClusterFinal && peer.isClusterFinal && peer.clusterId !== clusterId
  }

  #refuse(reason: string): string {
    this.reports.report({
      level: 'warn',
      code: 'PEER_REFUSED',
      message: `Refused a peer: ${reason}.`,
    })
    return reason
  }
}
