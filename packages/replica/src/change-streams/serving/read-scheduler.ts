/**
 * Decides when pages are built. All readers share one budget per event-loop iteration, and take turns once it is spent.
 *
 * 1. No job runs between terms, when the journal may hold uncommitted transactions, or while its reader is blocked.
 * 2. At most one sync with the leader is in flight, and it covers only the jobs that waited when it began.
 * 3. One job at a time fetches chunks of the journal. It keeps them until it has run.
 */
import type { FetchedDisk } from '@quorate/log/disk/fetched-disk'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { blockingReadsOf, type ChangeReader, type ChangeSource } from './change-source.ts'

export interface Job {
  readonly reader: ChangeReader
  /** Whether this server has applied everything that was committed when the job's request arrived. */
  isSynced: boolean
  run(): void
}

export interface SchedulerPorts {
  requestTurnEnd(): void
  /** See `TermHost.barrier`. */
  barrier(reached: () => void): boolean
}

/** What a page costs besides its bytes, mostly for a write to a socket. */
const pageCostBytes = 4_096
/** With the default budget, an iteration makes about as many blocking reads of a stored tree as `ColdReads` allows. */
const blockingReadCostBytes = 65_536

export class ReadScheduler {
  readonly #source: ChangeSource
  readonly #ports: SchedulerPorts
  /** In the order in which the readers get their next turn. No set is empty. */
  readonly #readyByReader = new Map<ChangeReader, Set<Job>>()
  readonly #blockedByReader = new Map<ChangeReader, Set<Job>>()
  #unsynced = new Set<Job>()
  #syncing: Set<Job> | undefined
  readonly #awaitingDisk = new Set<Job>()
  #diskUser: { readonly job: Job; readonly view: FetchedDisk; isCancelled: boolean } | undefined
  #spentBytes = 0
  #isInTerm = false

  constructor(source: ChangeSource, ports: SchedulerPorts) {
    this.#source = source
    this.#ports = ports
  }

  get isInTerm(): boolean {
    return this.#isInTerm
  }

  termStarted(): void {
    this.#isInTerm = true
  }

  termEnded(): void {
    this.#isInTerm = false
    for (const job of this.#syncing ?? []) this.#unsynced.add(job)
    this.#syncing = undefined
  }

  /** Whether a request that has just arrived may be answered at once. If so, call {@link measure}, and otherwise {@link enqueue}. */
  admits(reader: ChangeReader): boolean {
    return this.#hasBudget() && reader.isBlocked !== true
  }

  /** Builds one page, and charges its fixed cost and what it reads from the disk. After a miss, the job runs again later. */
  measure<T>(build: () => T, job?: Job): T | 'missed' {
    assertInvariant(this.#isInTerm || job === undefined, 'pages are built only during a term')
    const before = this.#diskCostBytes
    const user = this.#diskUser?.job === job ? this.#diskUser : undefined
    const result = this.#source.journal.attempt(build, user?.view)
    this.charge(pageCostBytes + this.#diskCostBytes - before)
    if (user === undefined) {
      if (result === 'missed' && job !== undefined) this.#awaitingDisk.add(job)
      if (this.#diskUser === undefined) this.#passDiskOn()
    } else if (result !== 'missed') this.#passDiskOn()
    else
      user.view.fetch(() => (user.isCancelled ? this.#passDiskOn() : this.#enqueueSoon(user.job)))
    return result
  }

  charge(costBytes: number): void {
    this.#spentBytes += costBytes
    // Renew the budget early, so that it does not run out over many quiet iterations.
    if (2 * this.#spentBytes >= this.#source.limits.turnBytes) this.#ports.requestTurnEnd()
  }

  renewBudget(): void {
    this.#spentBytes = 0
  }

  /** The caller makes sure that {@link run} follows. */
  enqueue(job: Job): void {
    const jobs = this.#jobsOf(job.reader)
    if (jobs === undefined) this.#readyByReader.set(job.reader, new Set([job]))
    else jobs.add(job)
  }

  enqueueAfterSync(job: Job): void {
    this.#unsynced.add(job)
    this.#ports.requestTurnEnd()
  }

  cancel(job: Job): void {
    const { reader } = job
    const jobs = this.#jobsOf(reader)
    this.#leaveDisk(job)
    this.#unsynced.delete(job)
    this.#syncing?.delete(job)
    if (jobs?.delete(job) !== true || jobs.size > 0) return
    this.#readyByReader.delete(reader)
    this.#blockedByReader.delete(reader)
  }

  unblocked(reader: ChangeReader): void {
    const jobs = this.#blockedByReader.get(reader)
    if (jobs === undefined) return
    this.#blockedByReader.delete(reader)
    this.#readyByReader.set(reader, jobs)
    this.#ports.requestTurnEnd()
  }

  run(): void {
    if (!this.#isInTerm) return
    if (this.#unsynced.size > 0 && this.#syncing === undefined) this.#sync()
    if (this.#readyByReader.size === 0) return
    // The iterator also visits the readers that are added again, so each gets one page per round.
    for (const [reader, jobs] of this.#readyByReader) {
      if (!this.#hasBudget()) return this.#ports.requestTurnEnd()
      this.#readyByReader.delete(reader)
      if (reader.isBlocked === true) {
        this.#blockedByReader.set(reader, jobs)
        if (this.#diskUser !== undefined && jobs.has(this.#diskUser.job)) this.#passDiskOn()
        continue
      }
      const job = jobs.values().next().value!
      jobs.delete(job)
      if (jobs.size > 0) this.#readyByReader.set(reader, jobs)
      job.run()
    }
  }

  #enqueueSoon(job: Job): void {
    this.enqueue(job)
    if (this.#blockedByReader.has(job.reader)) this.#passDiskOn()
    else this.#ports.requestTurnEnd()
  }

  #passDiskOn(): void {
    this.#diskUser = undefined
    for (const job of this.#awaitingDisk) {
      this.#awaitingDisk.delete(job)
      this.enqueue(job)
      if (this.#blockedByReader.has(job.reader)) continue
      this.#diskUser = { job, view: this.#source.journal.newView()!, isCancelled: false }
      return this.#ports.requestTurnEnd()
    }
  }

  #leaveDisk(job: Job): void {
    const user = this.#diskUser
    this.#awaitingDisk.delete(job)
    if (user?.job !== job) return
    if (user.view.hasMissed) user.isCancelled = true
    else this.#passDiskOn()
  }

  get #diskCostBytes(): number {
    const { tree, journal } = this.#source
    return journal.readBytes + blockingReadsOf(tree) * blockingReadCostBytes
  }

  #jobsOf(reader: ChangeReader): Set<Job> | undefined {
    return this.#readyByReader.get(reader) ?? this.#blockedByReader.get(reader)
  }

  #hasBudget(): boolean {
    return this.#isInTerm && this.#spentBytes < this.#source.limits.turnBytes
  }

  #sync(): void {
    const jobs = (this.#syncing = this.#unsynced)
    this.#unsynced = new Set()
    const reached = (): void => {
      if (this.#syncing !== jobs) return
      this.#syncing = undefined
      for (const job of jobs) {
        job.isSynced = true
        this.enqueue(job)
      }
      this.#ports.requestTurnEnd()
    }
    if (!this.#ports.barrier(reached)) reached()
  }
}
