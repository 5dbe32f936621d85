/**
 * The periodic snapshots of a member.
 *
 * 1. One at a time, and none that would bring back what the log has dropped.
 * 2. None holds what the log has not on its disk: a member applies what a quorum of others has, and after a power failure its log would
 *    go on behind the snapshot with a hole, over which a learner could be sent into the next epoch.
 */
import type { Appointment } from '@quorate/consensus'
import type { ReplicaOptions } from '../replica-options.ts'
import { SnapshotSchedule } from './snapshot-schedule.ts'
import type { DiskHistory } from './disk-history.ts'
import type { GatedImage } from './history-image-gate.ts'
import type { MemberDriver } from '../member/member-driver.ts'

type SnapshotDriver = Pick<MemberDriver, 'writeSnapshot' | 'abortSnapshot'>

export class MemberSnapshots {
  readonly #options: ReplicaOptions
  readonly #driver: SnapshotDriver
  readonly #history: DiskHistory
  #schedule: SnapshotSchedule
  #isDue = false
  #isTaking = false
  #turn: Appointment | undefined
  /** Waits until the log has all of it. */
  #image: GatedImage | undefined

  constructor(options: ReplicaOptions, driver: SnapshotDriver, history: DiskHistory) {
    this.#options = options
    this.#driver = driver
    this.#history = history
    this.#schedule = new SnapshotSchedule(options, {})
  }

  /** The history has been loaded for the first time. */
  started(): void {
    this.#schedule = new SnapshotSchedule(this.#options, this.#history.replayed)
  }

  txnApplied(lengthBytes: number): void {
    if (this.#schedule.isDueAfter(lengthBytes)) this.#isDue = true
  }

  /** Takes a snapshot if one is due: what is logged from now on goes to a new file. */
  takeDue(): void {
    if (!this.#isDue || this.#isTaking) return
    this.#isDue = false
    this.#isTaking = true
    this.#schedule.taken()
    this.#turn = this.#history.openImage((image) => {
      this.#turn = undefined
      this.#image = image
      this.#history.roll()
      this.#history.sync(() => this.#write(image))
    })
  }

  abort(): void {
    // The tree stays for a while: another snapshot of it would outlast what is dropped. The next transaction makes one due again.
    this.#isDue = false
    this.#turn?.cancel()
    this.#turn = undefined
    this.#image?.close()
    this.#image = undefined
    this.#isTaking = false
    this.#driver.abortSnapshot()
  }

  #write(image: GatedImage): void {
    // It may have been given up meanwhile.
    if (this.#image !== image) return
    this.#image = undefined
    this.#driver.writeSnapshot(image, () => {
      this.#isTaking = false
    })
  }
}
