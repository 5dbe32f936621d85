/** The history of a `TestReplica`: the test provides the tree, sees each transaction, and decides when an fsync completes. */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import type { Proposal } from '@quorate/consensus/engine/terms'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import type { Tree } from '@quorate/tree/tree'
import type { StandaloneLedger } from '../src/persistence/member-ledger.ts'
import type { Replayed } from '../src/persistence/snapshot-schedule.ts'

export interface FakeLog {
  append(zxid: Zxid, txn: Uint8Array): void
  /** Leads to a call of {@link FakeHistory.synced}. At most one call is in flight. */
  sync(upTo: Zxid): void
}

export class FakeHistory implements StandaloneLedger {
  readonly hardState: undefined = undefined
  readonly checkpointState: undefined = undefined
  readonly isCatchingUp = false
  readonly tree: Tree
  readonly replayed: Replayed
  lastZxid: Zxid
  durableZxid: Zxid
  readonly #log: FakeLog
  #synced: (() => void) | undefined

  constructor(log: FakeLog, tree: Tree, replayed: Partial<Replayed>) {
    const { replayedCount = 0, replayedBytes = 0 } = replayed
    this.#log = log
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
    this.#log.append(zxid, bytes)
  }

  sync(done: () => void): void {
    this.#synced = done
    this.#log.sync(this.lastZxid)
  }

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

  /** The tree is in memory, so there is no store. */
  storeStatus(): undefined {
    return undefined
  }

  maintainStore(): void {}

  requestCheckpoint(): boolean {
    return false
  }

  ticked(): void {}

  roll(): void {}

  close(done: () => void): void {
    done()
  }

  whenLogIdle(done: () => void): void {
    done()
  }
}
