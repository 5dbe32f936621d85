/** The history of a `Replica`: the caller has recovered the tree, and its driver writes the log. */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import type { Proposal } from '@quorate/consensus/engine/terms'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import type { Tree } from '@quorate/tree/tree'
import type { ReplicaReport } from '../driver-port.ts'
import type { StandaloneHistory } from '../persistence/member-history.ts'
import type { Replayed } from '../persistence/snapshot-schedule.ts'

/** The driver of the deprecated `Replica`. A `ServerReplica` takes a `ServerDriver`. */
export interface ReplicaDriver<Code extends string = string> {
  /** Appends a transaction to the log. The bytes are valid until the fsync that covers it has completed. */
  append(zxid: Zxid, txn: Uint8Array): void
  /** Makes the log durable up to `upTo`, then calls `Replica.synced(upTo)`. At most one call is in flight. */
  sync(upTo: Zxid): void
  /** Requests one call of `Replica.turnEnded` after all available input has been handled. */
  requestTurnEnd(): void
  /**
   * Calls `Replica.advanceClock` and then `run` after `delayMs`, unless the driver has stopped. Without it, containers and TTL nodes
   * are cleaned only in `Replica.ticked`.
   */
  after?(delayMs: number, run: () => void): void
  /** Starts a new log file and writes the image to a snapshot file in slices. Not called while a snapshot is being written. */
  takeSnapshot(image: SnapshotImage): void
  report(report: ReplicaReport<Code>): void
}

export class DriverHistory implements StandaloneHistory {
  readonly hardState: undefined = undefined
  readonly tree: Tree
  readonly replayed: Replayed
  lastZxid: Zxid
  durableZxid: Zxid
  readonly #driver: Pick<ReplicaDriver, 'append' | 'sync'>
  #synced: (() => void) | undefined

  constructor(
    driver: Pick<ReplicaDriver, 'append' | 'sync'>,
    tree: Tree,
    replayed: Partial<Replayed>,
  ) {
    const { replayedCount = 0, replayedBytes = 0 } = replayed
    this.#driver = driver
    this.tree = tree
    this.replayed = { replayedCount, replayedBytes }
    this.lastZxid = tree.lastZxid
    this.durableZxid = tree.lastZxid
  }

  start(done: () => void): void {
    done()
  }

  append({ zxid, bytes }: Proposal): void {
    this.lastZxid = zxid
    this.#driver.append(zxid, bytes)
  }

  sync(done: () => void): void {
    this.#synced = done
    this.#driver.sync(this.lastZxid)
  }

  /** The driver has completed the fsync. */
  synced(upTo: Zxid): void {
    this.durableZxid = upTo
    const done = this.#synced
    this.#synced = undefined
    done?.()
  }

  openImage(ready: (image: SnapshotImage) => void): Appointment {
    ready(this.tree.openImage())
    return { cancel() {} }
  }

  /** The driver starts a new log file when it takes the snapshot. */
  roll(): void {}

  close(done: () => void): void {
    done()
  }

  whenLogIdle(done: () => void): void {
    done()
  }
}
