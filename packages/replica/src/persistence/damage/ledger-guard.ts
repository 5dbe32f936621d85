/** Orders the changes of a ledger with those of its durable mark and its repair note, so that a crash between them misleads no start. */
import type { HardState } from '@quorate/consensus/engine/hard-state'
import type { Done } from '@quorate/log/disk/disk'
import type { EpochName } from '@quorate/log/disk/epoch-files'
import { inSteps, type Step } from '@quorate/log/disk/steps'
import type { LedgerDirectories } from '@quorate/log/transfer/received-state'
import { type DurableMark, readDurableMark } from '@quorate/log/damage/durable-mark'
import { counterOf, type Zxid } from '@quorate/protocol/txn/zxid'
import type { DiskLedgerOptions } from '../disk-ledger-options.ts'
import { EngineFiles } from '../engine-files.ts'
import type { FileUpkeep } from './file-upkeep.ts'
import { LedgerRepair } from './ledger-repair.ts'
import { LineageTracker, type LoadedLedger } from './lineage-tracker.ts'
import { MarkManager } from './mark-manager.ts'
import { examine, isDamage, leaderLacks, withWaysOut } from './verdict.ts'

export class LedgerGuard {
  readonly files: EngineFiles
  readonly lineage: LineageTracker
  readonly mark: MarkManager
  readonly repair: LedgerRepair
  readonly #options: DiskLedgerOptions
  readonly #directory: string
  readonly #upkeep: FileUpkeep
  readonly #unlessFailed: (next: () => void) => Done
  #found: DurableMark | undefined
  /** A leader with a ledger that an operator has chosen has asked for the truncation of committed transactions. It sends a snapshot instead, so that the files can be kept. */
  #hasDiverged = false

  /** @param unlessFailed returns a callback that fails the ledger, or continues with `next` */
  constructor(
    options: DiskLedgerOptions,
    directories: LedgerDirectories,
    upkeep: FileUpkeep,
    unlessFailed: (next: () => void) => Done,
  ) {
    this.#options = options
    this.#directory = directories.dataDirectory
    this.#upkeep = upkeep
    this.#unlessFailed = unlessFailed
    this.files = new EngineFiles(
      options,
      unlessFailed(() => {}),
    )
    this.lineage = new LineageTracker(options)
    this.mark = new MarkManager(options, this.lineage)
    this.repair = new LedgerRepair(options, directories)
  }

  /** See {@link examine}. */
  start(): readonly Zxid[] {
    const mark = readDurableMark(this.#options.disk, this.#directory)
    this.#found = mark
    if (mark !== undefined) this.mark.found(mark)
    this.lineage.start(mark)
    this.repair.start()
    try {
      return examine(this.#options, mark, this.files)
    } finally {
      this.mark.epochsStored(this.files.marked)
    }
  }

  /** Fails the ledger with the error of its start, or calls `repairable` if the peers can repair the cause. */
  judge(error: Error, repairable: () => void): void {
    const ended = this.#unlessFailed(repairable)
    if (!isDamage(error, this.#found !== undefined)) return ended(error)
    error.message = this.#options.explainDamage?.(error.message) ?? error.message
    const refusal = this.#options.awaitsLostState === true ? undefined : withWaysOut(error)
    if (this.#found === undefined) ended(refusal)
    else this.mark.keepEvidence(() => ended(refusal))
  }

  /** The ledger has been loaded at startup. Writes the epoch files that it lacks. */
  recovered({ tree, recent }: Pick<LoadedLedger, 'tree' | 'recent'>, done: () => void): void {
    const { epochs, hasEpochFiles, marked } = this.files
    this.lineage.recovered({ tree, recent, isFromStandalone: marked.epoch === 0 })
    const derive: Step = (next) => {
      epochs.read(tree.lastZxid)
      epochs.writeDerived(next)
    }
    if (hasEpochFiles) this.#writeEngineFile([derive], done)
    else done()
  }

  /**
   * Servers are often tried alone before they get their server lines. Their ledgers then differ but hold nothing, so each is given up
   * before it can conflict with another.
   */
  dropIfUnused(ledger: { truncate(zxid: Zxid, done: () => void): void }, done: () => void): void {
    if (!this.lineage.isUnused) return done()
    this.mark.lowerZxid(
      0,
      this.#unlessFailed(() => ledger.truncate(0, () => done())),
    )
  }

  writeEpoch(name: EpochName, epoch: number, done: () => void): void {
    const lower: Step = (next) =>
      name === 'currentEpoch' ? this.mark.lowerEpoch(epoch, next) : next()
    this.#writeEngineFile([lower, (next) => this.files.writeEpoch(name, epoch, next)], done)
  }

  writeHardState(state: HardState, done: () => void): void {
    this.#writeEngineFile([(next) => this.files.hardState.write(state, next)], done)
  }

  refusesTruncation(zxid: Zxid): boolean {
    return (this.#hasDiverged = this.#dropsCommitted(zxid))
  }

  /** Call this right before a received state at `zxid` replaces the files. */
  beforeInstallation(zxid: Zxid, ready: () => void): void {
    const { repair, mark } = this
    if (repair.damage === undefined && (this.#hasDiverged || this.#dropsCommitted(zxid)))
      repair.begin(leaderLacks(mark.committed))
    const lower: Step = (next) => mark.lowerZxid(repair.damage === undefined ? zxid : 0, next)
    const archive = this.#options.changeJournal?.archive
    const trustedZxid = repair.damage === undefined ? Math.min(mark.committed, zxid) : undefined
    const keep: Step = (next) => (archive ? archive.replacing(trustedZxid, next) : next())
    const record: Step = (next) => mark.ensureStored(next)
    inSteps([keep, repair.beforeInstallation, lower, record], this.#unlessFailed(ready))
  }

  endRepair(flush: Step): void {
    this.#hasDiverged = false
    this.repair.end(
      flush,
      this.#unlessFailed(() => {}),
    )
  }

  close(done: () => void): void {
    this.files.spares.stop(() => this.repair.whenIdle(() => this.mark.close(done)))
  }

  abandon(): void {
    this.files.epochs.stop()
    this.files.spares.stop(() => {})
    this.mark.suspend()
  }

  #writeEngineFile(steps: readonly Step[], written: () => void): void {
    this.#upkeep.changeStarted()
    const stored = this.#unlessFailed(() => {
      this.#upkeep.changeEnded()
      this.mark.epochsStored(this.files.marked)
      written()
    })
    const write = this.#unlessFailed(() => inSteps([this.repair.beforeChange, ...steps], stored))
    this.#options.membershipWrites.whenIdle(write)
  }

  /** Whether a leader's ledger that ends at this zxid lacks transactions which this server has seen committed. */
  #dropsCommitted(zxid: Zxid): boolean {
    const { committed } = this.mark
    return zxid < committed && this.#options.keepsCommitted === true && counterOf(committed) !== 0
  }
}
