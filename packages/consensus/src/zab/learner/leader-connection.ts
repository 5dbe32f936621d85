/** A learner's connection to its leader or observer master: dialling, pausing for the disk, and noticing silence. */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import type { PeerLink, PeerLinkListener } from '../../engine/peer-link.ts'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { LeaderSilence, type LeaderPhase } from '../../parts/liveness/leader-silence.ts'
import { reachCheckMs, watchReach } from '../../parts/liveness/reach-watch.ts'
import { type ChannelOwner, PacketChannel } from '../../parts/peers/packet-channel.ts'
import type { RoleLife } from '../../parts/role-life.ts'
import type { RoleParts } from '../role-parts.ts'
import { observerJitterMs } from './observer-jitter.ts'
import { LeaderDialler } from './leader-dialler.ts'
import { introduceLearner } from './learner-introduction.ts'
import type { MasterRotation } from './master-rotation.ts'

export interface LeaderConnectionParts {
  readonly role: RoleParts
  readonly life: RoleLife
  readonly leaderId: number
  readonly isObserver: boolean
  /** Set for an observer that may be served by an observer master. */
  readonly masters: MasterRotation | undefined
  readonly owner: ChannelOwner
  readonly leaderPhase: () => LeaderPhase
  readonly opened: () => void
  readonly failed: (code: LogCode, reason: string) => void
}

export class LeaderConnection {
  /** Undefined while connecting. */
  channel: PacketChannel | undefined
  /** A disk operation is in flight, so no packets are processed. */
  isBusy = false
  readonly silence: LeaderSilence
  readonly #parts: LeaderConnectionParts
  #dialler: LeaderDialler | undefined

  constructor(parts: LeaderConnectionParts) {
    this.#parts = parts
    const { role, life, leaderPhase, failed } = parts
    this.silence = new LeaderSilence({
      life,
      clock: role.ports.clock,
      options: role.options,
      leader: leaderPhase,
      receivedBytes: () => this.channel?.receivedBytes ?? 0,
      isInputPaused: () => this.isBusy || this.channel === undefined,
      timedOut: (limitMs) =>
        failed('LEADER_SILENT', `received nothing from server ${this.peerId} for ${limitMs} ms`),
    })
  }

  /** The leader, or the observer master that serves this observer instead. */
  get peerId(): number {
    return this.#dialler?.peerId ?? this.#parts.leaderId
  }

  get isAtMaster(): boolean {
    return this.peerId !== this.#parts.leaderId
  }

  dial(): void {
    const { role, life, leaderId, masters, isObserver, failed } = this.#parts
    const { serverId, observerReconnectDelayMs, tickTimeMs } = role.options
    const leaderDelayMs = isObserver ? observerJitterMs(serverId, observerReconnectDelayMs) : 0
    this.#dialler = new LeaderDialler(
      { ports: role.ports, life, leaderId, masters, leaderDelayMs, tickTimeMs },
      {
        opened: (link) => this.#connected(link),
        failed: (reason) =>
          failed('LEADER_UNREACHABLE', `cannot connect to server ${this.peerId}: ${reason}`),
      },
    )
    this.#dialler.dial()
  }

  /**
   * Ends the role as soon as there is evidence that the elected server cannot lead this one.
   *
   * Compatibility: an Apache follower waits for up to `initLimit`, and then elects the same server again.
   */
  watchWinner(isWaiting: () => boolean): void {
    const { role, life, leaderId, failed } = this.#parts
    if (role.winner === undefined) return
    const { standing, limit, reminderCount } = role.winner
    // Counted in checks, so that a pause of this process does not count.
    let unheardMs = 0
    let remindedMs = 0
    let seenCount = reminderCount()
    const fail = (why: string): void => failed('LEADER_UNREACHABLE', `server ${leaderId} ${why}`)
    watchReach(life, isWaiting, () => {
      if (standing() === 'deserted') return fail('has lost the quorum that elected it')
      const { unansweredMs, isMute = this.channel !== undefined } = this.#dialler!
      const isHandshaking = unansweredMs === 0 && this.channel === undefined && !isMute
      if (standing() === 'unheard' && !isHandshaking) unheardMs += reachCheckMs
      if (isMute && reminderCount() > seenCount) remindedMs += reachCheckMs
      seenCount = reminderCount()
      const limitMs = limit.msFor(leaderId)
      // A proxy may only be slow, so this limit keeps doubling.
      const isLost = remindedMs >= limitMs * 2 ** Math.max(0, limit.exceededCount - 2)
      if (!isLost && Math.max(unheardMs, unansweredMs ?? 0) < limitMs) return
      limit.exceededCount++
      fail(`was elected, but has not answered for ${limitMs} ms`)
    })
  }

  /** The connection ended before the peer had sent an epoch. The dialler decides whether to try again. */
  rejected(reason: string): void {
    this.channel = undefined
    this.#dialler!.rejected(reason)
  }

  close(): void {
    this.#dialler?.cancel()
    this.channel?.close()
    this.channel = undefined
  }

  /** Processes no packets until the operation is done. */
  busy(operation: (done: () => void) => void, then?: () => void): void {
    const { channel } = this
    if (isSimulated()) assertInvariant(!this.isBusy, 'a learner awaits one operation at a time')
    this.isBusy = true
    channel?.hold()
    this.#parts.life.run(operation, () => {
      this.isBusy = false
      this.silence.restart()
      then?.()
      if (!this.isBusy) channel?.release()
    })
  }

  #connected(link: PeerLink): PeerLinkListener {
    const { role, isObserver, owner, opened } = this.#parts
    const channel = new PacketChannel(link, owner)
    if (isSimulated())
      assertInvariant(
        !this.channel && !this.#parts.life.isOver,
        'a learner has one connection, and none after its role',
      )
    this.channel = channel
    opened()
    this.silence.heard()
    introduceLearner(channel, role, isObserver)
    return channel
  }
}
