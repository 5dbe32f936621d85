/**
 * Limits the start of a role that a transfer has assigned. No election has shown that the successor and its followers are alive, so they
 * do not get all of initLimit to find each other.
 *
 * A successor sends nothing on the quorum port until its epoch is on disk. Meanwhile it repeats on the election port that it leads, so that
 * a slow disk is not mistaken for a failure.
 */
import type { Appointment, Clock } from '../engine/peer-link.ts'
import { heartbeatTiming, usualSilenceLimitMs } from '../parts/liveness/heartbeats.ts'
import type { RoleEnd } from '../parts/role-life.ts'
import { Leader } from './leader/leader.ts'
import type { Learner } from './learner/learner.ts'
import type { ZabOptions } from './zab-ports.ts'

const checksPerLimit = 3
/** A successor whose disk hangs keeps its followers waiting for at most this many checks, and one more limit. */
const announcementsMax = 10

export interface TransferWatchParts {
  readonly options: ZabOptions
  readonly clock: Clock
  readonly role: Leader | Learner
  readonly successorId: number
  readonly announce: () => void
  readonly failed: (end: RoleEnd) => void
}

export class TransferWatch {
  readonly #parts: TransferWatchParts
  readonly #limitMs: number
  #timer: Appointment | undefined
  #missedCount = 0
  #announcementCount = 0

  constructor(parts: TransferWatchParts) {
    this.#parts = parts
    // A short tick does not make TLS handshakes and fsyncs any faster.
    this.#limitMs = Math.max(usualSilenceLimitMs, heartbeatTiming(parts.options).limitMs)
    this.#checkLater()
  }

  /** A server reports that it leads. */
  announced(serverId: number): void {
    if (serverId === this.#parts.successorId) this.#missedCount = 0
  }

  /** The term has started, or the role has ended. */
  cancel(): void {
    this.#timer?.cancel()
  }

  #checkLater(): void {
    const delayMs = Math.ceil(this.#limitMs / checksPerLimit)
    this.#timer = this.#parts.clock.after(delayMs, () => this.#check())
  }

  #check(): void {
    const { role, successorId, announce, failed } = this.#parts
    const leads = role instanceof Leader
    if (!leads && role.progress !== 'no-epoch') return
    if (leads && role.isFollowed) {
      if (this.#announcementCount++ < announcementsMax) announce()
    } else if (++this.#missedCount === checksPerLimit)
      return failed({
        code: leads ? 'LEADER_WITHOUT_QUORUM' : 'LEADER_SILENT',
        reason: `the successor, server ${successorId}, began no epoch within ${this.#limitMs} ms`,
      })
    this.#checkLater()
  }
}
