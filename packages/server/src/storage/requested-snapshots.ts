/** Takes snapshots on request. They are ordinary snapshots in dataDir, so a slow download does not affect the server. */
import type { SnapshotOutcome } from '@quorate/backup/schedule/backup-source'
import type { Disk } from '@quorate/log/disk/disk'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import { describeDiskError } from '../disk/disk-full.ts'
import type { ReplicaDriver } from '../replica-driver.ts'
import type { SnapshotManager } from './snapshot-manager.ts'

export type { SnapshotOutcome }

const catchUpMsMax = 500

export class RequestedSnapshots {
  readonly #driver: ReplicaDriver
  readonly #manager: SnapshotManager
  /** Each ends one request without a result. */
  readonly #pending = new Set<() => void>()

  /** @param failure resolves when the replica has failed, after which it answers no request */
  constructor(driver: ReplicaDriver, manager: SnapshotManager, failure: Promise<unknown>) {
    this.#driver = driver
    this.#manager = manager
    void failure.then(() => this.#pending.forEach((abandon) => abandon()))
  }

  /** The disk that holds the snapshots. It is in memory for a server of the test kit. */
  get disk(): Disk {
    return this.#manager.disk
  }

  /** The last transaction that clients can see. */
  get lastZxid(): Zxid {
    return this.#driver.replica.lastZxid
  }

  /** On a leader, waits for the writes that followers have committed early (ADR 72), but not for long: a follower may be gone. */
  catchUp(): Promise<void> {
    return new Promise((resolve) => {
      let isReached = false
      let timer: NodeJS.Timeout | undefined
      const reached = (): void => {
        isReached = true
        clearTimeout(timer)
        resolve()
      }
      this.#driver.enter(() => this.#driver.replica.inspection.catchUp(reached))
      // Every HTTP request passes here, and nearly none has to wait.
      if (!isReached) timer = setTimeout(resolve, catchUpMsMax)
    })
  }

  /** Why the tree must not be read for a snapshot now. RocksDB opens some files only to read them, and a failed read stops the server. */
  async findObstacle(): Promise<string | undefined> {
    if (!(await this.#manager.isStoreDeleted())) return undefined
    return 'the files of its RocksDB store have been deleted. Keep the server running, and save what its cache holds with "quorate export /"'
  }

  /** Writes a snapshot of committed state that is no older than this call. */
  async take(): Promise<SnapshotOutcome> {
    const reason = await this.findObstacle()
    if (reason !== undefined) return { type: 'failed', reason }
    const outcome = await this.#request<SnapshotOutcome>((resolve) =>
      this.#driver.replica.requestSnapshot((zxid) => resolve(this.#outcomeOf(zxid))),
    )
    return outcome ?? { type: 'unavailable' }
  }

  /** Like {@link take}, but it needs no disk. The caller must close the image. It resolves with undefined for `unavailable`. */
  openImage(): Promise<SnapshotImage | undefined> {
    return this.#request((resolve) => this.#driver.replica.requestImage(resolve))
  }

  async #request<T>(ask: (resolve: (result?: T) => void) => void): Promise<T | undefined> {
    await this.catchUp()
    if (!this.#driver.isServing) return undefined
    const { promise, resolve } = Promise.withResolvers<T | undefined>()
    const abandon = (): void => resolve(undefined)
    this.#pending.add(abandon)
    this.#driver.enter(() => ask(resolve))
    return await promise.finally(() => this.#pending.delete(abandon))
  }

  #outcomeOf(zxid: Zxid | undefined): SnapshotOutcome {
    if (zxid === undefined) return { type: 'unavailable' }
    const { path, error } = this.#manager.last!
    if (error === undefined) return { type: 'written', zxid, path }
    return { type: 'failed', reason: describeDiskError(error) }
  }
}
