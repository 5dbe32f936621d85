/** Turns the states that the root leader samples into durations. It serves one term, so the timers restart with each leader. */
import type { GroupStatus } from '../model/commands.ts'
import type { GroupId, GroupRecord } from '../model/records.ts'
import type { HostingView, ServerView } from './decisions/view.ts'

// All in intervals of the balancer.
const readyAfter = 1
const failedAfter = 60
const leaderSettledAfter = 2
/** The pause after a transfer doubles with each further one, so that a group whose leader does not stay has few elections. */
const transferPauseMin = { required: 1, optional: 6 }
const transferPauseMax = 720

interface Presence {
  readonly isInSync: boolean
  readonly sinceMs: number
}

interface Leadership {
  leaderId: number | undefined
  sinceMs: number
  transferCount: number
  transferredAtMs: number
}

export interface HostingSample {
  readonly nowMs: number
  readonly root: GroupStatus
  readonly excluded: readonly number[]
  readonly groups: readonly { record: GroupRecord; status: GroupStatus | undefined }[]
}

export class HostingTimers {
  readonly #intervalMs: number
  #presenceByServer = new Map<number, Presence>()
  #changingSinceMsByGroup = new Map<GroupId, number>()
  #leadershipByGroup = new Map<GroupId, Leadership>()

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs
  }

  observe(sample: HostingSample): HostingView {
    const { nowMs, root } = sample
    this.#leadershipByGroup = new Map(
      sample.groups.map(({ record, status }) => [
        record.id,
        this.#leadership(record.id, status?.serverId, nowMs),
      ]),
    )
    this.#changingSinceMsByGroup = new Map(
      sample.groups
        .filter(({ record }) => record.change !== undefined)
        .map(({ record: { id } }) => [id, this.#changingSinceMsByGroup.get(id) ?? nowMs]),
    )
    const groups = sample.groups.map(({ record, status }) => {
      const ledMs = nowMs - this.#leadershipByGroup.get(record.id)!.sinceMs
      const isSettled = ledMs >= leaderSettledAfter * this.#intervalMs
      const changingMs = nowMs - (this.#changingSinceMsByGroup.get(record.id) ?? nowMs)
      return {
        record,
        isChangeOverdue: changingMs >= failedAfter * this.#intervalMs,
        members: status && { ...status, leaderId: status.serverId },
        isLeaderCoolingDown:
          !isSettled || this.#isPausing(record.id, transferPauseMin.optional, nowMs),
      }
    })
    const servers = this.#servers(sample)
    return { rootLeaderId: root.serverId, rootVoterCount: root.voters.length, servers, groups }
  }

  /** Records an attempt to move the group's leadership. @returns false if it is too early for one */
  beginTransfer(group: GroupId, nowMs: number): boolean {
    if (this.#isPausing(group, transferPauseMin.required, nowMs)) return false
    const leadership = this.#leadershipByGroup.get(group)!
    const isCalm = nowMs - leadership.transferredAtMs >= 2 * transferPauseMax * this.#intervalMs
    leadership.transferCount = isCalm ? 1 : leadership.transferCount + 1
    leadership.transferredAtMs = nowMs
    return true
  }

  #isPausing(group: GroupId, pauseMin: number, nowMs: number): boolean {
    const { transferCount, transferredAtMs } = this.#leadershipByGroup.get(group)!
    const pause = Math.min(pauseMin * 2 ** (transferCount - 1), transferPauseMax)
    return nowMs - transferredAtMs < pause * this.#intervalMs
  }

  #leadership(group: GroupId, leaderId: number | undefined, nowMs: number): Leadership {
    const before = this.#leadershipByGroup.get(group)
    if (before === undefined)
      return { leaderId, sinceMs: nowMs, transferCount: 0, transferredAtMs: -Infinity }
    return before.leaderId === leaderId ? before : { ...before, leaderId, sinceMs: nowMs }
  }

  #servers({ nowMs, root, excluded }: HostingSample): ServerView[] {
    const ids = new Set([root.serverId, ...root.voters, ...root.observers])
    this.#presenceByServer = new Map(
      [...ids].map((id) => {
        const isInSync = id === root.serverId || root.caughtUp.includes(id)
        const before = this.#presenceByServer.get(id)
        return [id, before?.isInSync === isInSync ? before : { isInSync, sinceMs: nowMs }]
      }),
    )
    return [...this.#presenceByServer].map(([id, { isInSync, sinceMs }]) => {
      const isSettled = nowMs - sinceMs >= (isInSync ? readyAfter : failedAfter) * this.#intervalMs
      const settled = isInSync ? 'ready' : 'failed'
      return { id, health: isSettled ? settled : 'unsettled', isExcluded: excluded.includes(id) }
    })
  }
}
