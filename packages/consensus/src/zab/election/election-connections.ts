/**
 * The connections of the election port: at most one between any two servers.
 *
 * 1. Only a connection opened by the server with the higher ID is kept. A server that dials a higher ID sends its own ID and closes the
 *    connection; the peer connects back to the advertised addresses (ZOOKEEPER-2164).
 * 2. Only the newest notification is queued for each peer. A new connection starts with it, or else with the last one sent, which may have
 *    been lost with an earlier connection (ZOOKEEPER-481).
 * 3. A peer is dialled only on request or when there is a notification to send, with one attempt in flight per peer. One peer never delays
 *    another (ZOOKEEPER-3756).
 * 4. A connection can look healthy but be dead, because the peer has rebooted or a middlebox has dropped it. So a new connection from a
 *    peer replaces the old one, and a peer that stays silent through repeated notifications is dialled again.
 * 5. A limited number of servers outside the membership are accepted, because they may be about to join.
 */
import { type ElectionHello, encodeElectionHello } from '@quorate/protocol/peer/election-hello'
import type { ElectionRefusal } from '@quorate/protocol/peer/election-refusal'
import { type Notification, PeerState } from '@quorate/protocol/peer/notification'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type {
  Appointment,
  Clock,
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from '../../engine/peer-link.ts'
import type { HostPort } from '../../quorum/membership.ts'
import type { ElectionTransport } from '../zab-ports.ts'
import type { EngineReport, MembershipStore } from '../../engine/engine-ports.ts'
import { ElectionLink, type ElectionLinkOwner } from './election-link.ts'
import { isMember, nonMembersMax, unidentifiedMax } from '../../parts/peers/peer-limits.ts'

/** When a peer dials this server, an attempt to reach it that is this old is restarted: the peer was probably down when it began. */
const staleAttemptMs = 500
/** A connection is presumed dead after this many unanswered notifications over {@link ElectionConnectionsParameters.handshakeTimeoutMs}. */
const unansweredMax = 3

export interface ElectionConnectionsParameters {
  readonly serverId: number
  /** This server's current election addresses; at least one. */
  readonly electionAddresses: () => readonly HostPort[]
  /**
   * Whether to advertise all addresses or only the first. Servers before 3.6 cannot parse several (ZOOKEEPER-3720), so all servers must be
   * upgraded before any enables this (`multiAddress.enabled`).
   */
  readonly saysAllAddresses: boolean
  /**
   * Connects to a server's election port.
   * @param addresses the addresses that the server advertised; if empty, those in the membership are used
   */
  readonly dial: (
    serverId: number,
    listener: DialListener,
    addresses: readonly HostPort[],
  ) => Dialling
  readonly memberships: MembershipStore
  readonly clock: Clock
  /** How long an initial message may take, and how long a peer may leave repeated notifications unanswered. */
  readonly handshakeTimeoutMs: number
  /** Called only from a link's `received`, never from within this object's other methods. */
  readonly received: (from: number, notification: Notification) => void
  /** An attempt to connect with a server has failed. May be called from within {@link ElectionConnections.send}. */
  readonly unreachable: (serverId: number) => void
  /** A connection to a server has ended without this object closing it. */
  readonly lost: (serverId: number) => void
  readonly report: (report: EngineReport) => void
}

interface Peer {
  readonly id: number
  waiting: Notification | undefined
  /** The last notification sent, on any connection. */
  last: Notification | undefined
  link: ElectionLink | undefined
  attempt: Attempt | undefined
  /** The number of notifications queued since the peer last sent one or connected, and the time of the first. */
  unansweredCount: number
  unansweredSinceMs: number
}

interface Attempt {
  /** When a call from the peer may restart it. Never for a call-back, or a peer that calls often would keep a slow one from finishing. */
  readonly staleAtMs: number
  dialling: Dialling | undefined
}

export class ElectionConnections implements ElectionTransport {
  readonly #parameters: ElectionConnectionsParameters
  readonly #serverId: number
  readonly #peerById = new Map<number, Peer>()
  readonly #handshakes = new Map<ElectionLink, Appointment>()
  readonly #owner: ElectionLinkOwner
  /** The ID for the next observer that has none of its own. */
  #observerId = -1

  constructor(parameters: ElectionConnectionsParameters) {
    this.#parameters = parameters
    this.#serverId = parameters.serverId
    this.#owner = {
      introduced: (link, hello) => this.#introduced(link, hello),
      notified: ({ peerId }, notification) => this.#notified(peerId!, notification),
      refused: (link, refusal) => this.#refused(link, refusal),
      drained: ({ peerId }) => this.#drained(peerId),
      lost: (link, reason) => this.#lost(link, reason),
    }
  }

  get hasDelivered(): boolean {
    for (const { waiting } of this.#peerById.values()) if (waiting === undefined) return true
    return false
  }

  send(to: number, notification: Notification): void {
    const peer = this.#peer(to)
    if (peer === undefined) return
    peer.waiting = notification
    // A winner's reminders get no answer.
    if (notification.state !== PeerState.leading && this.#isSilent(peer)) this.#drop(peer)
    if (peer.link === undefined) this.#connect(peer, [])
    else this.#flush(peer)
  }

  connectAll(): void {
    const { committed, lastSeen } = this.#parameters.memberships
    for (const id of [...committed.quorums.voterIds, ...lastSeen.quorums.voterIds]) {
      if (id !== this.#serverId) this.#peer(id)
    }
    for (const peer of this.#peerById.values()) {
      // A dead connection with a backlog accepts no notification, so `send` is not called again to notice it.
      if (peer.waiting !== undefined && this.#isSilent(peer)) this.#drop(peer)
      this.#connect(peer, [])
    }
  }

  restart(): void {
    const peers = [...this.#peerById.values()]
    this.#peerById.clear()
    for (const { link, attempt } of peers) {
      link?.close()
      attempt?.dialling?.cancel()
    }
    for (const [link, timeout] of this.#handshakes) {
      timeout.cancel()
      link.close()
    }
    this.#handshakes.clear()
  }

  /** Accepts a connection to the election port. */
  accept(link: PeerLink): PeerLinkListener {
    const accepted = this.#linkOf(link, undefined)
    for (const oldest of this.#handshakes.keys()) {
      if (this.#handshakes.size < unidentifiedMax) break
      this.#endHandshake(oldest)
      oldest.close()
    }
    const { clock, handshakeTimeoutMs } = this.#parameters
    const timeout = clock.after(handshakeTimeoutMs, () => {
      this.#handshakes.delete(accepted)
      this.#report(
        'warn',
        'ELECTION_HELLO_TIMEOUT',
        'A peer on the election port did not identify itself in time.',
      )
      accepted.close()
    })
    this.#handshakes.set(accepted, timeout)
    return accepted
  }

  #linkOf(link: PeerLink, peerId: number | undefined): ElectionLink {
    return new ElectionLink({ link, owner: this.#owner, peerId })
  }

  #endHandshake(link: ElectionLink): void {
    this.#handshakes.get(link)?.cancel()
    this.#handshakes.delete(link)
  }

  #introduced(link: ElectionLink, hello: ElectionHello): void {
    this.#endHandshake(link)
    const { serverId } = hello
    if (serverId === this.#serverId || (serverId !== undefined && serverId < 0)) {
      this.#report(
        'warn',
        'ELECTION_ID_REFUSED',
        `A peer identified itself as server ${serverId}, which is this server's ID or an invalid one. Check its myid file.`,
      )
      link.close()
      return
    }
    const claimedId = serverId ?? this.#observerId
    const peer = link.mayClaim(claimedId) ? this.#peer(claimedId, true) : undefined
    if (peer === undefined) {
      link.close()
    } else if (serverId !== undefined && serverId < this.#serverId) {
      // The peer may have lost a connection that still looks healthy from this side.
      this.#drop(peer)
      link.close()
      if (peer.attempt !== undefined && this.#nowMs >= peer.attempt.staleAtMs)
        this.#cancelAttempt(peer)
      this.#connect(peer, hello.addresses)
    } else {
      if (serverId === undefined) this.#observerId--
      link.peerId = peer.id
      this.#establish(peer, link)
    }
  }

  #connect(peer: Peer, addresses: readonly HostPort[]): void {
    if (peer.link !== undefined || peer.attempt !== undefined || peer.id < 0) return
    const staleAtMs = addresses.length > 0 ? Infinity : this.#nowMs + staleAttemptMs
    const attempt: Attempt = { staleAtMs, dialling: undefined }
    peer.attempt = attempt
    const listener: DialListener = {
      initialMessage: () => encodeElectionHello(this.#hello()),
      opened: (link, isIntroduced = false) => this.#opened(peer, attempt, link, isIntroduced),
      failed: (reason) => this.#failed(peer, attempt, reason),
    }
    attempt.dialling = this.#parameters.dial(peer.id, listener, addresses)
  }

  #opened(peer: Peer, attempt: Attempt, link: PeerLink, isIntroduced: boolean): PeerLinkListener {
    const dialled = this.#linkOf(link, peer.id)
    if (peer.attempt !== attempt) {
      dialled.close()
      return dialled
    }
    peer.attempt = undefined
    if (!isIntroduced) dialled.introduce(this.#hello())
    if (peer.id > this.#serverId) {
      dialled.close()
      this.#forgetIfNonMember(peer)
    } else {
      this.#establish(peer, dialled)
    }
    return dialled
  }

  #hello(): ElectionHello {
    const { electionAddresses, saysAllAddresses } = this.#parameters
    const addresses = electionAddresses()
    return saysAllAddresses
      ? { version: 'addresses', serverId: this.#serverId, addresses }
      : { version: 'oneAddress', serverId: this.#serverId, addresses: addresses.slice(0, 1) }
  }

  #failed(peer: Peer, attempt: Attempt, reason: string): void {
    if (peer.attempt !== attempt) return
    peer.attempt = undefined
    this.#report(
      'info',
      'ELECTION_CONNECT_FAILED',
      `Cannot connect to the election port of server ${peer.id}: ${reason}.`,
    )
    this.#forgetIfNonMember(peer)
    this.#parameters.unreachable(peer.id)
  }

  #establish(peer: Peer, link: ElectionLink): void {
    this.#drop(peer)
    this.#cancelAttempt(peer)
    if (isSimulated()) assertInvariant(!peer.link && !peer.attempt, 'a peer has one connection')
    peer.link = link
    peer.unansweredCount = 0
    peer.waiting ??= peer.last
    this.#flush(peer)
  }

  get #nowMs(): number {
    return this.#parameters.clock.nowMs
  }

  #notified(peerId: number, notification: Notification): void {
    const peer = this.#peerById.get(peerId)
    if (peer !== undefined) peer.unansweredCount = 0
    this.#parameters.received(peerId, notification)
  }

  /** Counts a notification to the peer. @returns whether the peer has been silent for so long that its connection may be dead */
  #isSilent(peer: Peer): boolean {
    if (peer.link === undefined || peer.id < 0) return false
    if (peer.unansweredCount++ === 0) peer.unansweredSinceMs = this.#nowMs
    return (
      peer.unansweredCount > unansweredMax &&
      this.#nowMs - peer.unansweredSinceMs >= this.#parameters.handshakeTimeoutMs
    )
  }

  #cancelAttempt(peer: Peer): void {
    peer.attempt?.dialling?.cancel()
    peer.attempt = undefined
  }

  #drop(peer: Peer): void {
    const { link } = peer
    peer.link = undefined
    link?.close()
  }

  #flush(peer: Peer): void {
    const { waiting, link } = peer
    if (waiting === undefined || link === undefined || !link.isDrained) return
    peer.last = waiting
    peer.waiting = undefined
    link.send(waiting)
  }

  #drained(peerId: number | undefined): void {
    const peer = peerId === undefined ? undefined : this.#peerById.get(peerId)
    if (peer !== undefined) this.#flush(peer)
  }

  #lost(link: ElectionLink, reason: string): void {
    this.#endHandshake(link)
    const peer = link.peerId === undefined ? undefined : this.#peerById.get(link.peerId)
    if (peer?.link !== link) return
    peer.link = undefined
    this.#report(
      'info',
      'ELECTION_CONNECTION_LOST',
      `The election connection to server ${peer.id} closed: ${reason}.`,
    )
    this.#forgetIfNonMember(peer)
    this.#parameters.lost(peer.id)
  }

  #refused({ peerId }: ElectionLink, { code, message }: ElectionRefusal): void {
    const who = peerId === undefined ? 'a peer' : `server ${peerId}`
    this.#report('warn', code, `Invalid election message from ${who}: ${message}.`)
  }

  /** @returns undefined for a non-member, unless it has connected to this server and the limit on such peers is not reached */
  #peer(id: number, hasConnected = false): Peer | undefined {
    const known = this.#peerById.get(id)
    if (known !== undefined) return known
    if (!this.#isMember(id) && (!hasConnected || this.#nonMemberCount >= nonMembersMax)) {
      this.#report('warn', 'ELECTION_STRANGER', `Server ${id} is not a member of the ensemble.`)
      return undefined
    }
    const peer: Peer = {
      id,
      waiting: undefined,
      last: undefined,
      link: undefined,
      attempt: undefined,
      unansweredCount: 0,
      unansweredSinceMs: 0,
    }
    this.#peerById.set(id, peer)
    return peer
  }

  get #nonMemberCount(): number {
    let count = 0
    for (const id of this.#peerById.keys()) if (!this.#isMember(id)) count++
    return count
  }

  #isMember(id: number): boolean {
    return isMember(this.#parameters.memberships, id)
  }

  #forgetIfNonMember(peer: Peer): void {
    if (!this.#isMember(peer.id)) this.#peerById.delete(peer.id)
  }

  #report(level: EngineReport['level'], code: LogCode, message: string): void {
    this.#parameters.report({ level, code, message })
  }
}
