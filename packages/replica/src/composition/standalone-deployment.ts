/**
 * A replica without peers. Its own disk is the quorum, so it leads without interruption from startup to shutdown.
 *
 * 1. Everything that is applied is durable, so a snapshot need not wait for an fsync.
 * 2. A shutdown completes and answers the writes in flight, because no other server can report their outcome.
 */
import { createEngine } from '@quorate/consensus/create-engine'
import type { Engine } from '@quorate/consensus/engine/engine'
import { checkDataEngine } from '@quorate/consensus/engine/hard-state'
import { CommitDelay } from '@quorate/consensus/parts/log/commit-delay'
import { StepQueue } from '@quorate/log/disk/steps'
import { DiskLedger } from '../persistence/disk-ledger.ts'
import type { StandaloneLedger } from '../persistence/member-ledger.ts'
import { PeriodicSnapshots } from '../persistence/periodic-snapshots.ts'
import { FullDiskAuthority } from '../roles/full-disk-authority.ts'
import type { Deployment } from './deployment.ts'
import { changeJournalOf, type DiskStorage, ledgerOptionsOf } from './disk-storage.ts'
import { DriverClock } from './server-driver.ts'
import type { TermHost } from './term-host.ts'

export class StandaloneDeployment implements Deployment {
  readonly isStandalone = true
  readonly ledger: StandaloneLedger
  readonly snapshots: PeriodicSnapshots
  readonly #terms: TermHost
  readonly #isDiskless: boolean
  /** Absent if the caller has supplied the ledger, because its driver may have no timers. */
  readonly #delay: CommitDelay | undefined
  #isSyncing = false
  #isStartingSync = false
  #drained: (() => void) | undefined
  #closed: (() => void) | undefined

  constructor(terms: TermHost, storage: DiskStorage | StandaloneLedger, isDiskless: boolean) {
    this.#terms = terms
    this.#isDiskless = isDiskless
    this.ledger = 'disk' in storage ? this.#openLedger(storage) : storage
    if ('disk' in storage)
      this.#delay = new CommitDelay(new DriverClock(terms.driver), () => terms.requestTurnEnd())
    this.snapshots = new PeriodicSnapshots(terms.options, terms.driver, this.ledger, {
      isAppliedDurable: true,
    })
  }

  get repair(): Deployment['repair'] {
    return this.ledger instanceof DiskLedger ? this.ledger.repair : undefined
  }

  createEngine(): Engine {
    const { ledger } = this
    checkDataEngine('standalone', ledger.hardState, ledger.lastZxid > 0)
    const engine = createEngine('standalone', {
      log: {
        get lastZxid() {
          return ledger.lastZxid
        },
        append: (proposal) => {
          ledger.append(proposal)
          this.#delay?.appended(proposal.bytes)
        },
        sync: (done) => this.#sync(engine, done),
      },
      host: this.#terms,
    })
    return engine
  }

  start(engine: Engine): void {
    if (this.#isDiskless) this.#terms.serve((parts) => new FullDiskAuthority(parts))
    else engine.start()
    this.#terms.expireOrphans()
  }

  /** Starts the fsync first, so that if it completes synchronously, the replies to its writes are sent in this same iteration. */
  turnEnded(engine: Engine): void {
    this.#startSync(engine)
    this.#terms.service?.turnEnded()
    this.#checkDrained()
  }

  drain(done: () => void): void {
    this.#drained = done
    if (this.#delay?.isWaiting === true) this.#terms.requestTurnEnd()
    this.#checkDrained()
  }

  close(done: () => void): void {
    this.#closed = done
    this.ledger.close(done)
  }

  /** Uses the normal disk ledger even if the disk is full, so that clients read only what recovery has made durable. */
  #openLedger(storage: DiskStorage): DiskLedger {
    const isDiskless = this.#isDiskless
    const journal = isDiskless ? undefined : changeJournalOf(storage, this.#terms, { isDiskless })
    return new DiskLedger({
      ...ledgerOptionsOf(storage, this.#terms, journal),
      membershipWrites: new StepQueue(),
      recentCountMax: 0,
      keepsEpochFiles: false,
      // A failure to close the log loses nothing, since all writes were durable before.
      failed: (error) => (this.#closed ? this.#closed() : this.#terms.driver.failed(error)),
    })
  }

  /** If an fsync completes during this call, the next one starts in the next iteration and not deeper in the stack. */
  #startSync(engine: Engine): void {
    if (this.#drained !== undefined) this.#delay?.hurry()
    if (this.#isStartingSync || this.#delay?.shouldWait() === true) return
    this.#isStartingSync = true
    engine.turnEnded()
    this.#isStartingSync = false
  }

  #sync(engine: Engine, deliver: () => void): void {
    const { driver } = this.#terms
    const complete = (): void => {
      this.#isSyncing = false
      this.#delay?.syncEnded()
      deliver()
      // The next fsync starts first, so that the disk works while the replies are sent.
      this.#startSync(engine)
      this.#terms.service?.deliveriesEnded()
      this.snapshots.takeDue()
      if (!this.#isSyncing) this.#terms.service?.requestTurnEndIfNeeded()
      if (!this.#isStartingSync) this.#checkDrained()
    }
    this.#isSyncing = true
    this.#delay?.syncStarted()
    this.ledger.sync(() => driver.runSyncCompletion(complete))
  }

  #checkDrained(): void {
    const drained = this.#drained
    if (drained === undefined || this.#isSyncing || this.#terms.isTurnEndRequested) return
    this.#drained = undefined
    drained()
  }
}
