/**
 * The repair of one member's data, from the verdict until a leader has given it everything that it may have acknowledged.
 *
 * 1. No file changes until there is a leader to repair from. A restart with the right volume mounted therefore finds the data intact.
 * 2. The repair note is durable before the first change, so a crash never leaves a server that trusts a partial ledger.
 * 3. The damaged files are set aside only when their replacement has been received and loaded.
 */
import { parseLogName, parseSnapshotName } from '@quorate/log/disk/data-directories'
import type { Done } from '@quorate/log/disk/disk'
import { inSteps, type Step, StepQueue } from '@quorate/log/disk/steps'
import { StoreUnusableError } from '@quorate/log/recovery/stored/stored-recovery'
import { type LedgerDirectories, pendingReceivedState } from '@quorate/log/transfer/received-state'
import {
  readRepairNote,
  type RepairNote,
  repairNoteName,
  writeRepairNote,
} from '@quorate/log/damage/repair-note'
import { repairCountOf, setAside } from '@quorate/log/damage/set-aside'
import { inBackground } from '@quorate/log/disk/background'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { DiskLedgerOptions } from '../disk-ledger-options.ts'

/** Why a member distrusts its own data. */
export interface Damage {
  readonly reason: string
}

export class LedgerRepair {
  /** How often files have been set aside in these directories. */
  count = 0
  readonly #options: DiskLedgerOptions
  readonly #directories: LedgerDirectories
  readonly #steps = new StepQueue()
  #note: RepairNote | undefined
  #storedNote: RepairNote | undefined
  #isStoreLost = false

  constructor(options: DiskLedgerOptions, directories: LedgerDirectories) {
    this.#options = options
    this.#directories = directories
  }

  get damage(): Damage | undefined {
    return this.#note
  }

  /** Reads what earlier repairs have left, and removes the snapshots whose transfer a crash interrupted. */
  start(): void {
    const { disk } = this.#options
    const { dataDirectory } = this.#directories
    const names = disk.list(dataDirectory)
    this.count = repairCountOf(names)
    this.#note = readRepairNote(disk, dataDirectory)
    if (this.#note === undefined) return
    codeProbe('repair.resumed-after-restart')
    for (const name of names)
      if (/^snapshot\..*\.tmp$/.test(name)) disk.remove(`${dataDirectory}/${name}`)
  }

  begin(evidence: Error): void {
    codeProbe('repair.wait-begins')
    const reason = evidence.message
    this.#note ??= { reason, number: this.count + 1, isSetAside: false }
    this.#isStoreLost = evidence instanceof StoreUnusableError
    this.#options.report({
      level: 'error',
      code: this.#isStoreLost ? 'STORE_LOST' : 'DATA_DAMAGED',
      message: `This server cannot trust its data: ${reason}. It keeps its files, and neither votes nor serves clients until a leader that has a quorum without it has repaired it. Keep the other servers running. If they have lost their data too, run "quorate accept-loss".`,
    })
  }

  /** Call this before any file is changed. */
  readonly beforeChange: Step = (done) => {
    const note = this.#note
    if (note === undefined || note === this.#storedNote) return done()
    const { disk } = this.#options
    this.#steps.add(
      (next) => {
        disk.makeDirectory(this.#directories.dataDirectory)
        writeRepairNote(disk, this.#directories.dataDirectory, note, next)
      },
      (error) => {
        if (error === undefined) this.#storedNote = note
        done(error)
      },
    )
  }

  /** Call this right before a received state replaces the ledger. */
  readonly beforeInstallation: Step = (done) => {
    const note = this.#note
    if (note === undefined) return done()
    const { disk } = this.#options
    const prepare: Step = (next) => {
      codeProbe('repair.replacement-begins')
      assertInvariant(
        this.#storedNote?.number === note.number,
        'the repair note precedes any change',
      )
      disk.makeDirectory(this.#directories.logDirectory)
      const interrupted = pendingReceivedState(disk, this.#directories.dataDirectory)
      if (interrupted !== undefined) disk.remove(interrupted.path)
      next()
    }
    const keep: Step = (next) =>
      setAside(disk, this.#directories, { number: note.number, isChosen: isDataFile }, next)
    const recordKept: Step = (next) => {
      this.count = note.number
      this.#note = { ...note, isSetAside: true }
      this.beforeChange(next)
    }
    inSteps([this.beforeChange, prepare, ...(note.isSetAside ? [] : [keep, recordKept])], done)
  }

  /** The member may vote and serve from now on. @param flush makes what it has received durable */
  end(flush: Step, done: Done): void {
    if (this.#note === undefined) return done()
    const disk = this.#options.backgroundDisk ?? this.#options.disk
    const { dataDirectory } = this.#directories
    codeProbe('repair.end-begins')
    if (isSimulated()) assertInvariant(this.#note.isSetAside, 'a repair keeps the damaged files')
    this.#note = undefined
    const steps: Step[] = [
      flush,
      (next) => inBackground(disk, ['remove', `${dataDirectory}/${repairNoteName}`], next),
      (next) => disk.syncNames(dataDirectory, next),
    ]
    this.#steps.add(
      (next) => inSteps(steps, next),
      (error) => {
        if (error === undefined) this.#reportRepaired()
        done(error)
      },
    )
  }

  whenIdle(done: () => void): void {
    this.#steps.whenIdle(done)
  }

  #reportRepaired(): void {
    const { count } = this
    const advice =
      count > 1 ? ` It has been repaired ${count} times, so its disk is probably failing.` : ''
    this.#options.report({
      level: count > 1 ? 'warn' : 'info',
      code: this.#isStoreLost ? 'STORE_REPAIRED' : 'DATA_REPAIRED',
      message: `This server has the leader's data, and resumes its role. Its previous logs and snapshots are kept as damaged.${count}.* in their folders.${advice}`,
      fields: { repairCount: count },
    })
  }
}

export function isDataFile(name: string): boolean {
  return parseLogName(name) !== undefined || parseSnapshotName(name) !== undefined
}
