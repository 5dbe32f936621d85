/**
 * Checks that every member would be as well served under a successor as it is now. One check asks the members one after another, so that
 * their contacts do not delay each other, and stops at the first obstacle.
 */
import { syncMsMax } from './disk-timer.ts'
import { type MemberReport, type MemberReports, noContact } from './member-reports.ts'

export interface Obstacle {
  /** Completes "Not handing over the leadership to server N: …". */
  readonly reason: string
  /**
   * `outside`: the successor is not in the zone. `harm`: a measurement shows that it would be a worse leader than another voter.
   * `other`: a member cannot be asked, or any handover would be unwelcome now.
   */
  readonly kind: 'outside' | 'harm' | 'other'
}

export interface CheckedMember {
  readonly id: number
  readonly isVoter: boolean
}

/**
 * A transaction may wait for two fsyncs. With a larger difference, the successor's log would lag enough to count towards the default of
 * `quorate.leaderDiskLag`, and it would step down again.
 */
const slowerSyncMsMax = 100
/** TCP retransmits a lost packet after at least this time. A link that is merely long takes the same time for each contact. */
const retransmissionMs = 200

export class SuccessorCheck {
  readonly #reports: MemberReports
  readonly #leaderId: number
  readonly #successorId: number
  /** The times of each member's contacts since the last obstacle. */
  readonly #contactsById = new Map<number, { readonly minMs: number; readonly maxMs: number }>()

  constructor(
    reports: MemberReports,
    ids: { readonly leaderId: number; readonly successorId: number },
  ) {
    this.#reports = reports
    this.#leaderId = ids.leaderId
    this.#successorId = ids.successorId
  }

  /** @param learners the members that are connected to the leader, including the successor */
  run(learners: readonly CheckedMember[], done: (obstacle?: Obstacle) => void): void {
    const successorId = this.#successorId
    const members = [
      { id: successorId, isVoter: true },
      { id: this.#leaderId, isVoter: true },
      ...learners.filter(({ id }) => id !== successorId),
    ]
    const end = (obstacle: Obstacle): void => {
      this.#contactsById.clear()
      done(obstacle)
    }
    const ask = (at: number, successor?: MemberReport): void => {
      const member = members[at]
      if (member === undefined) return done()
      this.#reports.request({ memberId: member.id, successorId }, (report) => {
        if (typeof report === 'string') return end(unanswered(member.id))
        this.#learnAttempts(report)
        const obstacle =
          successor === undefined
            ? ownObstacleOf(report)
            : this.#obstacleOf(member, { report, successor })
        if (obstacle === undefined) ask(at + 1, successor ?? report)
        else end(obstacle)
      })
    }
    ask(0)
  }

  #learnAttempts({ attemptCount }: MemberReport): void {
    const { attemptCountById } = this.#reports
    if (attemptCount > (attemptCountById.get(this.#successorId) ?? 0))
      attemptCountById.set(this.#successorId, attemptCount)
  }

  #obstacleOf(
    { id, isVoter }: CheckedMember,
    { report, successor }: { readonly report: MemberReport; readonly successor: MemberReport },
  ): Obstacle | undefined {
    if (isVoter && report.zone !== successor.zone)
      return { kind: 'other', reason: `server ${id} lacks the same quorate.leaderZone` }
    if (report.contactMs === noContact)
      return { kind: 'harm', reason: `server ${id} cannot reach its quorum port` }
    if (this.#contactSpreadMs(id, report.contactMs) >= retransmissionMs)
      return {
        kind: 'harm',
        reason: `its link to server ${id} loses packets, or one of them stalls`,
      }
    const worse = id === this.#leaderId ? comparisonOf({ leader: report, successor }) : undefined
    if (worse !== undefined) return worse
    // Each member fsyncs several times during a leader change, while its clients wait.
    if (report.syncMs >= syncMsMax) return { kind: 'other', reason: `server ${id} has a slow disk` }
    return undefined
  }

  #contactSpreadMs(memberId: number, contactMs: number): number {
    const earlier = this.#contactsById.get(memberId)
    const minMs = Math.min(contactMs, earlier?.minMs ?? contactMs)
    const maxMs = Math.max(contactMs, earlier?.maxMs ?? contactMs)
    this.#contactsById.set(memberId, { minMs, maxMs })
    return maxMs - minMs
  }
}

function unanswered(memberId: number): Obstacle {
  const reason = `server ${memberId} does not answer on its quorum port, or runs Apache ZooKeeper or an earlier release of Quorate`
  return { kind: 'other', reason }
}

function ownObstacleOf(successor: MemberReport): Obstacle | undefined {
  if (!successor.isInZone) return { kind: 'outside', reason: 'it is outside the zone' }
  if (successor.syncMs >= syncMsMax) return { kind: 'harm', reason: 'it has a slow disk' }
  if (!successor.isInTerm) return { kind: 'other', reason: 'it is not serving yet' }
  if (!successor.isFit) return { kind: 'other', reason: 'it is draining or unhealthy' }
  return undefined
}

/** @returns why the successor would be a worse leader than the current one */
function comparisonOf(reports: {
  readonly leader: MemberReport
  readonly successor: MemberReport
}): Obstacle | undefined {
  const { leader, successor } = reports
  if (successor.syncMs > leader.syncMs + slowerSyncMsMax)
    return { kind: 'harm', reason: 'its disk is slower than this server’s' }
  const differing = leader.settings.find(({ key, value }) =>
    successor.settings.some((it) => it.key === key && it.value !== value),
  )
  // In a rolling change of a setting, every other voter differs too, so this is no reason to choose one of those.
  return differing && { kind: 'other', reason: `it differs from this server in ${differing.key}` }
}
