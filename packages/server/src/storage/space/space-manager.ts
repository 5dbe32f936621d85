/**
 * Runs a replica's `DirectoryManager`, and acts on its measurements (ADR 69): it takes snapshots early, compacts the store, and limits how
 * fast the log may grow. It removes nothing by itself.
 */
import type { ServerConfig } from '@quorate/config/server-config'
import type { Disk } from '@quorate/log/disk/disk'
import type { Volume } from '@quorate/log/directory/file-kinds'
import { bytesOf, ofKind } from '@quorate/log/directory/inventory'
import { mayPurgeEarly } from '@quorate/log/directory/removal'
import { preallocationStepMax } from '@quorate/log/txn-log/preallocation'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { DataDirectory } from '@quorate/replica/directory/data-directory'
import { DirectoryManager, type Measurement } from '@quorate/replica/directory/directory-manager'
import { runTask } from '@quorate/replica/directory/disk-task'
import { purgeOnce } from '@quorate/replica/directory/make-room'
import { SpaceTally, treeBytesOf } from '@quorate/replica/directory/space-tally'
import type { SpacePlan, Volumes } from '@quorate/replica/directory/space-plan'
import { alignedDelayMs } from '../../event-loop/timers.ts'
import { replyWith } from '../../disk/background-files.ts'
import { isDiskFull } from '../../disk/disk-full.ts'
import type { LogSink } from '../../logging/server-log.ts'
import { type Machine, spaceIn, type VolumeSpace } from '../../machine.ts'
import type { ReplicaDriver } from '../../replica-driver.ts'
import { isStoredMode } from '../tree-stores.ts'
import { UndoArchive } from '../undo/undo-archive.ts'
import { ServerDirectoryPort } from './directory-port.ts'
import { LogGate } from './log-gate.ts'
import { SpaceWarning } from './space-warning.ts'

export interface SpaceManagerParts {
  readonly config: ServerConfig
  readonly machine: Machine
  readonly disk: Disk
  readonly log: LogSink
  /** Set for a data group: the sums of the root group's tally. */
  readonly spaceSums?: BigInt64Array
  readonly compact: () => Promise<void> | undefined
}

const mebibyte = 1_048_576
const unlimited: VolumeSpace = { freeBytes: Infinity, reservedBytes: 0, takesFiles: true }
/** Other programs, and copies from a leader, fill a volume without the log. */
const pollIntervalMs = 1_000
const pollsPerRound = 30
const retryMs = 10_000
/** A snapshot that does not fit ends while the log still has this much. */
const logRoomBytes = 4 * mebibyte
/** A smaller share of garbage is not worth a compaction. */
const garbageFactor = 1.25
/** After a compaction that has not shrunk the store, the next waits for this multiple of its duration. */
const compactionRestFactor = 10

export class SpaceManager {
  readonly gate: LogGate
  readonly tally: SpaceTally
  readonly warning: SpaceWarning
  /** Undefined before the start. */
  manager: DirectoryManager | undefined
  /** Whether a snapshot must be written at full speed. */
  isSnapshotUrgent = false
  /** Whether the background check has found damage that it has not repaired. */
  hasOpenFinding = false
  /** While backups are on, their archive needs the log from this transaction on. */
  archivedZxid: () => Zxid = () => 0
  readonly #parts: SpaceManagerParts
  readonly #port: ServerDirectoryPort
  /** Keeps the members of an ensemble from taking their snapshots at the same time. */
  readonly #intervalShare = 0.75 + Math.random() / 4
  #driver: ReplicaDriver | undefined
  #archive: UndoArchive | undefined
  #hasRealFiles = false
  #isStopped = false
  #space: Readonly<Record<Volume, VolumeSpace>> = { data: unlimited, log: unlimited }
  #timer: NodeJS.Timeout | undefined
  #plan: SpacePlan | undefined
  #rounds: Promise<void> | undefined
  #isRoundDue = false
  /** Whether a snapshot or checkpoint has ended since the round began. */
  #isSurveyStale = false
  #isCompacting = false
  /** Whether the store has been compacted since its last checkpoint. */
  #hasCompacted = false
  #futileCompaction = { zxid: -1, restsUntilMs: -Infinity }
  #nextSnapshotAtMs = -Infinity
  /** The room at the start of the last snapshot that might not fit. */
  #snapshotRoomBytes = 0

  constructor(parts: SpaceManagerParts) {
    const { config, disk, log } = parts
    this.#parts = parts
    this.#port = new ServerDirectoryPort(disk, config, log)
    this.tally = new SpaceTally(parts.spaceSums)
    this.warning = new SpaceWarning(config, log)
    this.gate = new LogGate({
      grown: () => void this.review(),
      isFreeingSpace: () => !this.#isStopped && this.#isFreeingSpace,
    })
  }

  /** As last measured. */
  get volumes(): Readonly<Record<Volume, VolumeSpace>> {
    return this.#space
  }

  /** Call this when the replica has loaded its data. Files that are not on a real disk are only purged. */
  start(driver: ReplicaDriver, { hasRealFiles }: { readonly hasRealFiles: boolean }): void {
    const port = this.#port
    const { tally } = this
    const { replica } = driver
    this.#driver = driver
    this.#hasRealFiles = hasRealFiles
    const manager = (this.manager = new DirectoryManager({
      port,
      replica,
      tally,
      compressesSnapshots: compressesSnapshots(port.config),
      historyAgeMsMax: () => port.config.history.ageMsMax,
      hasOpenFinding: () => this.hasOpenFinding,
      archivedZxid: () => (port.config.backup === undefined ? Infinity : this.archivedZxid()),
      isDiskFull,
      measureVolumes: (done) => replyWith(this.#measureVolumes(), done),
      measured: (measurement) => this.#measured(measurement),
    }))
    if (hasRealFiles && replica.changeJournal !== undefined) {
      this.#archive = new UndoArchive({ port, driver, manager, threadCount: tally.threadCount })
      replica.changeJournal.archive = this.#archive
    }
    void this.#poll(0)
  }

  /** Call this instead of `start` while the disk is full. It never rejects. */
  purge(): Promise<unknown> {
    return new Promise((resolve) => runTask(purgeOnce(new DataDirectory(this.#port)), resolve))
  }

  /** Resolves when no round is running. */
  async stop(): Promise<void> {
    if (!this.#isStopped) this.#port.abortVerification()
    this.#isStopped = true
    clearTimeout(this.#timer)
    const stopped = this.manager && new Promise<void>((resolve) => this.manager!.stop(resolve))
    await Promise.all([stopped, this.#archive?.stop()])
  }

  /** Measures the space, and frees some if necessary. It never rejects for a disk error. */
  review(): Promise<void> {
    if (this.#driver === undefined || this.#isStopped) return Promise.resolve()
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

  /**
   * Call this before each step of a snapshot. Only an attempt shows what fits into reserved blocks, or after compression.
   * @returns undefined if the step may start at once, or else a promise of the error with which the snapshot must end
   */
  admitSlice(writtenBytes: number): Promise<Error | undefined> | undefined {
    if (this.#plan === undefined) return undefined
    const bytes = treeBytesOf(this.#driver!.replica)
    if (this.#space.data.freeBytes >= 2 * (bytes - writtenBytes)) return undefined
    return (writtenBytes === 0 ? this.review() : this.#measureVolumes()).then(() => {
      const roomBytes = this.#space.data.freeBytes + this.#space.data.reservedBytes
      if (writtenBytes === 0) this.#snapshotRoomBytes = roomBytes
      // Once the file has proved to take its full size, so will the rest.
      const isKnown =
        !compressesSnapshots(this.#parts.config) &&
        writtenBytes >= logRoomBytes &&
        this.#snapshotRoomBytes - roomBytes >= 0.9 * writtenBytes
      if (this.#mayWrite(Math.min(bytes - writtenBytes, isKnown ? Infinity : logRoomBytes)))
        return undefined
      const message = `ENOSPC: no space left on device after ${writtenBytes} bytes`
      return Object.assign(new Error(message), { code: 'ENOSPC' })
    })
  }

  snapshotEnded(error: Error | undefined): void {
    if (error !== undefined && !isStoredMode(this.#parts.config))
      this.#nextSnapshotAtMs = performance.now() + retryMs
    this.filesSuperseded()
  }

  /** A snapshot or checkpoint has been written. */
  filesSuperseded(): void {
    this.#isSurveyStale = true
    this.#hasCompacted = false
    void this.review()
  }

  /** Whether heavy writers should wait until more space is free. */
  get isShort(): boolean {
    return (
      this.gate.isOverdrawn && (this.#isFreeingSpace || this.#driver!.replica.saveState !== 'idle')
    )
  }

  /** Whether work is in progress that will free space, and does not need the log. */
  get #isFreeingSpace(): boolean {
    const state = this.#driver!.replica.saveState
    return (
      state === 'saving' || (state === 'idle' && (this.#isCompacting || this.#rounds !== undefined))
    )
  }

  /** Whether a new file of this size may fit. */
  #mayWrite(bytes: number, volume: Volume = 'data'): boolean {
    const { freeBytes, reservedBytes, takesFiles } = this.#space[volume]
    return takesFiles && bytes <= freeBytes + reservedBytes
  }

  async #poll(count: number): Promise<void> {
    const plan = this.#plan
    const { freeBytes, logFreeBytes = freeBytes } = await this.#measureVolumes()
    const hasChanged =
      plan === undefined ||
      Math.abs(freeBytes - plan.data.freeBytes) > -plan.data.deficitBytes / 2 ||
      Math.abs(logFreeBytes - plan.log.freeBytes) > -plan.log.deficitBytes / 2
    const isLow = this.warning.isLow || this.#withoutInodes !== undefined
    if (hasChanged || isLow || this.manager!.isDue || count % pollsPerRound === 0)
      await this.review()
    const delayMs = Math.min(pollIntervalMs, this.#parts.config.purgeIntervalMs || Infinity)
    if (!this.#isStopped)
      this.#timer = setTimeout(() => void this.#poll(count + 1), alignedDelayMs(delayMs)).unref()
  }

  async #round(): Promise<void> {
    this.#isSurveyStale = false
    const measured = await new Promise<Measurement | undefined>((done) =>
      this.manager!.review(done),
    )
    if (measured === undefined)
      this.gate.grant({ creditBytes: Infinity, overdraftBytes: 0, stepBytes: 16 * mebibyte })
    else if (!this.#isStopped) this.#conclude(measured)
  }

  async #measureVolumes(): Promise<Volumes> {
    const { config, machine } = this.#parts
    const { hasOneVolume, isStored } = this.#port
    const measure = async (path: string, last: VolumeSpace): Promise<VolumeSpace> =>
      this.#hasRealFiles ? await spaceIn(machine, path).catch(() => last) : last
    const data = await measure(config.dataDir, this.#space.data)
    const log = hasOneVolume ? data : await measure(config.dataLogDir, this.#space.log)
    this.#space = { data, log }
    return {
      freeBytes: data.freeBytes,
      logFreeBytes: hasOneVolume ? undefined : log.freeBytes,
      reservedBytes: { data: data.reservedBytes, log: log.reservedBytes },
      isStored,
      isPartitioned: config.partitions !== undefined,
      lacksInodes: this.#withoutInodes !== undefined,
      unitBytes: mebibyte,
    }
  }

  get #withoutInodes(): Volume | undefined {
    return (['data', 'log'] as const).find((volume) => !this.#space[volume].takesFiles)
  }

  #measured({ plan, total }: Measurement): void {
    this.#plan = plan
    this.isSnapshotUrgent = plan.hasDeficit || total.recentLogBytes > 1.25 * plan.intervalBytes
    if (this.#archive !== undefined) this.#archive.spareBytes = -plan.data.deficitBytes
    this.#grant(plan, plan.creditBytes)
  }

  #grant({ intervalBytes, overdraftBytes }: SpacePlan, creditBytes: number): void {
    this.gate.grant({
      creditBytes: mayPurgeEarly(this.#parts.config) ? creditBytes : Infinity,
      overdraftBytes,
      stepBytes: Math.max(Math.min(creditBytes / 2, intervalBytes / 8), mebibyte / 2),
    })
  }

  #conclude(measured: Measurement): void {
    const { plan, files } = measured
    const driver = this.#driver!
    const { isSound, isStuck } = this.manager!
    // A snapshot starts a new log too. Making room must not be what stops the writes.
    const mayRoll = this.#mayWrite(preallocationStepMax, 'log')
    if (isSound && mayRoll && mayPurgeEarly(this.#parts.config)) {
      if (this.#isSnapshotDue(measured)) driver.enter(() => driver.replica.saveTree())
      // Logs are removed as whole files.
      if (bytesOf(ofKind(files, 'log').slice(-1)) >= plan.intervalBytes / 4)
        driver.enter(() => driver.replica.upkeep?.ledger.roll())
      // A compaction takes space until the checkpoints before it are gone, so a checkpoint that is due goes first.
      if (plan.data.deficitBytes > 0 && driver.replica.saveState === 'idle')
        void this.#compact(measured)
    }
    const isExhausted =
      plan.hasDeficit && driver.replica.saveState === 'idle' && !this.#isCompacting
    if (isExhausted) this.#grant(plan, Math.max(plan.creditBytes, mebibyte))
    const withoutInodes = this.#withoutInodes && plan[this.#withoutInodes]
    if (this.#parts.spaceSums === undefined) this.warning.update(plan, { isStuck, withoutInodes })
  }

  #isSnapshotDue({ plan, usage, total, files }: Measurement): boolean {
    const { replica } = this.#driver!
    const { config, isStored } = this.#port
    const newest = ofKind(files, 'snapshot').at(-1)
    const hasChanged = this.#hasCompacted || replica.lastZxid > (newest?.zxid ?? -1)
    if (this.#isSurveyStale || !hasChanged) return false
    const bytesMin = isStored || compressesSnapshots(config) ? 0 : treeBytesOf(replica)
    if (performance.now() < this.#nextSnapshotAtMs || !this.#mayWrite(bytesMin)) return false
    const hasMostLog = usage.recentLogBytes * total.replicaCount >= total.recentLogBytes
    if (hasMostLog && total.recentLogBytes >= this.#intervalShare * plan.intervalBytes) return true
    // A log is needed until the second snapshot after its start, and a checkpoint until the second after it.
    const hasDeficit = isStored ? plan.hasDeficit : plan.log.deficitBytes > 0
    const pinnedBytes = bytesOf(ofKind(files, 'log', 'checkpoint'))
    return hasDeficit && pinnedBytes * total.replicaCount >= 3 * plan.intervalBytes
  }

  async #compact({ plan, total }: Measurement): Promise<void> {
    const { replica } = this.#driver!
    const zxid = replica.lastZxid
    const startMs = performance.now()
    const futile = this.#futileCompaction
    if (this.#isCompacting || zxid === futile.zxid || startMs < futile.restsUntilMs) return
    const storeBytes = replica.storeStatus()?.diskBytes ?? 0
    const treeBytes = treeBytesOf(replica)
    // All groups may compact at once.
    const hasSpace = this.#mayWrite(0) && plan.data.freeBytes >= garbageFactor * total.baseBytes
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

function compressesSnapshots(config: ServerConfig): boolean {
  return config.snapshotCompression !== 'none'
}
