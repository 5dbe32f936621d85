/**
 * The learners of a leader or an observer master: admits them, flushes their output after each event-loop iteration, and dismisses them.
 *
 * 1. Unknown peers can use few resources: their early packets, the unidentified connections and the learners outside the membership are all
 *    limited.
 * 2. A learner is served on one connection, its newest.
 */
import {
  encodeDataHolders,
  encodeLeaderInfo,
  learnerProtocolVersion,
  PeerCapability,
} from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { makeZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import type { PeerLink, PeerLinkListener } from '../../engine/peer-link.ts'
import { type HandlerOwner, LearnerHandler, type AcceptedPeers } from './learner-handler.ts'
import { serverOfLearner } from '../../parts/peers/diskless-id.ts'
import { cannotEnforceReason } from '../../parts/peers/grant-gate.ts'
import { offersHeartbeats } from '../../parts/liveness/heartbeats.ts'
import { LinkDistance } from '../../parts/leading/link-distance.ts'
import { QueueLimit } from '../../parts/catch-up/queue-limit.ts'
import { isMember, nonMembersMax, unidentifiedMax } from '../../parts/peers/peer-limits.ts'
import { rememberPeers } from '../emptied-voters.ts'
import type { RoleParts } from '../role-parts.ts'

export class ServedLearners {
  readonly #parts: Pick<RoleParts, 'options' | 'ports' | 'window' | 'grants'>
  readonly #owner: HandlerOwner
  readonly #queueLimit: QueueLimit
  readonly #handlers = new Set<LearnerHandler>()
  /** Handlers with unflushed output. */
  readonly #dirty = new Set<LearnerHandler>()

  constructor(
    parts: Pick<RoleParts, 'options' | 'ports' | 'window' | 'grants'>,
    owner: HandlerOwner,
    isNeeded: (serverId: number) => boolean = () => false,
  ) {
    this.#queueLimit = new QueueLimit(isNeeded)
    this.#owner = owner
    this.#parts = parts
  }

  get handlers(): ReadonlySet<LearnerHandler> {
    return this.#handlers
  }

  /** Whether a learner's send queue may still refer to the bytes of proposals in memory. */
  get hasQueuedProposals(): boolean {
    for (const { feed } of this.#handlers) if (!feed.isLive) return true
    return false
  }

  accept(link: PeerLink, accepts: AcceptedPeers): PeerLinkListener {
    const unknown = Array.from(this.#handlers).filter(({ phase }) => phase === 'connected')
    if (unknown.length >= unidentifiedMax)
      unknown[0]?.dismiss(
        'too many connections have not identified themselves, and this is the oldest',
      )
    const handler = new LearnerHandler({
      link,
      owner: this.#owner,
      accepts,
      queueBytesMax: this.#parts.options.learnerQueueBytesMax,
      transferLimits: this.#parts.options.transferLimits,
    })
    this.#handlers.add(handler)
    return handler.channel
  }

  /** A learner has identified itself. @returns whether it is admitted */
  admit(handler: LearnerHandler, configVersion: Zxid): boolean {
    const { options, ports } = this.#parts
    if (configVersion > ports.memberships.committed.version)
      handler.dismiss('its configuration is newer than this server’s')
    else if (handler.serverId === options.serverId)
      handler.dismiss('it has the same ID as this server; give each server a unique myid')
    else if (this.#parts.grants.refuses(handler.serverId, handler))
      handler.dismiss(cannotEnforceReason)
    else {
      const serverId = serverOfLearner(handler.serverId)
      for (const other of this.#handlers)
        if (other !== handler && serverOfLearner(other.serverId) === serverId)
          other.dismiss('it has opened a new connection')
      if (this.#nonMemberCount > nonMembersMax)
        handler.dismiss('too many connected learners are not members of the ensemble')
    }
    return !handler.isGone
  }

  /** @param capabilities the leader's capabilities */
  sendLeaderInfo(handler: LearnerHandler, epoch: number, capabilities: number): void {
    const heartbeats = offersHeartbeats(this.#parts.options) ? PeerCapability.heartbeats : 0
    const data = encodeLeaderInfo({
      protocolVersion: learnerProtocolVersion,
      capabilities:
        capabilities | heartbeats | PeerCapability.unrequestedPings | this.#parts.grants.capability,
      lineage: handler.isQuorate ? this.#parts.ports.ledger.lineage : undefined,
    })
    handler.beginPhase('has-epoch')
    handler.channel.send(PacketType.leaderInfo, makeZxid(epoch, 0), data)
  }

  /** A learner is in sync. If it is a voter, the others must not trust it should it return empty. */
  announceDataHolders(synchronised: LearnerHandler): void {
    const { ports, options } = this.#parts
    if (!synchronised.isObserver) rememberPeers(ports, [synchronised.serverId])
    const data = encodeDataHolders([options.serverId, ...(ports.ledger.peersWithData ?? [])])
    for (const { isInSync, capabilities, feed } of this.#handlers)
      if (isInSync && (capabilities & PeerCapability.dataHolders) !== 0)
        feed.send(PacketType.dataHolders, -1, data)
  }

  /** Sends UPTODATE, once both the learner and this server are in sync. */
  serve(handler: LearnerHandler): void {
    if (isSimulated())
      assertInvariant(
        handler.syncedTo <= this.#parts.window.lastDelivered,
        'a learner serves only committed state',
      )
    handler.beginPhase('serving')
    if ((handler.capabilities & PeerCapability.earlyCommits) !== 0)
      handler.distance = new LinkDistance(this.#parts.options.distantRoundTripMs)
    handler.feed.endHandshake(PacketType.upToDate, -1)
    this.#parts.ports.host.requestTurnEnd()
  }

  /** Sends a heartbeat to each learner that expects one. A learner with a backlog is receiving that instead. */
  beat(): void {
    if (!offersHeartbeats(this.#parts.options)) return
    for (const { phase, hasHeartbeats, feed, channel } of this.#handlers)
      if (phase === 'serving' && hasHeartbeats && feed.isLive) channel.beat(PacketType.heartbeat)
  }

  /** See `Engine.keepAlive`. If its ping overtakes another, the answer that counts for that one is still to a ping that is no older. */
  keepAlive(pingZxid: Zxid): void {
    for (const handler of this.#handlers) {
      if (handler.hasHeartbeats && offersHeartbeats(this.#parts.options))
        handler.channel.keepAlive(PacketType.heartbeat, 0)
      else if (handler.channel.keepAlive(PacketType.ping, pingZxid)) handler.pingsSent++
    }
  }

  /** Called every half tick: dismisses learners that are silent or too slow, and pings the others. */
  ticked(pingZxid: Zxid, moved: (handler: LearnerHandler) => void): void {
    for (const handler of this.#handlers) {
      if (handler.noteProgress()) moved(handler)
      handler.watch.ticked(this.#parts.options, pingZxid)
      handler.ping(pingZxid)
    }
  }

  outputAppeared(handler: LearnerHandler): void {
    this.#dirty.add(handler)
    this.#parts.ports.host.requestTurnEnd()
  }

  /** Sends the buffered output at the end of the event-loop iteration, and dismisses the learners whose rest does not fit in memory. */
  flush(): void {
    for (const handler of this.#dirty) handler.channel.flush()
    this.#dirty.clear()
    const { ports, window } = this.#parts
    this.#queueLimit.enforce(this.#handlers, ports.host, window.lastDelivered)
    if (isSimulated()) for (const handler of this.#handlers) this.#assertServed(handler)
  }

  #assertServed(handler: LearnerHandler): void {
    const { serverId, syncedTo, proposedZxid, ackedZxid, pingsSent, pingsAnswered } = handler
    const { lastZxid } = this.#parts.window
    assertInvariant(!handler.isGone, 'a learner that has left is forgotten')
    if (!handler.isFed) return
    const hasAll = handler.isObserver || Math.max(syncedTo, proposedZxid) >= lastZxid
    assertInvariant(hasAll, 'a follower is sent every proposal in flight')
    assertInvariant(ackedZxid <= lastZxid, 'a learner acknowledges only what was proposed')
    assertInvariant(pingsAnswered <= pingsSent, 'each answer belongs to a counted ping')
    for (const it of this.#handlers)
      assertInvariant(it === handler || it.serverId !== serverId, 'a learner has one connection')
  }

  /** To be called when a handler has left. */
  left(handler: LearnerHandler, reason: string): void {
    this.#handlers.delete(handler)
    this.#dirty.delete(handler)
    const { serverId } = handler
    this.#parts.ports.report({
      level: 'info',
      code: 'LEARNER_LEFT',
      message: `learner ${serverId} disconnected: ${reason}`,
      fields: { serverId },
    })
  }

  /** Output that is already buffered is still sent. */
  dismissAll(reason: string): void {
    for (const handler of this.#handlers) handler.dismiss(reason)
    if (isSimulated()) assertInvariant(this.#handlers.size === 0, 'no learner outlives the role')
  }

  get #nonMemberCount(): number {
    const { memberships } = this.#parts.ports
    return [...this.#handlers].filter(
      ({ serverId }) => serverId !== -1 && !isMember(memberships, serverId),
    ).length
  }
}
