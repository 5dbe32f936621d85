/**
 * Takes backups on a schedule. ADR 43 has the reasons for the design.
 *
 * 1. One member is active: it takes the backups and archives the log. It stays active until it stops, loses its leader or fails.
 * 2. A member announces that it is active, and checks that no other one has, before it begins. If two members cannot reach each other and
 *    both work, the directory still stays valid.
 * 3. No failure leaves this class, and a stop does not wait for the directory.
 */
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type { StoredBackup } from '@quorate/log/backup/stored-backups'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { formatTime } from '@quorate/protocol/platform/message-parts'
import { type DirectoryCalls, DirectoryError } from '../directory/directory-calls.ts'
import { type BackupEnvironment, sleep } from '../environment.ts'
import { BackupLineage } from './backup-lineage.ts'
import {
  type BackupMembers,
  BackupPeers,
  isPreferred,
  listMsMax,
  type MemberReport,
} from './backup-peers.ts'
import { BackupRecord } from './backup-record.ts'
import { BackupSource, type SourceParts } from './backup-source.ts'
import type { BackupSettings, BackupStatus } from './backup-status.ts'
import { BackupVolume, VolumeError } from './backup-volume.ts'
import { BackupWriter, type Pace, type WriterParts } from './backup-writer.ts'
import {
  isOverdue,
  type ListedBackup,
  type Listing,
  type ScheduledBackups,
} from './scheduled-backups.ts'

export interface ScheduleParts extends SourceParts {
  readonly settings: BackupSettings
  /** 0 on a standalone server. */
  readonly serverId: number
  /** Undefined on a standalone server. */
  readonly members: BackupMembers | undefined
  readonly directory: DirectoryCalls
  readonly memory: WriterParts['memory']
  /** `canBackUp` says whether the server has committed state, and a disk to write a snapshot to. */
  readonly health: { readonly canBackUp: boolean }
  readonly log: { write(entry: BackupLogEntry): void }
}

interface BackupLogEntry {
  readonly level: 'info' | 'warn' | 'error'
  readonly code: LogCode
  readonly message: string
  readonly fields?: Readonly<Record<string, number>>
}

const periodMsMin = 100
const periodMsMax = 10_000
/** While the log grows this much per round, rounds follow each other closely, so that the archive keeps up. */
const busyBytes = 8 * 1_048_576
const busyPeriodMs = 250
const retryMsMax = 1_800_000
const flushMsMax = 1_000
const refreshWaitMsMax = 1_000
/** A backup that begins further in the future cannot restore the present, so a new one is due. */
const clockErrorMsMax = 1_000
/** One failed round is normal during an election. */
const failedRoundsMin = 2
const failedRoundsPerLog = 60
const chainSurveysMax = 5
/** Requests to a bucket cost money. An idle ensemble, or one whose bucket keeps failing, uses it only once in this many periods. */
const sparingPeriods = 6
const bucketPace: Pace = { idleMs: sparingPeriods * periodMsMax, inspectMs: 600_000 }

type Failure = MemberReport['failure']

export class BackupSchedule implements ScheduledBackups {
  #parts: ScheduleParts
  readonly #serverId: number
  readonly #environment: BackupEnvironment
  readonly #startedAtMs: number
  readonly #source: BackupSource
  readonly #directory: DirectoryCalls
  readonly #record: BackupRecord
  readonly #peers: BackupPeers
  readonly #lineage: BackupLineage
  readonly #volume: BackupVolume
  #isLoaded = false
  /** Whether this member has asked the others for their records. */
  #hasSurveyed = false
  #isStopped = false
  #isActive = false
  #isStarting = false
  #writer: BackupWriter | undefined
  #taking: Promise<void> | undefined
  #saving: Promise<void> = Promise.resolve()
  #archiveFailure: Failure
  #backupFailure: Failure
  /** The end of the archive at the last failure to extend it, and the time of the last backup at the last failure to take one. */
  #failedArchiveAfterMs: number | undefined
  #failedBackupAfterMs: number | undefined
  #pruneProblem: string | undefined
  /** The calls of `#withDirectory` that are in progress. */
  #visitCount = 0
  #failedRoundCount = 0
  /** The length of the active member's pause between two rounds. */
  #pausePeriods = 1
  #failedBackupCount = 0
  /** The backups in a row whose logs have ended before the next one was due. */
  #endedEarlyCount = 0
  /** On the monotonic clock. */
  #nextAttemptAtMs = 0
  /** Ends the pause between two rounds. */
  #wake: () => void = () => {}

  constructor(parts: ScheduleParts) {
    const { settings, serverId, members, dataDir, driver, environment } = parts
    this.#parts = parts
    this.#environment = environment
    this.#serverId = serverId
    this.#startedAtMs = environment.wallMs
    this.#source = new BackupSource(parts, () => this.#isStopped)
    this.#directory = parts.directory
    this.#record = new BackupRecord(parts.snapshots.disk, dataDir, environment)
    const apacheLeaderId = (): number | undefined => driver.replica.inspection.apacheLeaderId
    this.#peers = new BackupPeers({ serverId, members, apacheLeaderId, clock: environment })
    const record = this.#record
    const peers = this.#peers
    const directory = this.#directory
    this.#lineage = new BackupLineage(record, this.#source)
    this.#volume = new BackupVolume({ settings, record, peers, directory })
  }

  get status(): BackupStatus {
    const { settings } = this.#parts
    const { last, archivedUntilMs, startedAtMs = this.#startedAtMs } = this.#record.current ?? {}
    const reports = [this.#report, ...this.#peers.reports]
    const active = reports.find(({ isActive }) => isActive)
    // A time far in the future must not look recent.
    const ageSince = (timeMs = startedAtMs): number => Math.abs(this.#environment.wallMs - timeMs)
    const ageMs = ageSince(last?.timeMs)
    const logAgeMs = ageSince(archivedUntilMs)
    const runningMs = ageSince(this.#startedAtMs)
    // Members take turns during an outage. A failure stands until the next member has succeeded.
    const others = !active || active.isStarting ? reports : []
    const failed = [active, ...others].find((it) => it?.failure && !it.isFailureOutdated)
    return {
      settings,
      serverId: active?.serverId,
      isActive: active?.serverId === this.#serverId,
      isRunning: active?.isRunning ?? false,
      last,
      archivedUntilMs,
      ageMs,
      logAgeMs,
      isOverdue: isOverdue({ ageMs, logAgeMs, intervalMs: settings.intervalMs, runningMs }),
      problem: failed?.failure?.message ?? active?.pruneProblem,
    }
  }

  /** The archive needs that group's log from this zxid on. Every member keeps it, because any may have to continue the archive. */
  archivedZxidOf(group: number): Zxid {
    const { current, proven } = this.#record
    const isRunning = [this.#report, ...this.#peers.reports].some((it) => it.isRunning)
    // Without a backup, there is nothing that logs could continue.
    if (current?.last === undefined && this.#hasSurveyed && !isRunning) return Infinity
    return proven?.[group] ?? 0
  }

  async start(): Promise<void> {
    if ((await this.#record.load(this.#serverId)) === 'copied')
      this.#warnEnded(
        `${this.#parts.dataDir} has been copied or moved, and must not write into the backups of the original. Those are kept, and a new history begins unless another member continues them.`,
      )
    this.#isLoaded = true
    void this.#run()
  }

  /** Changes the interval and the retention. The directory must be the same. */
  adjust(settings: BackupSettings): void {
    if (settings.intervalMs < this.#parts.settings.intervalMs) this.#wake()
    this.#parts = { ...this.#parts, settings }
    this.#nextAttemptAtMs = Math.min(
      this.#nextAttemptAtMs,
      this.#environment.monotonicMs + settings.intervalMs,
    )
    if (this.#writer !== undefined) this.#writer.retainCount = settings.retainCount
  }

  /** Resolves when the server's own directories no longer change. */
  stop(): Promise<void> {
    this.#isStopped = true
    this.#wake()
    this.#resign()
    return this.#saving
  }

  /** Archives the last transactions before a planned stop, if the directory allows that at once. It never rejects. */
  async flush(): Promise<void> {
    if (!this.#isReady || this.#failedRoundCount > 0) return
    const archived = this.#writer?.archive().then(
      () => this.#checkpoint(),
      () => {},
    )
    await Promise.race([archived, sleep(this.#environment, flushMsMax)])
  }

  async takeNow(): Promise<void> {
    if (!this.#isReady) throw new Error('This server has no leader, or its disk is full')
    await this.#survey()
    if (!this.#isActive && this.#peers.active === undefined) await this.#claim()
    const other = this.#isActive ? undefined : this.#peers.active
    if (other === undefined) return await this.#takeHere()
    await this.#peers.requestBackup(other.serverId).finally(() => this.#survey())
  }

  async list(): Promise<ReadonlyMap<number, Listing>> {
    const ids = new Set([this.#serverId, ...(this.#parts.members?.ids() ?? [])])
    // A directory that hangs here must not hide the others' backups.
    const late = sleep(this.#environment, listMsMax).then(() => ({
      problem: 'Its backup directory did not respond',
    }))
    const ask = (id: number): Promise<Listing> =>
      id === this.#serverId ? Promise.race([this.listForPeer(), late]) : this.#peers.requestList(id)
    return new Map(await Promise.all(Array.from(ids, async (id) => [id, await ask(id)] as const)))
  }

  /** Answers the question `backup-list`. */
  async listForPeer(): Promise<Listing> {
    return await this.#listHere().then(
      (backups) => ({ backups }),
      (error: unknown) => ({ problem: this.#environment.describeError(error) }),
    )
  }

  /** Answers another member's question `backup`. */
  async takeForPeer(): Promise<object> {
    return await this.#takeHere().then(
      () => ({}),
      (error: unknown) => ({ problem: this.#environment.describeError(error) }),
    )
  }

  /** Answers the question `backups` of this member. */
  async reportTo(serverId: number): Promise<MemberReport> {
    this.#peers.askedBy(serverId)
    // After an election, a member that has received a snapshot depends on the evidence of the others.
    if (this.#isReady && !this.#lineage.isCurrent)
      await Promise.race([this.#refresh(), sleep(this.#environment, refreshWaitMsMax)])
    return this.#report
  }

  get #periodMs(): number {
    return Math.min(Math.max(this.#parts.settings.intervalMs / 30, periodMsMin), periodMsMax)
  }

  get #isReady(): boolean {
    return this.#isLoaded && !this.#isStopped && this.#parts.health.canBackUp
  }

  /** A new member must not begin a second chain only because the members that know the first are slow to answer. */
  get #awaitsChain(): boolean {
    const count = this.#peers.incompleteSurveyCount
    return this.#record.current === undefined && count > 0 && count < chainSurveysMax
  }

  get #isFailureOutdated(): boolean {
    const { last, archivedUntilMs } = this.#record.current ?? {}
    if (this.#archiveFailure === undefined) return last?.timeMs !== this.#failedBackupAfterMs
    // This member's own backup also moves the end of the archive, but does not show that archiving works.
    const isAtWork = this.#isActive && !this.#isStarting
    return !isAtWork && archivedUntilMs !== this.#failedArchiveAfterMs
  }

  get #report(): MemberReport {
    const isReady = this.#isReady
    return {
      serverId: this.#serverId,
      isReady,
      isActive: isReady && this.#isActive,
      isStarting: this.#isActive && this.#isStarting,
      isRunning: this.#taking !== undefined,
      failure: this.#archiveFailure ?? this.#backupFailure,
      isFailureOutdated: this.#isFailureOutdated,
      pruneProblem: this.#pruneProblem,
      record: this.#record.current,
      proven: isReady ? this.#lineage.proven : undefined,
      lostDirectory: this.#volume.lostDirectory,
    }
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      const isReady = this.#isReady
      const bytes = isReady ? await this.#round() : 0
      if (isReady) await this.#checkpoint()
      const isHurried = !isReady || bytes >= busyBytes
      const periods = this.#isActive ? this.#pausePeriods : 1
      const pauseMs = Math.min(periods * this.#periodMs, isHurried ? busyPeriodMs : Infinity)
      await new Promise<void>((resolve) => {
        const timer = this.#environment.after(pauseMs, resolve)
        this.#wake = () => {
          timer.cancel()
          resolve()
        }
      })
    }
  }

  /** A log that cannot be read is reported by the member that archives it. */
  async #refresh(): Promise<void> {
    if (this.#isReady) await this.#lineage.refresh().catch(() => {})
  }

  /** Saves the record with an anchor that covers all that has been archived. */
  async #checkpoint(): Promise<void> {
    const { anchor, proven } = this.#record
    if ((proven?.[0] ?? 0) > (anchor?.zxid ?? 0)) await this.#refresh()
    await this.#save()
  }

  #save(): Promise<void> {
    if (this.#isStopped) return this.#saving
    return (this.#saving = this.#saving.then(() => this.#record.save()))
  }

  /** @returns the number of bytes archived */
  async #round(): Promise<number> {
    const reports = await this.#survey()
    const rivals = reports.filter((other) => isPreferred(other, this.#report))
    if (!this.#isActive) {
      const isNext = rivals.length === 0 && this.#peers.active === undefined
      if (isNext && !this.#awaitsChain) await this.#claim()
    } else if (rivals.some(({ isActive }) => isActive || this.#taking === undefined)) this.#resign()
    if (!this.#isActive && this.#isReady) await this.#inspectVolume()
    if (!this.#isActive || !this.#isReady) return 0
    const bytes = await this.#archive()
    const newest = this.#writer?.newest
    if (newest === undefined || this.#taking !== undefined) return bytes
    const ageMs = this.#environment.wallMs - (newest?.manifest.fromMs ?? 0)
    const isDue =
      newest === null || ageMs < -clockErrorMsMax || ageMs >= this.#parts.settings.intervalMs
    if (isDue && newest !== null) this.#endedEarlyCount = 0
    if (!isDue) this.#backupFailure = undefined
    else if (this.#environment.monotonicMs >= this.#nextAttemptAtMs) this.#take().catch(() => {})
    return bytes
  }

  async #inspectVolume(): Promise<void> {
    const { current } = this.#record
    if (current?.last === undefined || !this.#volume.isUnchecked(current.history)) return
    await this.#withDirectory(() => this.#volume.check(current.history)).catch(() => {})
  }

  /** Only the active member keeps the directory open, because that takes a process. */
  async #withDirectory<Result>(read: () => Promise<Result>): Promise<Result> {
    this.#visitCount++
    try {
      return await read()
    } finally {
      if (--this.#visitCount === 0 && !this.#isActive) this.#directory.close()
    }
  }

  async #survey(): Promise<readonly MemberReport[]> {
    await this.#refresh()
    const reports = await this.#peers.survey(this.#isActive)
    // Without a leader, the tree may be loading and have no epoch.
    if (!this.#isReady) return reports
    const { epoch } = this.#source
    this.#record.enterEpoch(epoch)
    for (const { record } of reports) this.#record.merge(record, epoch)
    for (const { record, proven } of reports) this.#record.prove(record?.history, proven)
    this.#hasSurveyed = true
    return reports
  }

  async #claim(): Promise<void> {
    this.#isActive = true
    this.#isStarting = true
    await this.#survey()
    if (this.#peers.active !== undefined || !this.#isReady) this.#resign()
  }

  #resign(): void {
    this.#isActive = false
    this.#pruneProblem = undefined
    this.#closeWriter()
    this.#directory.close()
  }

  #closeWriter(): void {
    this.#writer?.close()
    this.#writer = undefined
  }

  #currentWriter(): BackupWriter {
    if (!this.#isActive || !this.#isReady) throw new Error('Another member takes the backups now')
    const { history: chain } = this.#record.current ?? this.#record.begin(this.#source.epoch)
    if (this.#writer?.chain !== chain) this.#closeWriter()
    return (this.#writer ??= new BackupWriter({
      chain,
      serverId: this.#serverId,
      retainCount: this.#parts.settings.retainCount,
      source: this.#source,
      directory: this.#directory,
      memory: this.#parts.memory,
      clock: this.#environment,
      volume: this.#volume,
      lineage: this.#lineage,
      ended: (backup, reason) => this.#archiveEnded(backup, reason),
      diverged: () => this.#diverged(chain),
    }))
  }

  /** Never rejects. @returns the number of bytes archived */
  async #archive(): Promise<number> {
    const isBucket = this.#directory.isBucket
    const startedAtMs = this.#environment.monotonicMs
    this.#pausePeriods = 1
    try {
      const writer = this.#currentWriter()
      const bytes = await writer.archive(
        isBucket ? bucketPace : { idleMs: 0, inspectMs: this.#periodMs },
      )
      if (writer.newest) this.#record.stored(writer.newest)
      this.#isStarting &&= !writer.newest
      this.#failedRoundCount = 0
      this.#archiveFailure = undefined
      return bytes
    } catch (error) {
      if (!this.#isReady) return 0
      const isOfBucket = isBucket && error instanceof DirectoryError
      const hasTimedOut = isOfBucket && this.#environment.monotonicMs - startedAtMs > periodMsMax
      const countMin = error instanceof VolumeError || hasTimedOut ? failedRoundsMin : 0
      this.#failedRoundCount = Math.max(this.#failedRoundCount + 1, countMin)
      if (this.#failedRoundCount < failedRoundsMin) return 0
      if (isOfBucket) this.#pausePeriods = Math.min(this.#failedRoundCount - 1, sparingPeriods)
      const isLogged = this.#failedRoundCount % failedRoundsPerLog === failedRoundsMin
      this.#failedArchiveAfterMs = this.#record.current?.archivedUntilMs
      this.#archiveFailure = this.#failed('The log could not be archived', error, isLogged)
      return 0
    }
  }

  #archiveEnded({ path, manifest }: StoredBackup, reason: 'gap' | 'lost'): void {
    this.#warnEnded(
      reason === 'lost'
        ? `Files of the backup ${path} have been deleted or damaged. Check for a clean-up job or a lifecycle rule. A new backup follows.`
        : `The logs in ${path} end at ${formatTime(manifest.untilMs)}, because this server no longer has the transactions that follow. A new backup follows.`,
    )
    this.#endedEarlyCount++
  }

  #diverged(chain: string): void {
    this.#warnEnded(
      `Nothing shows that the data of this server continues the backups of ${chain}. It may have been wiped, rolled back or replaced. Those backups are kept, and a new history begins.`,
    )
    this.#endedEarlyCount++
    this.#record.begin(this.#source.epoch)
    this.#closeWriter()
  }

  #warnEnded(message: string): void {
    this.#parts.log.write({ level: 'warn', code: 'BACKUP_ARCHIVE_ENDED', message })
  }

  async #listHere(): Promise<readonly ListedBackup[]> {
    if (!this.#isLoaded || this.#isStopped) throw new Error('It is starting or stopping')
    const { problem } = this.#parts.settings
    if (problem !== undefined) throw new Error(problem)
    // A new member has not learned the chain yet, and has taken no backup of it.
    const chain = this.#record.current?.history
    if (chain === undefined) return []
    const backups = await this.#withDirectory(() => this.#directory.call('restorable', chain))
    return backups.map(({ path, manifest: { fromMs, untilMs, bytes } }) => ({
      path,
      fromMs,
      untilMs,
      bytes,
    }))
  }

  async #takeHere(): Promise<void> {
    await this.#taking?.catch(() => {})
    // This also shows whether the backups in the directory are still of this chain.
    await this.#archive()
    await this.#take()
  }

  #take(): Promise<void> {
    return (this.#taking ??= this.#takeOne().finally(() => (this.#taking = undefined)))
  }

  async #takeOne(): Promise<void> {
    const startedAtMs = this.#environment.monotonicMs
    try {
      const writer = this.#currentWriter()
      // After a crash, the server must know that this backup is its own.
      await this.#save()
      const backup = await writer.take()
      const { zxid, bytes } = backup.manifest
      this.#record.stored(writer.newest ?? backup)
      this.#isStarting = false
      await this.#checkpoint()
      await this.#prune(writer, backup)
      this.#failedBackupCount = 0
      this.#backupFailure = undefined
      this.#parts.log.write({
        level: 'info',
        code: 'BACKUP_SAVED',
        message: `Saved and verified the backup ${backup.path}, at zxid 0x${formatZxid(zxid)}.`,
        fields: { bytes, durationMs: Math.round(this.#environment.monotonicMs - startedAtMs) },
      })
    } catch (error) {
      this.#failedBackupCount++
      if (!this.#isReady) throw error
      this.#failedBackupAfterMs = this.#record.current?.last?.timeMs
      this.#backupFailure = this.#failed('The backup failed', error, true)
      throw error
    } finally {
      // An attempt may cost a snapshot, and a series of early backups would displace all older ones.
      const pauseMs = 3 * this.#periodMs * 2 ** (this.#failedBackupCount + this.#endedEarlyCount)
      const { intervalMs } = this.#parts.settings
      this.#nextAttemptAtMs =
        this.#environment.monotonicMs + Math.min(pauseMs, intervalMs, retryMsMax)
    }
  }

  async #prune(writer: BackupWriter, taken: StoredBackup): Promise<void> {
    try {
      await writer.prune(taken)
      this.#pruneProblem = undefined
    } catch (error) {
      const what = 'The new backup is good, but old ones could not be removed'
      if (this.#writer === writer) this.#pruneProblem = this.#failed(what, error, true)?.message
    }
  }

  #failed(what: string, error: unknown, isLogged: boolean): Failure {
    const message = `${what} on server ${this.#serverId}. ${this.#environment.describeError(error).replace(/\.$/, '')}.`
    if (isLogged) this.#parts.log.write({ level: 'error', code: 'BACKUP_FAILED', message })
    return { atMs: this.#environment.wallMs, message }
  }
}
