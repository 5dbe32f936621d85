/**
 * Decides when a leader gives up its role although it has a quorum: on request, because its disk is slow, because its epoch has no
 * zxid left, or because it has left the configuration.
 *
 * 1. It steps down for an election among the others, or in order to stop, only while they are a quorum that is in sync.
 * 2. What it has proposed is committed before the role ends, if that takes no longer than a tick.
 * 3. It names a successor only when that voter has its whole log on disk, so no server is ahead of the successor.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import { DiskLag } from '../liveness/disk-lag.ts'
import type { RoleEnd } from '../role-life.ts'
import type { LeadingServer } from './leading-server.ts'

export interface HandoverFollower {
  readonly serverId: number
  readonly ackedZxid: Zxid
  readonly isInSync: boolean
  /** It has been told to serve, and keeps up with the log. */
  readonly isCaughtUp: boolean
  /** It joins a successor that the leader names. */
  readonly followsSuccessor: boolean
}

export interface HandoverParts {
  /** The connected learners that count if they are voters, without the silent ones. */
  readonly followers: () => readonly HandoverFollower[]
  readonly isQuorum: (isIn: (serverId: number) => boolean) => boolean
  /** If false, only a requested transfer names a successor. */
  readonly alwaysNamesSuccessor: boolean
}

interface Begun {
  readonly sinceMs: number
  readonly end: RoleEnd
  /** The first follower that passes this test and has the whole log is named. Undefined if an election decides. */
  readonly isSuccessor: ((follower: HandoverFollower) => boolean) | undefined
}

export class Handover {
  readonly #server: LeadingServer
  readonly #parts: HandoverParts
  readonly #diskLag: DiskLag
  #begun: Begun | undefined

  constructor(server: LeadingServer, parts: HandoverParts) {
    this.#server = server
    this.#parts = parts
    this.#diskLag = new DiskLag(server.options.leaderDiskLagMs, server.ports.clock.nowMs)
  }

  /** Once true, new proposals are dropped. */
  get hasBegun(): boolean {
    return this.#begun !== undefined
  }

  /** @returns whether the handover has begun with this call */
  transfer(successorId: number | undefined, isStopping = false): boolean {
    if (isStopping && !this.#haveOthersQuorum()) return false
    const isWanted = (it: HandoverFollower): boolean => it.serverId === (successorId ?? it.serverId)
    const targets = this.#candidates().filter((it) => isWanted(it) && it.isCaughtUp)
    if (this.hasBegun || targets.length === 0) return false
    const isNamed = targets.some((it) => it.followsSuccessor) && this.#wouldQuorumFollow()
    if (!isNamed && !this.#haveOthersQuorum()) return false
    const reason = 'a leadership transfer was requested'
    const end = { code: 'LEADER_HANDED_OVER', reason, givesWay: true } as const
    this.begin(end, isNamed ? (it) => isWanted(it) && it.followsSuccessor : undefined)
    return true
  }

  /** The role ends at the end of an event-loop iteration, so the caller finishes its work first. */
  begin(end: RoleEnd, isSuccessor?: Begun['isSuccessor']): void {
    const { clock, host } = this.#server.ports
    const anyone = this.#parts.alwaysNamesSuccessor ? (): boolean => true : undefined
    codeProbe('consensus.handover-begins')
    this.#begun ??= { sinceMs: clock.nowMs, end, isSuccessor: isSuccessor ?? anyone }
    host.requestTurnEnd()
  }

  /** Called after the commits of each event-loop iteration. @returns the end of the role, once everything is committed */
  turnEnded(): RoleEnd | undefined {
    const { window, logSync, ports } = this.#server
    const { nowMs } = ports.clock
    this.#diskLag.observe({ committed: window.lastDelivered, durable: logSync.durable, nowMs })
    if (this.#begun === undefined || window.outstandingCount > 0) return undefined
    const { end, isSuccessor } = this.#begun
    if (isSuccessor === undefined) return end
    const candidates = this.#candidates().filter(isSuccessor)
    if (candidates.length === 0)
      return { code: end.code, reason: `${end.reason}; no successor is available` }
    const successor = candidates.find(({ ackedZxid }) => ackedZxid >= window.lastZxid)
    return successor && { ...end, designatedLeader: successor.serverId, isTransfer: true }
  }

  /** Called every half tick while the leader serves. @returns the end of the role, if the handover is overdue */
  ticked(stalledMs: number): RoleEnd | undefined {
    const { options, ports, window } = this.#server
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
      window.outstandingCount > 0
        ? 'the proposals in flight were not committed'
        : 'no successor had caught up'
    return { code, reason: `${reason}; ${delay} within one tick` }
  }

  /** The followers that may lead, whether or not a pending configuration is committed. */
  #candidates(): HandoverFollower[] {
    const { committed, lastSeen } = this.#server.ports.memberships
    const memberships = lastSeen.version > committed.version ? [committed, lastSeen] : [committed]
    const mayLead = ({ serverId }: HandoverFollower): boolean =>
      memberships.every(
        ({ quorums }) => quorums.isVoter(serverId) && quorums.weightOf(serverId) > 0,
      )
    return this.#parts.followers().filter(mayLead)
  }

  #haveOthersQuorum(): boolean {
    const { followers, isQuorum } = this.#parts
    return isQuorum((id) => followers().some((it) => it.serverId === id && it.isInSync))
  }

  /** Whether a quorum would join a named successor. The other servers find it when they look for a leader. */
  #wouldQuorumFollow(): boolean {
    const { followers, isQuorum } = this.#parts
    const ids = new Set([this.#server.options.serverId])
    for (const { serverId, followsSuccessor } of followers())
      if (followsSuccessor) ids.add(serverId)
    return isQuorum((id) => ids.has(id))
  }

  /** Compatibility: an Apache ZooKeeper leader keeps its role however slow its disk is. */
  #beginIfDiskIsSlow(nowMs: number): void {
    const slowness = this.#diskLag.slowness(nowMs)
    if (slowness === undefined || !this.#haveOthersQuorum()) return
    const reason = `${slowness}, so another server should lead`
    this.begin({ code: 'LEADER_DISK_SLOW', reason, givesWay: true })
  }
}
