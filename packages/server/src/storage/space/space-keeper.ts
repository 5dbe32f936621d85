/**
 * The owner of a replica's disk space (ADR 69). From the free space, it decides when to take a snapshot, what to remove, how large the
 * change history may be, and how fast the log may grow.
 *
 * 1. One round of measuring and removing runs at a time. It never waits for a snapshot, a checkpoint or a compaction.
 * 2. Only the history and the files for an undo give way while purging is off, or while the data is damaged or disputed.
 *
 * Compatibility: Apache ZooKeeper keeps its schedule and `autopurge.snapRetainCount` until the disk is full.
 */
import type { ServerConfig } from '@quorate/config'
import { isSameFileSystem } from '@quorate/config/internal'
import type { LogCode } from '@quorate/consensus'
import type { Disk } from '@quorate/log'
import { InvariantError } from '@quorate/protocol'
import type { LogSink } from '../../logging/server-log.ts'
import type { Machine } from '../../machine.ts'
import { dataStateOf } from '../../monitoring/data-problems.ts'
import type { ReplicaDriver } from '../../replica-driver.ts'
import { isStoredMode } from '../tree-stores.ts'
import { UndoArchive } from '../undo/undo-archive.ts'
import {
  compressesSnapshots,
  FileSurvey,
  type Leftover,
  type ReplicaSurvey,
  treeBytesOf,
} from './file-survey.ts'
import { LogGate } from './log-gate.ts'
import { Purger } from './purger.ts'
import { mayPurgeEarly, RetentionSteps } from './retention-steps.ts'
import { noUsage, SpaceLedger, type SpaceUsage } from './space-ledger.ts'
import {
  historyShareOf,
  mebibyte,
  planSpace,
  type SpacePlan,
  type VolumePlan,
  type Volumes,
} from './space-plan.ts'
import { SpaceWarning } from './space-warning.ts'

export interface SpaceKeeperParts {
  readonly config: ServerConfig
  readonly machine: Machine
  readonly disk: Disk
  readonly log: LogSink<LogCode>
  /** Set for a data group: the sums of the root group's ledger. */
  readonly spaceSums?: BigInt64Array
  readonly isDiskless?: boolean
  readonly compact: () => Promise<void> | undefined
}

interface Measurement extends ReplicaSurvey {
  readonly total: SpaceUsage
  readonly plan: SpacePlan
}

/** Other programs, and copies from a leader, fill a volume without the log. */
const pollIntervalMs = 1_000
const pollsPerRound = 30
const retryMs = 10_000
/** Twice the default of `snapSizeLimitInKb`. */
const keptLogBytesMax = 8_192 * mebibyte
/** Time for a download or a backup to open an exported snapshot. */
const exportGraceMs = 10_000
/** A smaller share of garbage is not worth a compaction. */
const garbageFactor = 1.25
/** After a compaction that has not shrunk the store, the next waits for this multiple of its duration. */
const compactionRestFactor = 10

export class SpaceKeeper {
  readonly purger: Purger
  readonly gate: LogGate
  readonly ledger: SpaceLedger
  readonly warning: SpaceWarning
  historyBytesMax: number = Infinity
  /** Whether a snapshot must be written at full speed. */
  isSnapshotUrgent = false
  /** Whether the background check has found damage that it has not repaired. */
  hasOpenFinding = false
  readonly #parts: SpaceKeeperParts
  readonly #survey: FileSurvey
  readonly #steps: RetentionSteps
  readonly #archive: UndoArchive
  readonly #hasOneVolume: boolean
  readonly #stopping = new AbortController()
  /** Keeps the members of an ensemble from taking their snapshots at the same time. */
  readonly #intervalShare = 0.75 + Math.random() / 4
  #driver: ReplicaDriver | undefined
  #timer: NodeJS.Timeout | undefined
  #plan: SpacePlan | undefined
  #rounds: Promise<void> | undefined
  #isRoundDue = false
  /** Whether a snapshot or checkpoint has ended since the last survey began. */
  #isSurveyStale = false
  #isCompacting = false
  /** Whether the store has been compacted since its last checkpoint. */
  #hasCompacted = false
  #futileCompaction = { zxid: -1, restsUntilMs: -Infinity }
  #snapshotEndedAtMs = -Infinity
  #nextSnapshotAtMs = -Infinity
  #nextRemovalAtMs = -Infinity

  constructor(parts: SpaceKeeperParts) {
    const { config, disk, log } = parts
    const purger = (this.purger = new Purger(disk, config, log))
    const { signal } = this.#stopping
    this.#parts = parts
    this.#survey = new FileSurvey(disk, config)
    this.#steps = new RetentionSteps({
      config,
      purger,
      log,
      signal,
      revision: () => this.#revision,
    })
    this.#hasOneVolume = isSameFileSystem(config.dataDir, config.dataLogDir)
    this.ledger = new SpaceLedger(parts.spaceSums)
    this.#archive = new UndoArchive(config, log, this.ledger.threadCount)
    purger.purged = () => void this.review()
    this.warning = new SpaceWarning(config, log)
    this.gate = new LogGate({
      grown: () => void this.review(),
      isFreeingSpace: () => !signal.aborted && this.#isFreeingSpace,
    })
  }

  /** Call this when the replica has loaded its data. Files that are not on a real disk are only purged. */
  start(driver: ReplicaDriver, { hasRealFiles }: { readonly hasRealFiles: boolean }): void {
    this.purger.isDamaged = () => driver.replica.damage !== undefined
    if (hasRealFiles && this.#parts.isDiskless !== true)
      this.purger.kept = this.#archive.start(driver)
    this.purger.start(driver.replica.changeJournal)
    if (!hasRealFiles) return
    this.#driver = driver
    void this.#poll(0)
  }

  /** Resolves when no round is running. */
  async stop(): Promise<void> {
    this.#stopping.abort()
    this.purger.stop()
    clearTimeout(this.#timer)
    await Promise.all([this.#rounds, this.#archive.stop()])
    this.ledger.publish(noUsage)
  }

  /** Measures the space, and frees some if necessary. It never rejects for a disk error. */
  review(): Promise<void> {
    if (this.#driver === undefined || this.#stopping.signal.aborted) return Promise.resolve()
    if (this.#rounds !== undefined) this.#isRoundDue = true
    return (this.#rounds ??= this.#round().finally(() => {
      const isDue = this.#isRoundDue
      this.#rounds = undefined
      this.#isRoundDue = false
      if (isDue) void this.review()
      // Heavy writers may have been waiting.
      this.#driver!.enter(() => this.#driver!.replica.requestTurnEnd())
    }))
  }

  /** Resolves with an error if a snapshot would only fill the volume. Undefined if it may start at once. */
  admitSnapshot(): Promise<Error | undefined> | undefined {
    if (this.#plan === undefined) return undefined
    const bytes = treeBytesOf(this.#driver!.replica)
    if (this.#plan.data.freeBytes >= 2 * bytes) return undefined
    return this.review().then(() => {
      if (this.#mayFit(bytes)) return undefined
      const message = `ENOSPC: no space left on device for its ${bytes} bytes`
      return Object.assign(new Error(message), { code: 'ENOSPC' })
    })
  }

  snapshotEnded(error: Error | undefined): void {
    this.#snapshotEndedAtMs = performance.now()
    if (error !== undefined && !isStoredMode(this.#parts.config))
      this.#nextSnapshotAtMs = performance.now() + retryMs
    this.filesSuperseded()
  }

  /** A snapshot or checkpoint has been written. */
  filesSuperseded(): void {
    this.#isSurveyStale = true
    this.#hasCompacted = false
    this.purger.purgeIfLarge()
    void this.review()
  }

  /** Whether heavy writers should wait until more space is free. */
  get isShort(): boolean {
    return (
      this.gate.isOverdrawn && (this.#isFreeingSpace || this.#driver!.replica.saveState !== 'idle')
    )
  }

  get #mayRemove(): boolean {
    return mayPurgeEarly(this.#parts.config) && dataStateOf(this.#driver!.replica) === undefined
  }

  /** Undefined while no file may be removed, or the history is changing its files. */
  get #revision(): number | undefined {
    if (!this.#mayRemove || this.#stopping.signal.aborted) return undefined
    return this.#driver!.replica.upkeep?.revision
  }

  /** Whether work is in progress that will free space, and does not need the log. */
  get #isFreeingSpace(): boolean {
    const state = this.#driver!.replica.saveState
    return (
      state === 'saving' || (state === 'idle' && (this.#isCompacting || this.#rounds !== undefined))
    )
  }

  /** Only an attempt shows the size of a compressed snapshot. */
  #mayFit(treeBytes: number): boolean {
    return compressesSnapshots(this.#parts.config) || treeBytes <= this.#plan!.data.freeBytes
  }

  async #poll(count: number): Promise<void> {
    const plan = this.#plan
    const { freeBytes, logFreeBytes = freeBytes } = await this.#measureVolumes()
    const hasChanged =
      plan === undefined ||
      Math.abs(freeBytes - plan.data.freeBytes) > -plan.data.deficitBytes / 2 ||
      Math.abs(logFreeBytes - plan.log.freeBytes) > -plan.log.deficitBytes / 2
    if (hasChanged || this.warning.isLow || count % pollsPerRound === 0) await this.review()
    if (!this.#stopping.signal.aborted)
      this.#timer = setTimeout(() => void this.#poll(count + 1), pollIntervalMs).unref()
  }

  async #round(): Promise<void> {
    try {
      let measured = await this.#measure()
      while ((await this.#remove(measured)) || (await this.#limitKept(measured)))
        measured = await this.#measure()
      if (!this.#stopping.signal.aborted) this.#conclude(measured)
    } catch (error) {
      if (error instanceof InvariantError) throw error
      // The purge and the background check report unreadable directories.
      this.gate.grant({ creditBytes: Infinity, overdraftBytes: 0, stepBytes: 16 * mebibyte })
    }
  }

  async #measureVolumes(): Promise<Volumes> {
    const { config, machine } = this.#parts
    const freeIn = (path: string, last?: VolumePlan): Promise<number> =>
      machine.freeBytes(path).catch(() => last?.freeBytes ?? Infinity)
    return {
      freeBytes: await freeIn(config.dataDir, this.#plan?.data),
      logFreeBytes: this.#hasOneVolume
        ? undefined
        : await freeIn(config.dataLogDir, this.#plan?.log),
      isStored: isStoredMode(config),
      isPartitioned: config.partitions !== undefined,
    }
  }

  async #measure(): Promise<Measurement> {
    this.#isSurveyStale = false
    const kept = await this.#archive.prune()
    const survey = await this.#survey.take(this.#driver!.replica, kept)
    const total = this.ledger.publish(survey.usage)
    const plan = (this.#plan = planSpace(await this.#measureVolumes(), total))
    this.isSnapshotUrgent = plan.hasDeficit || total.recentLogBytes > 1.25 * plan.intervalBytes
    this.#archive.spareBytes = -plan.data.deficitBytes
    this.#grant(plan, plan.creditBytes)
    return { ...survey, total, plan }
  }

  #grant({ intervalBytes, overdraftBytes }: SpacePlan, creditBytes: number): void {
    this.gate.grant({
      creditBytes: mayPurgeEarly(this.#parts.config) ? creditBytes : Infinity,
      overdraftBytes,
      stepBytes: Math.max(Math.min(creditBytes / 2, intervalBytes / 8), mebibyte / 2),
    })
  }

  /** Takes one step towards more free space. @returns whether it has removed anything */
  async #remove(measured: Measurement): Promise<boolean> {
    const { plan, snapshots, exports, setAside } = measured
    const [steps, nowMs] = [this.#steps, performance.now()]
    if (!plan.hasDeficit || this.#revision === undefined || nowMs < this.#nextRemovalAtMs)
      return false
    const helps = ({ volume }: Leftover): boolean => plan[volume].deficitBytes > 0
    const isExportOld = nowMs - this.#snapshotEndedAtMs >= exportGraceMs
    // The last fallback goes only when the next snapshot or checkpoint would come too late.
    const isCritical = Math.min(plan.data.slackBytes, plan.log.slackBytes) < plan.intervalBytes / 2
    try {
      if ((await steps.purgeExpired(snapshots)) || (await this.#limitKept(measured))) return true
      if (!isCritical && !isLargeUser(measured)) return false
      return (
        (await steps.dropOldest(snapshots, 2)) ||
        (await steps.dropLeftover([...(isExportOld ? exports : []), ...setAside].find(helps))) ||
        (isCritical && !this.hasOpenFinding && (await steps.dropOldest(snapshots, 1))) ||
        (isCritical && (await steps.dropLentLogs()))
      )
    } catch (error) {
      if (error instanceof InvariantError) throw error
      this.#nextRemovalAtMs = nowMs + retryMs
      if (!this.#stopping.signal.aborted) this.purger.reportFailure(error as Error)
      return false
    }
  }

  /** The files for an undo may take half of the spare space, while nothing else needs it. */
  async #limitKept({ plan, usage, total }: Measurement): Promise<boolean> {
    const isOver = (
      bytesOf: (usage: SpaceUsage) => number,
      { deficitBytes, spareBytes }: VolumePlan,
    ): boolean =>
      bytesOf(usage) > 0 &&
      (deficitBytes > 0 ||
        Math.min(bytesOf(total), bytesOf(usage) * total.replicaCount) > spareBytes / 2)
    const logShare = this.#hasOneVolume ? 1 : 0
    const isExcessive =
      isOver((it) => it.keptDataBytes + logShare * it.keptLogBytes, plan.data) ||
      isOver((it) => it.keptLogBytes, plan.log)
    // Sessions and failed writes lengthen the log, but not the history.
    if (usage.keptLogBytes > Math.max(keptLogBytesMax, 4 * usage.historyBytes))
      return await this.#archive.shrink('oldest')
    return (
      isExcessive &&
      (await this.#steps.dropKept(
        this.#archive,
        usage.keptDataBytes > usage.keptLogBytes ? 'newest' : 'oldest',
      ))
    )
  }

  #conclude(measured: Measurement): void {
    const { plan, usage, total } = measured
    const driver = this.#driver!
    if (this.#revision !== undefined && this.#parts.isDiskless !== true) {
      if (this.#isSnapshotDue(measured)) driver.enter(() => driver.replica.saveTree())
      // Logs are removed as whole files.
      if (measured.lastLogBytes >= plan.intervalBytes / 4)
        driver.enter(() => driver.replica.upkeep?.history.roll())
      // A compaction takes space until the checkpoints before it are gone, so a checkpoint that is due goes first.
      if (plan.data.deficitBytes > 0 && driver.replica.saveState === 'idle')
        void this.#compact(measured)
    }
    const isExhausted =
      plan.hasDeficit && driver.replica.saveState === 'idle' && !this.#isCompacting
    const isStuck = !this.#mayRemove || performance.now() < this.#nextRemovalAtMs
    if (isExhausted) this.#grant(plan, Math.max(plan.creditBytes, mebibyte))
    this.historyBytesMax = Math.min(
      historyShareOf(plan, usage, total),
      isStuck ? usage.historyBytes + plan.data.slackBytes : Infinity,
    )
    if (this.#parts.spaceSums === undefined) this.warning.update(plan, { isStuck })
  }

  #isSnapshotDue(measured: Measurement): boolean {
    const { plan, usage, total, snapshots, pinnedBytes, treeBytes } = measured
    const isStored = isStoredMode(this.#parts.config)
    const hasChanged =
      this.#hasCompacted || this.#driver!.replica.lastZxid > (snapshots[0]?.zxid ?? -1)
    if (this.#isSurveyStale || !hasChanged) return false
    if (performance.now() < this.#nextSnapshotAtMs || !(isStored || this.#mayFit(treeBytes)))
      return false
    const hasMostLog = usage.recentLogBytes * total.replicaCount >= total.recentLogBytes
    if (hasMostLog && total.recentLogBytes >= this.#intervalShare * plan.intervalBytes) return true
    // A log is needed until the second snapshot after its start, and a checkpoint until the second after it.
    const hasDeficit = isStored ? plan.hasDeficit : plan.log.deficitBytes > 0
    return hasDeficit && pinnedBytes * total.replicaCount >= 3 * plan.intervalBytes
  }

  async #compact({ storeBytes, treeBytes, plan, total }: Measurement): Promise<void> {
    const { replica } = this.#driver!
    const [zxid, startMs, futile] = [replica.lastZxid, performance.now(), this.#futileCompaction]
    if (this.#isCompacting || zxid === futile.zxid || startMs < futile.restsUntilMs) return
    // All groups may compact at once.
    const hasSpace = plan.data.freeBytes >= garbageFactor * total.baseBytes
    if (!hasSpace || storeBytes <= garbageFactor * treeBytes + mebibyte) return
    this.#isCompacting = true
    // The store reports a failure at its next write.
    await this.#parts.compact()?.catch(() => {})
    const nowMs = performance.now()
    if ((replica.storeStatus()?.diskBytes ?? Infinity) > storeBytes - mebibyte)
      this.#futileCompaction = {
        zxid,
        restsUntilMs: nowMs + compactionRestFactor * (nowMs - startMs),
      }
    this.#hasCompacted = true
    this.#isCompacting = false
    void this.review()
  }
}

/** Whether the replica has at least an equal part of the files that could be removed. */
function isLargeUser({ usage, total }: Measurement): boolean {
  return surplusOf(usage) * total.replicaCount >= surplusOf(total)
}

function surplusOf({ logBytes, dataBytes, baseBytes }: SpaceUsage): number {
  return logBytes + dataBytes - baseBytes
}
