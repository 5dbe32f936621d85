/**
 * What the background check and the directory's manager need of a running ledger: what its files must contain, and safe ways to replace them.
 *
 * 1. While the revision stays the same, the log only grows or is purged, and the engine's files do not change.
 * 2. A change is refused unless the revision is still the one at which the damage was found.
 * 3. Files are set aside one at a time, in one chain of background calls. A reload or an installation waits for that chain.
 */
import type { HardState } from '@quorate/consensus/engine/hard-state'
import type { Done } from '@quorate/log/disk/disk'
import { writeFileAtomically } from '@quorate/log/disk/epoch-files'
import { inSteps, type Step } from '@quorate/log/disk/steps'
import { LogError } from '@quorate/log/log-error'
import type { Recovery } from '@quorate/log/recovery/recovery'
import { requestStoreCheck } from '@quorate/log/recovery/stored/store-check'
import { setAside } from '@quorate/log/damage/set-aside'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { DiskLedgerOptions } from '../disk-ledger-options.ts'
import type { LedgerLogOptions } from '../ledger-log-reader.ts'
import { UnloadableSnapshots } from './unloadable-snapshots.ts'

export interface KeptLedger {
  readonly lastZxid: Zxid
  readonly durableZxid: Zxid
  readonly currentEpoch: number
  readonly acceptedEpoch: number
  readonly hardState: HardState | undefined
  readonly backgroundFiles: LedgerLogOptions
  readonly repair: { count: number; readonly damage: object | undefined }
  roll(): void
  requestCheckpoint(): boolean
}

/** The log tries again at every fsync, and would flood the server's log. */
const reportIntervalMs = 60_000

export class FileUpkeep {
  readonly ledger: KeptLedger
  readonly unloadable: UnloadableSnapshots = new UnloadableSnapshots()
  /** The ledger sets it once it has created its log. See `TxnLog.openPath`. */
  log!: { readonly openPath: string | undefined }
  /** Why the ledger has failed, if it was taking a leader's data then. */
  copyFailure: Error | undefined
  /** The last error that has put off a new log file, or a flush or checkpoint of the store. The background check clears it. */
  creationFailure: Error | undefined
  /** Whether a restart would lack files. The background check sets it, and must then call `UnsavedMembers.review`. */
  isUnsaved = false
  /** The same of this server's root group, without which a restart cannot use the files of a data group. */
  isRootUnsaved = false
  readonly #options: DiskLedgerOptions
  readonly #fail: (error: Error) => void
  #startedCount = 0
  #endedCount = 0
  #hasReported = false

  constructor(options: DiskLedgerOptions, ledger: KeptLedger, fail: (error: Error) => void) {
    this.#fail = fail
    this.#options = options
    this.ledger = ledger
  }

  /** Undefined while the ledger is changing its files. */
  get revision(): number | undefined {
    return this.#startedCount === this.#endedCount ? this.#endedCount : undefined
  }

  get hasEpochFiles(): boolean {
    return this.#options.keepsEpochFiles !== false
  }

  /** Reports what a load has found, and remembers the snapshots that it could not use. */
  loaded({ reports }: Recovery): void {
    for (const report of reports) {
      if (report.type === 'snapshotFailed') this.unloadable.paths.add(report.file)
      this.#options.reported(report)
    }
  }

  changeStarted(): void {
    this.#startedCount++
  }

  changeEnded(): void {
    assertInvariant(this.#endedCount < this.#startedCount, 'only a started change ends')
    this.#endedCount++
  }

  /** A directory takes no new file, and the ledger continues without it. */
  creationFailed(error: Error): void {
    this.creationFailure = error
    if (this.#hasReported) return
    this.#hasReported = true
    this.#options.after?.(reportIntervalMs, () => (this.#hasReported = false))
    this.#options.report({
      level: 'error',
      code: 'DIRECTORY_UNWRITABLE',
      message: `Cannot create a data file (${error.message}). The server continues with its open files, and will try again. If its files were deleted, a restart would lose the data: keep it running, and follow the advice of "quorate status".`,
    })
  }

  /** Replaces one of the engine's files. The engine's own writes wait for the same queue. */
  rewrite(revision: number, path: string, bytes: Uint8Array, done: Done): void {
    this.#options.membershipWrites.add((next) => {
      if (revision !== this.revision) return next(outdated())
      writeFileAtomically(this.ledger.backgroundFiles.disk, path, bytes, next)
    }, done)
  }

  /** Fails the ledger as a failed read of the store does, so that the next start restores a checkpoint. */
  failStore(reason: string): void {
    requestStoreCheck({ ...this.#options, store: this.#options.store! })
    this.#fail(new LogError('STORE_FAILED', reason))
  }

  /** Counts one repair, and sets these files aside in the given order. */
  setAside(revision: number, names: readonly string[], done: Done): void {
    if (revision !== this.revision) return done(outdated())
    const { backgroundFiles: files, repair } = this.ledger
    const number = ++repair.count
    const stepFor =
      (chosen?: string): Step =>
      (next) =>
        setAside(files.disk, files, { number, isChosen: (name) => name === chosen }, next)
    inSteps(names.length === 0 ? [stepFor()] : names.map(stepFor), done)
  }
}

function outdated(): Error {
  return new Error('the files have changed since they were checked')
}
