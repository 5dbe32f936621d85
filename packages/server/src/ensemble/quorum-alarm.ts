/** Warns periodically while a member is not part of a quorum, and names the voters that it cannot reach. */
import type { MembershipStore } from '@quorate/consensus/engine/engine-ports'
import type { Member } from '@quorate/consensus/quorum/member'
import type { LogSink } from '../logging/server-log.ts'

/** An election normally takes well under a second. */
const firstWarningAfterMs = 5_000
/** The interval between warnings doubles from 10 seconds up to this. */
const intervalMsMax = 30_000

export interface QuorumAlarmSources {
  readonly serverId: number
  readonly memberships: Pick<MembershipStore, 'committed'>
  readonly log: LogSink
  /** When the last election message of a server arrived, on the monotonic clock. */
  readonly lastHeardAtMs: (serverId: number) => number | undefined
}

export interface Outage {
  readonly sinceMs: number
  /** False if a leader is elected and synchronisation with it has not finished. */
  readonly isLooking: boolean
  /** Elections that began during this outage. */
  readonly electionCount: number
}

export class QuorumAlarm {
  readonly #sources: QuorumAlarmSources
  /** The last connection failure of each server. Only members are recorded, which bounds the map. */
  readonly #failureByServerId = new Map<number, { reason: string; atMs: number }>()
  #sinceMs: number | undefined
  #dueAtMs = 0
  #intervalMs = firstWarningAfterMs

  constructor(sources: QuorumAlarmSources) {
    this.#sources = sources
  }

  /** A connection to a server's election or quorum port failed. */
  dialFailed(serverId: number, reason: string, nowMs: number): void {
    if (this.#sources.memberships.committed.memberById.has(serverId))
      this.#failureByServerId.set(serverId, { reason, atMs: nowMs })
  }

  /** @param outage undefined while the member is part of a quorum and serving */
  ticked(nowMs: number, outage: Outage | undefined): void {
    if (outage === undefined) return
    if (outage.sinceMs !== this.#sinceMs) {
      this.#sinceMs = outage.sinceMs
      this.#intervalMs = firstWarningAfterMs
      this.#dueAtMs = outage.sinceMs + firstWarningAfterMs
    }
    if (nowMs < this.#dueAtMs) return
    // One long synchronisation is normal, but a member that keeps electing a leader and failing to join it has no quorum.
    if (!outage.isLooking && outage.electionCount <= 1) return
    this.#intervalMs = Math.min(2 * this.#intervalMs, intervalMsMax)
    this.#dueAtMs = nowMs + this.#intervalMs
    this.#warn(outage.sinceMs, nowMs - outage.sinceMs)
  }

  #warn(sinceMs: number, durationMs: number): void {
    const { serverId, memberships, log } = this.#sources
    const unreachable = [...memberships.committed.memberById]
      .filter(([id, { isVoter }]) => isVoter && id !== serverId)
      .map(([id, member]) => ({ id, problem: this.#problemOf(id, member, sinceMs) }))
      .filter(({ problem }) => problem !== undefined)
    const list = unreachable.map(({ id, problem }) => `server ${id} (${problem})`).join(', ')
    const detail =
      unreachable.length > 0
        ? `Unreachable voters: ${list}. Check that they are running and that their election and quorum ports are reachable.`
        : 'All other voters have answered. Check their logs, their quorum ports, and that all servers have the same server list.'
    log.write({
      level: 'warn',
      code: 'NO_QUORUM',
      message: `Server ${serverId} has had no leader for ${Math.round(durationMs / 1_000)} s and is not part of a quorum. ${detail}`,
      fields: { durationMs, unreachableServerIds: unreachable.map(({ id }) => id) },
    })
  }

  #problemOf(id: number, { electionAddresses }: Member, sinceMs: number): string | undefined {
    const heardAtMs = this.#sources.lastHeardAtMs(id) ?? -Infinity
    const failure = this.#failureByServerId.get(id)
    if (failure !== undefined && failure.atMs >= Math.max(heardAtMs, sinceMs)) return failure.reason
    if (heardAtMs >= sinceMs) return undefined
    return `${electionAddresses.map(({ host, port }) => `${host}:${port}`).join(', ')}: no answer`
  }
}
