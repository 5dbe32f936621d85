/**
 * The owner of a running replica's files (ADR 79). It measures them and their volumes, tells the rule of removal the replica's state, and
 * carries out its answers.
 *
 * 1. One round runs at a time. It never waits for a snapshot, a checkpoint or a compaction.
 * 2. A decision holds only while the history has the revision that it had before the inventory, and the data the same state.
 */
import type { Reply } from '@quorate/log/disk/disk'
import { StepQueue } from '@quorate/log/disk/steps'
import type { Volume } from '@quorate/log/directory/file-kinds'
import { bytesOf, type Inventory, ofKind } from '@quorate/log/directory/inventory'
import {
  mayPurgeEarly,
  nextRemoval,
  type Shortage,
  type Situation,
  surplusOf,
  unarchivedLogs,
} from '@quorate/log/directory/removal'
import { type JournalSpan, undoReachOf, undoSourcesOf } from '@quorate/log/directory/undo-files'
import { assertInvariant, InvariantError } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { ServerReplica } from '../composition/server-replica.ts'
import { DataDirectory, type DirectoryPort } from './data-directory.ts'
import { called, runTask, type Task } from './disk-task.ts'
import { lackForCopy, makeRoom } from './make-room.ts'
import { type SpaceTally, type SpaceUsage, UsageMeter } from './space-tally.ts'
import { historyShareOf, planSpace, roomUnits, type SpacePlan, type Volumes } from './space-plan.ts'
import { VolumeWatch } from './volume-watch.ts'

export interface KeeperParts {
  readonly port: DirectoryPort
  /** It has loaded its data, and has a disk. */
  readonly replica: ServerReplica
  readonly tally: SpaceTally
  readonly compressesSnapshots: boolean
  historyAgeMsMax(): number
  hasOpenFinding(): boolean
  /** See `Situation.archivedZxid`. */
  archivedZxid(): Zxid
  isDiskFull(error: Error): boolean
  readonly measureVolumes: (done: Reply<Volumes>) => void
  /** Called before each decision. */
  measured(measurement: Measurement): void
}

export interface Measurement {
  readonly files: Inventory
  readonly situation: Situation
  readonly usage: SpaceUsage
  readonly total: SpaceUsage
  readonly plan: SpacePlan
}

/** Twice the default of `snapSizeLimitInKb`. */
const undoLogUnitsMax = 8_192

export class DirectoryManager {
  historyBytesMax: number = Infinity
  /** See `ValueArchive.fromMs`. */
  undoFromMs = 0
  /** Whether logs and snapshots may not or cannot be removed for a shortage. */
  isStuck = false
  readonly #parts: KeeperParts
  readonly #directory: DataDirectory
  readonly #rounds = new StepQueue()
  readonly #meter: UsageMeter
  readonly #watches = { data: new VolumeWatch(), log: new VolumeWatch() }
  /** The first purge is immediate, because the server may not run for a whole interval. */
  #purged = { atMs: -Infinity, settings: '' }
  /** Where the archive ended, if the last purge has kept logs for it. That purge continues when the archive does. */
  #awaitedZxid: Zxid = Infinity
  #reviewed = ''
  #loggedBytes: number | undefined
  #isStopped = false

  constructor(parts: KeeperParts) {
    const { port, replica } = parts
    this.#parts = parts
    this.#directory = new DataDirectory(port, replica.upkeep!.unloadable)
    this.#meter = new UsageMeter({ ...parts, isStored: port.isStored })
    this.#enqueue(this.#removeForeign(this.#dataAt(this.#revision), replica.lastZxid), () => {})
  }

  /** Whether a round is due although the free space has not changed. */
  get isDue(): boolean {
    return this.#reviewed !== this.#state || (this.#isPurgeDue && this.isSound)
  }

  /** Whether the data is neither damaged, disputed nor being changed. */
  get isSound(): boolean {
    return this.#dataAt(this.#revision) === 'sound'
  }

  /** Undefined if the journal is turned off. */
  get journalSpan(): JournalSpan | undefined {
    const { changeJournal: journal, tree } = this.#parts.replica
    if (journal === undefined) return undefined
    return {
      // A group's offset only grows.
      beginZxid: Math.max(journal.begin.zxid - tree.control.zxidOffset, 0),
      hasGap: journal.gap !== undefined,
      expiredMs: this.#parts.port.wallMs - 1.125 * this.#parts.historyAgeMsMax(),
    }
  }

  /** Runs a round. @param done gets the last measurement, unless the files could not be listed */
  review(done: (measurement: Measurement | undefined) => void): void {
    this.#enqueue(this.#round(), done)
  }

  /** The new snapshot may have replaced one that did not load. */
  snapshotWritten(path: string): void {
    this.#parts.replica.upkeep!.unloadable.replaced(path)
  }

  /** A leader's state is about to replace files that cannot be trusted. */
  distrusted(done: () => void): void {
    this.#enqueue(this.#removeForeign('changing', -1), done)
  }

  /** Call this when the replica has stopped or failed. If its leader's data did not fit, this makes room for the next attempt. */
  stop(done: () => void): void {
    if (this.#isStopped) return this.#rounds.whenIdle(done)
    this.#isStopped = true
    this.#enqueue(this.#lastRound(), done)
  }

  #enqueue<T>(task: Task<T>, done: (result: T | undefined) => void): void {
    let result: T | undefined
    const run = (next: Reply<T>): void => runTask(task, (error, it) => next(error, (result = it)))
    this.#rounds.add(run, (error) => {
      if (error instanceof InvariantError) throw error
      if (error !== undefined) this.#directory.reportFailure(error)
      done(result)
    })
  }

  *#removeForeign(data: Situation['data'], ownZxidMax: Zxid): Task<void> {
    const directory = this.#directory
    const known = { activity: 'idle', journal: 'unknown', ownZxidMax } as const
    const situation = { ...directory.situation(data), ...known }
    const removal = nextRemoval(yield* directory.inventory(), situation)
    if (removal !== undefined) yield* directory.carryOut(removal, () => true)
  }

  *#round(): Task<Measurement> {
    for (;;) {
      const revision = this.#revision
      this.#reviewed = this.#state
      const measurement = yield* this.#measure(revision)
      const { files, situation } = measurement
      const removal = nextRemoval(files, situation)
      if (removal === undefined) {
        if (situation.isPurgeDue && situation.data === 'sound') {
          this.#purged = { atMs: this.#parts.port.monotonicMs, settings: this.#settings }
          const isWaiting = unarchivedLogs(files, situation).length > 0
          this.#awaitedZxid = isWaiting ? situation.archivedZxid : Infinity
        }
        return measurement
      }
      assertInvariant(
        situation.data !== 'damaged',
        'a damaged member keeps its files',
        removal.reason,
      )
      const isValid = (): boolean => this.#dataAt(revision) === situation.data
      yield* this.#directory.carryOut(removal, isValid, (file) => this.#parts.tally.deduct(file))
    }
  }

  *#lastRound(): Task<void> {
    const parts = this.#parts
    const directory = this.#directory
    const { replica } = parts
    const { copyFailure } = replica.upkeep!
    parts.tally.withdraw()
    if (copyFailure === undefined || !parts.isDiskFull(copyFailure)) return
    codeProbe('repair.copy-does-not-fit')
    const volumes = yield* called(parts.measureVolumes)
    const { logFreeBytes = Infinity } = volumes
    const roomBytes = roomUnits * volumes.unitBytes
    const files = yield* directory.inventory()
    const lack =
      logFreeBytes < roomBytes
        ? { volume: 'log' as const, bytes: roomBytes - logFreeBytes }
        : lackForCopy(files, roomBytes)
    const isDisputed = replica.damage === undefined && replica.inspection.disputeState !== undefined
    yield* makeRoom([{ directory, data: isDisputed ? 'disputed' : 'repairing' }], [lack])
    // The other groups may still be running, so the server frees their files later. It makes room for the log in any case.
    if (!volumes.isPartitioned || lack.volume === 'log') return
    const freedBytes = bytesOf(files, 'data') - bytesOf(yield* directory.inventory(), 'data')
    parts.tally.addCopyLack(Math.max(lack.bytes - freedBytes, 0))
  }

  *#measure(revision: number | undefined): Task<Measurement> {
    const parts = this.#parts
    const files = yield* this.#directory.inventory()
    const volumes = yield* called(parts.measureVolumes)
    const known: Situation = {
      ...this.#directory.situation(this.#dataAt(revision)),
      activity: parts.replica.saveState === 'idle' ? 'idle' : 'saving',
      isPurgeDue:
        this.#isPurgeDue || (volumes.lacksInodes === true && mayPurgeEarly(parts.port.config)),
      hasOpenFinding: parts.hasOpenFinding(),
      lentZxid: parts.replica.changeJournal?.neededLogZxid ?? Infinity,
      archivedZxid: parts.archivedZxid(),
      journal: this.journalSpan ?? 'off',
    }
    const usage = this.#meter.measure(files, surplusOf(files, known))
    const total = parts.tally.publish(usage)
    const measured = { files, situation: known, usage, total, plan: planSpace(volumes, total) }
    const reckoned = { ...measured, plan: planSpace(this.#reckon(volumes, measured), total) }
    const shortages = volumesOf(reckoned.plan).flatMap((it) => this.#shortageOn(it, reckoned))
    this.#limitHistory(reckoned)
    measured.situation = { ...known, shortages, undoExcess: undoExcessOf(reckoned) }
    parts.measured(measured)
    return measured
  }

  /** The free space by which retention is decided. */
  #reckon(volumes: Volumes, { plan, total }: Measurement): Volumes {
    const loggedBytes = Math.max(total.loggedBytes - (this.#loggedBytes ?? Infinity), 0)
    this.#loggedBytes = total.loggedBytes
    const [freeBytes, logFreeBytes] = volumesOf(plan).map((volume) =>
      this.#watches[volume].read({
        nowMs: this.#parts.port.monotonicMs,
        // A server that still runs with nothing free is writing to the reserve.
        freeBytes: plan[volume].freeBytes || (volumes.reservedBytes?.[volume] ?? 0),
        ownBytes: total[`${volume}Bytes`],
        loggedBytes,
        unitBytes: plan.unitBytes,
        isShort: plan[volume].deficitBytes > 0,
      }),
    )
    return { ...volumes, freeBytes: freeBytes!, logFreeBytes }
  }

  #shortageOn(volume: Volume, { plan, usage, total }: Measurement): Shortage[] {
    const { deficitBytes, freeBytes, slackBytes } = plan[volume]
    if (deficitBytes <= 0) return []
    const own = usage[`${volume}SurplusBytes`]
    const all = total[`${volume}SurplusBytes`]
    // Where the log itself fills the volume, each step buys writes, and the snapshots that follow free the rest.
    const isBusy = this.#watches[volume].loggedBytes >= plan.unitBytes
    const lackBytes = Math.max(deficitBytes, roomUnits * plan.unitBytes - freeBytes)
    const share = own * total.replicaCount >= all ? 'own' : 'shared'
    const urgency = slackBytes < plan.intervalBytes / 2 ? 'critical' : share
    return [{ volume, bytesMin: isBusy ? 0 : lackBytes - (all - own), urgency }]
  }

  #limitHistory({ files, situation, plan, usage, total }: Measurement): void {
    const { data, journal, retention, postponed, nowMs } = situation
    if (data === 'changing') return
    const hasFailed = postponed.some((reason) => reason !== 'oldExport')
    this.isStuck = data !== 'sound' || !mayPurgeEarly(retention) || hasFailed
    if (data === 'damaged' || typeof journal !== 'object') return
    this.undoFromMs = undoReachOf(undoSourcesOf(files, situation), journal, nowMs)
    const roomBytes = this.isStuck ? usage.historyBytes + plan.data.slackBytes : Infinity
    const isFutile = plan.data.spareBytes < roomUnits * plan.unitBytes
    const shareBytes = Math.min(historyShareOf(plan, usage, total), roomBytes)
    this.historyBytesMax = Math.max(shareBytes, isFutile ? usage.historyBytes : 0)
  }

  #dataAt(revision: number | undefined): Situation['data'] {
    const { damage, inspection } = this.#parts.replica
    if (damage !== undefined) return 'damaged'
    if (revision === undefined || revision !== this.#revision) return 'changing'
    return inspection.disputeState === undefined ? 'sound' : 'disputed'
  }

  get #revision(): number | undefined {
    return this.#isStopped ? undefined : this.#parts.replica.upkeep!.revision
  }

  get #state(): string {
    return `${this.#revision} ${this.isSound} ${this.#parts.replica.repairCount}`
  }

  get #settings(): string {
    const { purgeIntervalMs, snapRetainCount } = this.#parts.port.config
    return `${purgeIntervalMs} ${snapRetainCount}`
  }

  get #isPurgeDue(): boolean {
    const { config, monotonicMs } = this.#parts.port
    const { atMs, settings } = this.#purged
    if (this.#parts.archivedZxid() > this.#awaitedZxid) return true
    return settings !== this.#settings || monotonicMs - atMs >= (config.purgeIntervalMs || Infinity)
  }
}

function volumesOf({ data, log }: SpacePlan): Volume[] {
  return data === log ? ['data'] : ['data', 'log']
}

/** The files for an undo may take half of the spare space. Sessions and failed writes lengthen the log, but not the history. */
function undoExcessOf({ files, plan, usage, total }: Measurement): Situation['undoExcess'] {
  const logBytesMax = Math.max(undoLogUnitsMax * plan.unitBytes, 4 * usage.historyBytes)
  if (bytesOf(ofKind(files, 'undoLog')) > logBytesMax) return 'logs'
  const isOver = (volume: Volume): boolean =>
    Math.min(total[`${volume}UndoBytes`], usage[`${volume}UndoBytes`] * total.replicaCount) >
    Math.max(plan[volume].spareBytes / 2, roomUnits * plan.unitBytes)
  return volumesOf(plan).some(isOver) ? 'share' : undefined
}
