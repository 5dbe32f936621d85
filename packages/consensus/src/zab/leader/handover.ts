/**
 * Decides when a leader gives up its role although it has a quorum: on request, because its disk is slow, or because its epoch has no
 * zxid left.
 *
 * 1. It steps down in favour of others only while they are a quorum that is in sync.
 * 2. What it has proposed is committed before the role ends, if that takes no longer than a tick.
 */
import { DiskLag } from '../../parts/disk-lag.ts'
import type { RoleEnd } from '../../parts/role-life.ts'
import type { RoleParts } from '../role-parts.ts'

export class Handover {
  readonly #parts: RoleParts
  readonly #haveOthersQuorum: () => boolean
  readonly #diskLag: DiskLag
  #begun: { readonly sinceMs: number; readonly end: RoleEnd } | undefined

  /** @param haveOthersQuorum whether the followers that are in sync are a quorum without the leader */
  constructor(parts: RoleParts, haveOthersQuorum: () => boolean) {
    this.#parts = parts
    this.#haveOthersQuorum = haveOthersQuorum
    this.#diskLag = new DiskLag(parts.options.leaderDiskLagMs, parts.ports.clock.nowMs)
  }

  /** Once true, new proposals are dropped. */
  get hasBegun(): boolean {
    return this.#begun !== undefined
  }

  /** @returns whether the handover has begun with this call */
  transfer(): boolean {
    if (this.hasBegun || !this.#haveOthersQuorum()) return false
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
    return window.outstandingCount === 0 ? this.#begun?.end : undefined
  }

  /** Called every half tick while the leader serves. @returns the end of the role, if the handover is overdue */
  ticked(): RoleEnd | undefined {
    const { options, ports } = this.#parts
    const { nowMs } = ports.clock
    if (this.#begun === undefined) {
      this.#beginIfDiskIsSlow(nowMs)
      return undefined
    }
    if (nowMs - this.#begun.sinceMs < options.tickTimeMs) return undefined
    // The followers did not commit within a tick either, so they are no faster and this server remains a candidate.
    const { code, reason } = this.#begun.end
    return { code, reason: `${reason}; the proposals in flight were not committed within one tick` }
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
