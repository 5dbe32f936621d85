/** The followers and observers that are connected to this leader. Each server has one connection, its newest. */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import type { LearnerStatus } from '../../engine/engine.ts'
import type { Proposal } from '../../engine/terms.ts'
import { type Join, Message } from '../network/messages.ts'
import type { PeerChannel } from '../network/peer-channel.ts'
import type { Server } from '../protocol.ts'
import { Peer, type PeerOwner } from './peer.ts'
import { nonMembersMax } from '../../parts/peers/peer-limits.ts'

export class Peers {
  /** Replaced on every change, so that a loop is not disturbed by a peer that leaves. */
  all: readonly Peer[] = []
  readonly #server: Server
  readonly #owner: PeerOwner
  /** Servers for which the log on disk had a gap. They get a snapshot next time. */
  readonly #needingSnapshot = new Set<number>()
  #commitSent: Zxid = -1

  constructor(server: Server, owner: PeerOwner) {
    this.#server = server
    this.#owner = owner
  }

  get(serverId: number): Peer | undefined {
    for (const peer of this.all) if (peer.serverId === serverId) return peer
    return undefined
  }

  /** @returns undefined if the peer was refused */
  add(channel: PeerChannel, join: Join, acceptsStoreFiles: boolean): Peer | undefined {
    const { peerId } = channel
    const { memberById } = this.#server.configurations.latest
    this.all
      .find((peer) => peer.channel.peerId === peerId)
      ?.channel.fail('it has opened a new connection')
    const nonMembers = this.all.filter((peer) => !memberById.has(peer.channel.peerId))
    if (!memberById.has(peerId) && nonMembers.length >= nonMembersMax) {
      channel.close()
      return undefined
    }
    const mayReadDisk = !this.#needingSnapshot.has(peerId)
    const peer = new Peer(this.#server, {
      owner: this.#owner,
      channel,
      join,
      mayReadDisk,
      acceptsStoreFiles,
    })
    if (isSimulated()) assertInvariant(!this.get(peer.serverId), 'a server has one connection')
    this.all = [...this.all, peer]
    return peer
  }

  remove(peer: Peer, reason: string): void {
    const { serverId } = peer
    assertInvariant(peer.isGone, 'a peer that has left is not heard any more', serverId)
    this.all = this.all.filter((other) => other !== peer)
    if (peer.feed.hadGap) this.#needingSnapshot.add(peer.channel.peerId)
    this.#server.ports.report({
      level: 'info',
      code: 'LEARNER_LEFT',
      message: `learner ${serverId} disconnected: ${reason}`,
      fields: { serverId },
    })
  }

  /** Sends a message to every peer whose stream has begun. */
  broadcast(type: number, zxid: Zxid, data?: Uint8Array): void {
    for (const peer of this.all) if (peer.phase !== 'matching') peer.feed.send(type, zxid, data)
  }

  /** Broadcasts the entry that was appended last. */
  sendEntry(entry: Proposal): void {
    const packet = this.#server.log.window.frameLast(Message.entry)
    for (const { phase, feed } of this.all)
      if (phase !== 'matching') feed.sendNew(Message.entry, entry, packet)
  }

  /** One message covers everything delivered since the last call. */
  sendCommit(): void {
    const { lastDelivered } = this.#server.log.window
    if (lastDelivered === this.#commitSent) return
    assertInvariant(lastDelivered > this.#commitSent, 'commits advance', lastDelivered)
    this.#commitSent = lastDelivered
    this.broadcast(Message.commit, lastDelivered)
  }

  /** Whether this server and the peers that satisfy `isIn` are a majority of the voters. */
  isQuorum(isIn: (peer: Peer) => boolean): boolean {
    return this.#server.configurations.latest.quorums.isQuorum((serverId) => {
      if (serverId === this.#server.options.serverId) return true
      const peer = this.get(serverId)
      return peer !== undefined && peer.isCounted && isIn(peer)
    })
  }

  statuses(): LearnerStatus[] {
    const { quorums } = this.#server.configurations.latest
    return this.all.map((peer) => ({
      serverId: peer.serverId,
      isObserver: peer.join.isObserver,
      isFed: peer.phase !== 'matching',
      isVoter: quorums.isVoter(peer.serverId),
      ackedZxid: peer.ackedZxid,
      lastContactMs: peer.lastContactMs,
      connectedAtMs: peer.connectedAtMs,
      isCaughtUp: peer.isCaughtUp && peer.phase === 'serving',
    }))
  }

  /** Output that is already buffered is still sent. */
  closeAll(): void {
    // Close all connections first: closing a sender lets the next waiting sender open a snapshot.
    for (const peer of this.all) peer.channel.close()
    for (const peer of this.all) peer.sender.close()
    this.all = []
  }
}
