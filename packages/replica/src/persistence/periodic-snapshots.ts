/**
 * The periodic snapshots of a replica.
 *
 * 1. At most one is written at a time, and it is abandoned before applied transactions are truncated or replaced.
 * 2. A snapshot holds only transactions that are durable in this server's log. A member applies what a quorum of other servers has
 *    logged; after a power failure its own log could otherwise have a gap before the snapshot, which a learner might then be sent.
 */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import type { ServerDriver } from '../composition/server-driver.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import { type Replayed, SnapshotSchedule } from './snapshot-schedule.ts'

type SnapshotDriver = Pick<ServerDriver, 'writeSnapshot' | 'abortSnapshot'>

/** The progress of a snapshot or checkpoint. */
export type SaveState = 'idle' | 'awaiting-log' | 'saving'

/** The part of a ledger that snapshots are taken from. */
export interface SnapshotSource {
  readonly replayed: Replayed
  readonly durableZxid: Zxid
  openImage(ready: (image: SnapshotImage) => void): Appointment
  /** Starts a new log file with the next append. */
  roll(): void
  sync(done: () => void): void
  /** Schedules a checkpoint in place of a periodic snapshot. Returns false if the tree is in memory. */
  requestCheckpoint(): boolean
  readonly checkpointState: SaveState | undefined
  /** Whether the tree holds only committed transactions although no term has started. It may be saved, because a backlog can fill the disk. */
  readonly isCatchingUp: boolean
}

/** A snapshot that an administrator has asked for. */
export interface SnapshotRequest {
  /** Whether the tree holds only committed transactions at this moment. */
  isCommitted(): boolean
  /** Called once: with the zxid when the driver has ended its write, or with undefined if the snapshot was abandoned. */
  ended(zxid: Zxid | undefined): void
}

export class PeriodicSnapshots {
  /** While set, no snapshot begins unless an administrator asks for one, or disk space needs it. */
  isDeferred = false
  readonly #options: ReplicaOptions
  readonly #driver: SnapshotDriver
  readonly #ledger: SnapshotSource
  readonly #isAppliedDurable: boolean
  #schedule: SnapshotSchedule
  #isDue = false
  #isTaking = false
  #turn: Appointment | undefined
  /** An image that waits until all its transactions are durable in the log. */
  #image: SnapshotImage | undefined
  /** The requests for the next snapshot, and for the one that is being written. */
  readonly #waiting: SnapshotRequest[] = []
  readonly #served: SnapshotRequest[] = []

  /** @param log with `isAppliedDurable`, transactions are applied only after their fsync, so a snapshot does not wait for one */
  constructor(
    options: ReplicaOptions,
    driver: SnapshotDriver,
    ledger: SnapshotSource,
    log = { isAppliedDurable: false },
  ) {
    this.#isAppliedDurable = log.isAppliedDurable
    this.#options = options
    this.#driver = driver
    this.#ledger = ledger
    this.#schedule = new SnapshotSchedule(options, {})
  }

  get state(): SaveState {
    if (this.#image !== undefined) return 'awaiting-log'
    return this.#isTaking ? 'saving' : (this.#ledger.checkpointState ?? 'idle')
  }

  get isCatchingUp(): boolean {
    return this.#ledger.isCatchingUp
  }

  /** Takes the next periodic snapshot now. */
  advance(): void {
    this.isDeferred = false
    this.#isDue = true
    this.takeDue()
  }

  /** The ledger has been loaded for the first time. */
  started(): void {
    this.#schedule = new SnapshotSchedule(this.#options, this.#ledger.replayed)
  }

  txnApplied(lengthBytes: number): void {
    if (this.#schedule.isDueAfter(lengthBytes)) this.#isDue = true
  }

  /** Takes a snapshot of a state that is no older than this call. */
  request(request: SnapshotRequest): void {
    this.#waiting.push(request)
    this.#isDue = true
    this.takeDue()
  }

  /** Takes a snapshot and starts a new log file, if the schedule or an administrator has asked for one. */
  takeDue(): void {
    if (!this.#isDue || this.#isTaking) return
    if (this.isDeferred && this.#waiting.length === 0) return
    this.#isDue = false
    this.#schedule.taken()
    if (this.#ledger.requestCheckpoint() && this.#waiting.length === 0) return
    this.#isTaking = true
    this.#turn = this.#ledger.openImage((image) => {
      assertInvariant(this.#image === undefined, 'one snapshot is taken at a time', image.zxid)
      this.#turn = undefined
      if (isSimulated()) assertInvariant(this.#isTaking, 'an aborted snapshot gets no image')
      this.#image = image
      for (const request of this.#waiting.splice(0)) {
        if (request.isCommitted()) this.#served.push(request)
        else request.ended(undefined)
      }
      if (image.zxid > this.#ledger.durableZxid) codeProbe('history.snapshot-awaits-log')
      this.#ledger.roll()
      if (this.#isAppliedDurable) this.#write(image)
      else this.#ledger.sync(() => this.#write(image))
    })
  }

  abort(): void {
    if (this.#isTaking) codeProbe('history.snapshot-aborted')
    // The old tree stays in use for a while, and a new snapshot of it would preserve the transactions that are being discarded. The next
    // transaction schedules a snapshot again.
    this.#isDue = false
    this.#turn?.cancel()
    this.#turn = undefined
    this.#image?.close()
    this.#image = undefined
    this.#isTaking = false
    this.#driver.abortSnapshot()
    for (const request of [...this.#served.splice(0), ...this.#waiting.splice(0)])
      request.ended(undefined)
  }

  #write(image: SnapshotImage): void {
    // The snapshot may have been aborted in the meantime.
    if (this.#image !== image) return
    const { durableZxid } = this.#ledger
    assertInvariant(
      image.zxid <= durableZxid,
      'a snapshot holds only durable transactions',
      image.zxid,
      durableZxid,
    )
    this.#image = undefined
    this.#driver.writeSnapshot(image, () => {
      this.#isTaking = false
      for (const request of this.#served.splice(0)) request.ended(image.zxid)
      if (this.#waiting.length > 0) this.takeDue()
    })
  }
}
