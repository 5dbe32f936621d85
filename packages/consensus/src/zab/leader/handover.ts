/**
 * Decides when a leader gives up its role although it has a quorum: on request, because its disk is slow, or because its epoch has no
 * zxid left.
 *
 * 1. It steps down for an election among the others, or in order to stop, only while they are a quorum that is in sync.
 * 2. What it has proposed is committed before the role ends, if that takes no longer than a tick.
 * 3. It names a successor only when that voter has its whole log on disk, so no server is ahead of the successor.
 */
import { DiskLag } from '../../parts/liveness/disk-lag.ts'
import type { RoleEnd } from '../../parts/role-life.ts'
import type { RoleParts } from '../role-parts.ts'
import type { LearnerHandler } from './learner-handler.ts'

export interface HandoverLearners {
  readonly handlers: ReadonlySet<LearnerHandler>
  readonly isQuorum: (isIn: (serverId: number) => boolean) => boolean
  /** Whether the server follows, is in sync and is not silent. */
  readonly isResponsive: (serverId: number) => boolean
}

export class Handover {
  readonly #parts: RoleParts
  readonly #learners: HandoverLearners
  readonly #diskLag: DiskLag
  #begun: { readonly sinceMs: number; readonly end: RoleEnd } | undefined
  /** In a transfer that needs no election: the voters of which the first with the whole log is named. */
  #successors: readonly LearnerHandler[] | undefined

  constructor(parts: RoleParts, learners: HandoverLearners) {
    this.#parts = parts
    this.#learners = learners
    this.#diskLag = new DiskLag(parts.options.leaderDiskLagMs, parts.ports.clock.nowMs)
  }

  /** Once true, new proposals are dropped. */
  get hasBegun(): boolean {
    return this.#begun !== undefined
  }

  /** @returns whether the handover has begun with this call */
  transfer(successorId: number | undefined, isStopping = false): boolean {
    if (isStopping && !this.#haveOthersQuorum()) return false
    const targets = [...this.#learners.handlers].filter(
      (it) => it.serverId === (successorId ?? it.serverId) && it.isCaughtUp && this.#mayLead(it),
    )
    if (this.hasBegun || targets.length === 0) return false
    const successors = targets.filter(({ followsSuccessor }) => followsSuccessor)
    if (successors.length > 0 && this.#wouldQuorumFollow()) this.#successors = successors
    else if (!this.#haveOthersQuorum()) return false
    const reason = 'a leadership transfer was requested'
    this.#begin({ code: 'LEADER_HANDED_OVER', reason, givesWay: true })
    return true
  }

  zxidsExhausted(): void {
    const reason = 'the epoch has run out of zxids, so an election will start a new one'
    this.#begin({ code: 'ZXID_ROLLOVER', reason })
  }

  /** Called after the commits of each event-loop iteration. @returns the end of the role, once everything is committed */
  turnEnded(): RoleEnd | undefined {
    const { window, logSync, ports } = this.#parts
    const { nowMs } = ports.clock
    this.#diskLag.observe({ committed: window.lastDelivered, durable: logSync.durable, nowMs })
    if (this.#begun === undefined || window.outstandingCount > 0) return undefined
    const { end } = this.#begun
    if (this.#successors === undefined) return end
    const candidates = this.#successors.filter((it) => !it.isGone && this.#mayLead(it))
    if (candidates.length === 0)
      return { code: end.code, reason: `${end.reason}, but the successor has failed` }
    const successor = candidates.find(({ ackedZxid }) => ackedZxid >= window.lastZxid)
    return successor && { ...end, designatedLeader: successor.serverId, isTransfer: true }
  }

  /** Called every half tick while the leader serves. @returns the end of the role, if the handover is overdue */
  ticked(stalledMs: number): RoleEnd | undefined {
    const { options, ports } = this.#parts
    const { nowMs } = ports.clock
    if (this.#begun === undefined) {
      this.#diskLag.excludeStall({ stalledMs, nowMs })
      this.#beginIfDiskIsSlow(nowMs)
      return undefined
    }
    if (nowMs - this.#begun.sinceMs < options.tickTimeMs) return undefined
    // The followers did not commit within a tick either, so they are no faster and this server remains a candidate.
    const { code, reason } = this.#begun.end
    const delay =
      this.#parts.window.outstandingCount > 0
        ? 'the proposals in flight were not committed'
        : 'no successor had caught up'
    return { code, reason: `${reason}; ${delay} within one tick` }
  }

  #mayLead({ serverId }: LearnerHandler): boolean {
    const { committed, lastSeen } = this.#parts.ports.memberships
    return (
      this.#learners.isResponsive(serverId) &&
      [committed, lastSeen].every(
        ({ quorums }) => quorums.isVoter(serverId) && quorums.weightOf(serverId) > 0,
      )
    )
  }

  #haveOthersQuorum(): boolean {
    const { isQuorum, isResponsive } = this.#learners
    return isQuorum((id) => id !== this.#parts.options.serverId && isResponsive(id))
  }

  /** Whether a quorum would join a named successor. The other servers find it when they look for a leader. */
  #wouldQuorumFollow(): boolean {
    const { handlers, isQuorum, isResponsive } = this.#learners
    const ids = new Set([this.#parts.options.serverId])
    for (const { serverId, phase, followsSuccessor } of handlers)
      if (phase === 'serving' && followsSuccessor) ids.add(serverId)
    return isQuorum((id) => ids.has(id) && isResponsive(id))
  }

  /** Compatibility: an Apache ZooKeeper leader keeps its role however slow its disk is. */
  #beginIfDiskIsSlow(nowMs: number): void {
    const slowness = this.#diskLag.slowness(nowMs)
    if (slowness === undefined || !this.#haveOthersQuorum()) return
    const reason = `${slowness}, so another server should lead`
    this.#begin({ code: 'LEADER_DISK_SLOW', reason, givesWay: true })
  }

  /** The role ends at the end of an event-loop iteration, so the caller finishes its work first. */
  #begin(end: RoleEnd): void {
    const { clock, host } = this.#parts.ports
    this.#begun = { sinceMs: clock.nowMs, end }
    host.requestTurnEnd()
  }
}
