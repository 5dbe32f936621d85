/**
 * When a leader last heard from a quorum, and whether that was too long ago.
 *
 * 1. Silence is counted in the leader's own heartbeats, so time during which the leader was stalled does not count.
 * 2. Any received byte counts, because a large request may take long to arrive.
 * 3. It is counted per server, not per connection, so a learner has the whole limit to reconnect.
 * 4. A learner that does not support heartbeats is never silent here while it is connected. syncLimit and initLimit apply to it. One that
 *    does is held to the limit even before its first heartbeat, or it could keep an isolated leader in office.
 */
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { HeartbeatTiming } from './heartbeats.ts'

/**
 * A leader checks its quorum this long after a follower's connection has closed, whatever the tick. An observer's connection does not
 * cause a check, because an observer reconnects when it is promoted.
 */
export const reconnectGraceMs = 100

/** A learner on one connection. */
export interface Contact {
  readonly serverId: number
  readonly lastContactMs: number
  readonly receivedBytes: number
  readonly hasHeartbeats: boolean
}

export interface QuorumContactParts {
  readonly serverId: number
  readonly clock: { readonly nowMs: number }
  readonly timing: HeartbeatTiming
  /** The connected learners that count if they are voters. */
  readonly contacts: () => readonly Contact[]
  readonly isQuorum: (isIn: (serverId: number) => boolean) => boolean
}

interface Heard {
  /** The leader's heartbeat at which the server was last heard, and how much it had sent by then. */
  readonly beat: number
  readonly bytes: number
  readonly contactMs: number
}

export class QuorumContact {
  readonly #parts: QuorumContactParts
  readonly #beatsMax: number
  /** For each recently connected server. */
  readonly #heardByServerId = new Map<number, Heard>()
  /** The contacts since the last one with a quorum, including those of learners that have left. */
  readonly #contactMsByServerId = new Map<number, number>()
  #beat = 0
  #beatMs: number
  #contactMs: number

  constructor(parts: QuorumContactParts) {
    this.#parts = parts
    this.#beatsMax = Math.ceil(parts.timing.limitMs / parts.timing.leaderIntervalMs)
    this.#contactMs = this.#beatMs = parts.clock.nowMs
  }

  /** Call this at each of the leader's heartbeats. @returns why the leader must step down, if it must */
  beat(): string | undefined {
    const { serverId: ownId, contacts, isQuorum, timing } = this.#parts
    const beat = ++this.#beat
    const connected = contacts()
    for (const contact of connected) {
      const { serverId, receivedBytes: bytes, hasHeartbeats } = contact
      if (!hasHeartbeats || bytes !== this.#heardByServerId.get(serverId)?.bytes)
        this.#heardByServerId.set(serverId, { beat, bytes, contactMs: this.#contactMsOf(contact) })
    }
    this.#beatMs = this.#parts.clock.nowMs
    for (const id of this.#heardByServerId.keys())
      if (this.isSilent(id) && !connected.some(({ serverId }) => serverId === id))
        this.#heardByServerId.delete(id)
    const isHeard = (id: number): boolean =>
      id === ownId || (this.#heardByServerId.has(id) && !this.isSilent(id))
    if (beat <= this.#beatsMax || isQuorum(isHeard)) return undefined
    codeProbe('consensus.isolated-leader-steps-down')
    return `received nothing from a quorum for ${timing.limitMs} ms`
  }

  /** Counts a learner that became a voter after the last heartbeat, and leaves before the next. */
  include({ serverId, receivedBytes: bytes, lastContactMs: contactMs }: Contact): void {
    if (!this.#heardByServerId.has(serverId))
      this.#heardByServerId.set(serverId, { beat: this.#beat, bytes, contactMs })
  }

  /** Whether a connected learner has sent nothing for the limit. */
  isSilent(serverId: number): boolean {
    const heard = this.#heardByServerId.get(serverId)
    if (heard === undefined || this.#beat - heard.beat < this.#beatsMax) return false
    // Heartbeats can be slightly early: see `Clock.alignedDelayMs`.
    return this.#beatMs - heard.contactMs >= this.#parts.timing.limitMs
  }

  /**
   * Call this before a learner is removed too, so that its last message still counts.
   * @returns the latest time at or after which each server of some quorum has sent something
   */
  update(): number {
    const { serverId, clock, contacts, isQuorum } = this.#parts
    const latest = this.#contactMsByServerId
    for (const it of contacts())
      latest.set(it.serverId, Math.max(this.#contactMsOf(it), latest.get(it.serverId) ?? -Infinity))
    latest.set(serverId, clock.nowMs)
    const heard = new Set<number>()
    for (const [heardId, contactMs] of [...latest].toSorted((a, b) => b[1] - a[1])) {
      heard.add(heardId)
      if (contactMs <= this.#contactMs) latest.delete(heardId)
      else if (isQuorum((id) => heard.has(id))) this.#contactMs = contactMs
    }
    return this.#contactMs
  }

  /** Part of a packet counts from the heartbeat before its arrival. */
  #contactMsOf({ serverId, lastContactMs, receivedBytes }: Contact): number {
    const heard = this.#heardByServerId.get(serverId)
    if (heard === undefined) return lastContactMs
    return Math.max(lastContactMs, receivedBytes > heard.bytes ? this.#beatMs : heard.contactMs)
  }
}
