/** How the members that have a backup directory learn each other's state, and agree on the one that takes the backups. */
import type { GroupZxids } from '@quorate/log/backup/stored-backups'
import type { BackupClock } from '../environment.ts'
import type { ChainRecord } from './backup-record.ts'
import type { Listing } from './scheduled-backups.ts'

/** The connection failed, the member closed it without an answer, or no answer arrived in time. */
export type NoAnswer = 'unreachable' | 'unsupported' | 'silent'

export interface BackupMembers {
  /** The IDs of all members, including this one. */
  ids(): readonly number[]
  /** Never rejects. The default timeout suits a question that is answered at once. */
  ask(serverId: number, question: object, timeoutMs?: number): Promise<object | NoAnswer>
}

export interface PeersParts {
  readonly serverId: number
  /** Undefined on a standalone server. */
  readonly members: BackupMembers | undefined
  readonly apacheLeaderId: () => number | undefined
  readonly clock: Pick<BackupClock, 'monotonicMs'>
}

export interface MemberReport {
  readonly serverId: number
  /** Whether it has a leader and a working disk. */
  readonly isReady: boolean
  /** Whether it takes the backups. */
  readonly isActive: boolean
  /** Whether it is active, but has neither stored nor continued a backup since it took over. */
  readonly isStarting?: boolean
  /** Whether it is taking one now. */
  readonly isRunning: boolean
  /** Its last failure, unless it has succeeded since. */
  readonly failure?: { readonly atMs: number; readonly message: string } | undefined
  /** Whether another member has since done what failed here. The failure then only ranks this member. */
  readonly isFailureOutdated?: boolean
  /** Why old backups could not be removed. Unlike a failure, it does not make another member take over. */
  readonly pruneProblem?: string | undefined
  readonly record?: ChainRecord | undefined
  /** See `BackupLineage`. */
  readonly proven?: GroupZxids | undefined
  /** See `BackupVolume`. */
  readonly lostDirectory?: string | undefined
}

/** A member that has not failed comes first, and otherwise the one that failed longest ago. Then the active one, and then the lowest ID. */
export function isPreferred(a: MemberReport, b: MemberReport): boolean {
  const order =
    (a.failure?.atMs ?? 0) - (b.failure?.atMs ?? 0) ||
    Number(b.isActive) - Number(a.isActive) ||
    a.serverId - b.serverId
  return order < 0
}

interface Pause {
  readonly durationMs: number
  /** On the monotonic clock. */
  readonly untilMs: number
}

/** For a member that is known to answer. */
const noPause: Pause = { durationMs: 0, untilMs: 0 }
/** Apache ZooKeeper may log an error for each question, but a broken connection looks the same. So the pause doubles up to this. */
const pauseMsMax = 3_600_000
const backupMsMax = 6 * 3_600_000
export const listMsMax = 15_000

export class BackupPeers {
  /** The ready members' answers to the last survey. */
  reports: readonly MemberReport[] = []
  /** The surveys in a row in which a member that may be running gave no answer, or knew a chain but was not ready. */
  incompleteSurveyCount = 0
  readonly #parts: PeersParts
  readonly #pauseById = new Map<number, Pause>()

  constructor(parts: PeersParts) {
    this.#parts = parts
  }

  get active(): MemberReport | undefined {
    return this.reports.find(({ isActive }) => isActive)
  }

  /** @param asksAll if false, only the active member is asked, once it has succeeded and for as long as it stays active */
  async survey(asksAll: boolean): Promise<readonly MemberReport[]> {
    const { members, serverId } = this.#parts
    if (members === undefined) return []
    const known = asksAll ? undefined : this.active
    const report = known && (await this.#ask(known.serverId))
    if (typeof report === 'object' && report.isActive && !report.isStarting)
      return (this.reports = [report])
    const ids = members.ids().filter((id) => id !== serverId)
    const answers = await Promise.all(ids.map((id) => this.#ask(id)))
    const reports = answers.filter((each) => typeof each === 'object')
    const isComplete =
      !answers.includes('silent') &&
      !answers.includes('unsupported') &&
      reports.every(({ isReady, record }) => isReady || record === undefined)
    this.incompleteSurveyCount = isComplete ? 0 : this.incompleteSurveyCount + 1
    return (this.reports = reports.filter(({ isReady }) => isReady))
  }

  /** A member that asks also answers, for example after its upgrade. */
  askedBy(serverId: number): void {
    if (this.#parts.members!.ids().includes(serverId)) this.#pauseById.set(serverId, noPause)
  }

  /** Has that member take a backup now. */
  async requestBackup(serverId: number): Promise<void> {
    const answer = await this.#parts.members!.ask(serverId, { type: 'backup' }, backupMsMax)
    if (typeof answer === 'string')
      throw new Error(`Server ${serverId}, which takes the backups, did not answer`)
    if ('problem' in answer) throw new Error(`Server ${serverId}: ${String(answer.problem)}`)
  }

  /** Never rejects. */
  async requestList(serverId: number): Promise<Listing> {
    const answer = this.#runsApache(serverId) ? 'unreachable' : await this.#askForList(serverId)
    return typeof answer === 'string' ? { problem: 'It did not answer' } : (answer as Listing)
  }

  /** A directory may be slow, so only a quick question shows early that the member is paused or partitioned. */
  #askForList(serverId: number): Promise<object | NoAnswer> {
    const list = this.#parts.members!.ask(serverId, { type: 'backup-list' }, listMsMax)
    const silence = this.#ask(serverId).then((report) => (report === 'silent' ? report : list))
    return Promise.race([list, silence])
  }

  /** A question would make it log an error. The quorum ports of the other Apache ZooKeeper members are closed. */
  #runsApache(serverId: number): boolean {
    return this.#pauseById.get(serverId) !== noPause && serverId === this.#parts.apacheLeaderId()
  }

  async #ask(serverId: number): Promise<MemberReport | NoAnswer> {
    const { members, clock } = this.#parts
    const pause = this.#pauseById.get(serverId)
    if (this.#runsApache(serverId)) return 'unreachable'
    if (clock.monotonicMs < (pause?.untilMs ?? 0)) return 'unsupported'
    const answer = await members!.ask(serverId, { type: 'backups', from: this.#parts.serverId })
    if (typeof answer === 'object') this.#pauseById.set(serverId, noPause)
    else if (answer === 'unsupported') {
      const durationMs = Math.min(2 * (pause?.durationMs ?? 0) + 100, pauseMsMax)
      this.#pauseById.set(serverId, { durationMs, untilMs: clock.monotonicMs + durationMs })
    }
    return answer as MemberReport | NoAnswer
  }
}
