/**
 * Keeps the durable mark up to date in the background, so that no write waits for it.
 *
 * 1. The mark on disk never claims more than the other files hold: it is raised after they are durable, and lowered durably before they
 *    are truncated or replaced.
 * 2. A failure to raise it is only reported. The next change tries again.
 */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import type { Done } from '@quorate/log/disk/disk'
import { closing, inSteps, type Step, StepQueue } from '@quorate/log/disk/steps'
import {
  type DurableMark,
  durableMarkName,
  formatDurableMark,
  type MarkedEpochs,
} from '@quorate/log/damage/durable-mark'
import { inBackground } from '@quorate/log/disk/background'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { counterOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { DiskLedgerOptions } from '../disk-ledger-options.ts'
import type { LineageTracker } from './lineage-tracker.ts'

/** How far the mark may be behind after the end of the process, and after a power failure. */
const markDelays = { writeMs: 200, syncMs: 5_000 } as const

/** With these and the runs of the lineage, a copy of the mark fits into two sectors. */
const epochEndCountMax = 16

export class MarkManager {
  /** In ascending order. Readers of the log share the array. */
  readonly epochEnds: Zxid[] = []
  readonly #options: DiskLedgerOptions
  readonly #lineage: LineageTracker
  readonly #writes = new StepQueue()
  #epochs: MarkedEpochs = { engine: 'none', epoch: 0, currentEpoch: 0 }
  #peers: readonly number[] = []
  #durable: Zxid = 0
  #committed: Zxid = 0
  /** The most that any version of the file on disk claims. */
  #claimed = { zxid: 0, currentEpoch: 0 }
  #writeTimer: Appointment | undefined
  #syncTimer: Appointment | undefined
  #isActive = false
  #isNameDurable = false
  #isFailing = false

  constructor(options: DiskLedgerOptions, lineage: LineageTracker) {
    this.#options = options
    this.#lineage = lineage
  }

  get committed(): Zxid {
    return Math.min(this.#committed, this.#durable)
  }

  get peers(): readonly number[] {
    return this.#peers
  }

  /** Continues from the mark that was found at startup. */
  found(mark: DurableMark): void {
    this.#peers = mark.peers
    this.#durable = this.#committed = mark.committed
    // A killed process may have lowered the mark only in the page cache.
    this.#claimed = { zxid: Infinity, currentEpoch: mark.currentEpoch }
    this.epochEnds.push(...mark.epochEnds.filter((zxid) => zxid <= mark.committed))
  }

  /** The ledger has been loaded or installed, and is durable. */
  loaded(lastZxid: Zxid): void {
    this.#isActive = true
    this.synced(lastZxid)
  }

  epochEnded(zxid: Zxid): void {
    if (counterOf(zxid) === 0 || zxid <= (this.epochEnds.at(-1) ?? 0)) return
    if (this.epochEnds.push(zxid) > epochEndCountMax) this.epochEnds.shift()
  }

  synced(zxid: Zxid): void {
    this.#durable = this.#options.logOptions?.isSyncForced === false ? 0 : zxid
    this.#changed()
  }

  commitSeen(zxid: Zxid): void {
    if (zxid <= this.#committed || counterOf(zxid) === 0) return
    this.#committed = zxid
    this.#changed()
  }

  epochsStored(epochs: MarkedEpochs): void {
    this.#epochs = epochs
    this.#changed()
  }

  /** Adds or removes peers, which is rare. */
  setPeers(peers: readonly number[]): void {
    const hasChanged = peers.length !== this.#peers.length
    this.#peers = peers
    if (hasChanged && this.#isActive) this.#write(true, () => {})
  }

  /** Call this before the transactions after `zxid` are removed. */
  lowerZxid(zxid: Zxid, done: Done): void {
    this.#committed = this.committed > zxid ? 0 : this.committed
    // This ledger may not contain `zxid` itself.
    if (this.#durable > zxid) this.#durable = this.#committed
    while ((this.epochEnds.at(-1) ?? 0) > zxid) this.epochEnds.pop()
    if (isSimulated())
      assertInvariant(this.#durable <= zxid, 'the mark claims nothing that is removed')
    if (this.#claimed.zxid > zxid) codeProbe('history.mark-lowered')
    if (this.#claimed.zxid > zxid) this.#write(true, done)
    else done()
  }

  /** Call this before a received state replaces the log. Only a mark shows the next start that this snapshot needs no log. */
  ensureStored(done: Done): void {
    if (this.#isNameDurable) done()
    else this.#write(true, done)
  }

  /** Call this before currentEpoch is written. An observer may return to the leader of an older epoch. */
  lowerEpoch(currentEpoch: number, done: Done): void {
    if (currentEpoch < this.#epochs.currentEpoch) this.#epochs = { ...this.#epochs, currentEpoch }
    if (this.#claimed.currentEpoch > currentEpoch) this.#write(true, done)
    else done()
  }

  /** Fsyncs the mark that a killed process has left, so that a power failure cannot take the evidence of damage away. */
  keepEvidence(done: () => void): void {
    this.#writes.add(
      (next) => this.#overwrite(undefined, true, next),
      () => done(),
    )
  }

  /** Records a clean stop, after which nothing is torn. */
  close(done: () => void): void {
    const isDue = this.#isActive && this.#options.after !== undefined
    this.suspend()
    if (isDue) this.#write(true, () => done())
    else this.#writes.whenIdle(done)
  }

  /** Stops raising the mark until the next load. */
  suspend(): void {
    this.#isActive = false
    this.#writeTimer?.cancel()
    this.#syncTimer?.cancel()
    this.#writeTimer = this.#syncTimer = undefined
  }

  #changed(): void {
    if (this.#writeTimer !== undefined || !this.#isActive) return
    const { after } = this.#options
    this.#writeTimer = after?.(markDelays.writeMs, () => {
      if (isSimulated()) assertInvariant(this.#isActive, 'a suspended mark is not raised')
      this.#writeTimer = undefined
      // Writes must not pile up on a slow disk.
      if (this.#writes.isIdle) this.#write(false, () => {})
      else this.#changed()
    })
    this.#syncTimer ??= after?.(markDelays.syncMs, () =>
      this.#writes.whenIdle(() => {
        this.#syncTimer = undefined
        if (this.#isActive) this.#write(true, () => {})
      }),
    )
  }

  #write(isSynced: boolean, done: Done): void {
    this.#writes.add((next) => {
      const { committed, epochEnds, peers } = this
      const mark = {
        ...this.#epochs,
        durable: this.#durable,
        committed,
        epochEnds,
        peers,
        ...this.#lineage.stored(committed),
      }
      if (isSimulated()) {
        const isAscending = epochEnds.every((zxid, at) => zxid > (epochEnds[at - 1] ?? 0))
        assertInvariant(isAscending && epochEnds.length <= epochEndCountMax, 'epochs end in order')
      }
      this.#claimed = {
        zxid: Math.max(this.#claimed.zxid, mark.durable),
        currentEpoch: Math.max(this.#claimed.currentEpoch, mark.currentEpoch),
      }
      this.#overwrite(formatDurableMark(mark), isSynced, (error) => {
        if (error === undefined && isSynced) {
          this.#claimed = { zxid: mark.durable, currentEpoch: mark.currentEpoch }
          this.#isNameDurable = true
        }
        this.#reportOutcome(error)
        next(error)
      })
    }, done)
  }

  #reportOutcome(error: Error | undefined): void {
    if (error !== undefined && !this.#isFailing) {
      codeProbe('history.mark-not-written')
      const message = `Cannot write the file ${durableMarkName} in dataDir (${error.message}), so the loss of recent transactions could go unnoticed. Check the disk and the file's permissions.`
      this.#options.report({ level: 'error', code: 'MARK_NOT_WRITTEN', message })
    }
    this.#isFailing = error !== undefined
  }

  /** In place, so that it needs neither free space nor a change of the file system's metadata. */
  #overwrite(bytes: Uint8Array | undefined, isSynced: boolean, done: Done): void {
    const disk = this.#options.backgroundDisk ?? this.#options.disk
    const directory = versionDirectory(this.#options.dataDirectory)
    const path = `${directory}/${durableMarkName}`
    inBackground(disk, ['openForWrite', path, { truncate: false }], (error, file) => {
      if (file === undefined) return done(error)
      const steps: Step[] = bytes ? [(next) => file.write(bytes, 0, bytes.length, 0, next)] : []
      if (isSynced) steps.push((next) => file.sync(next))
      if (isSynced && !this.#isNameDurable) steps.push((next) => disk.syncNames(directory, next))
      inSteps(steps, closing(file, done))
    })
  }
}
