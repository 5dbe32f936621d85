/** What a replica needs of its ledger, wherever that is kept. */
import type {
  HardStateStore,
  LogStore,
  SnapshotStore,
} from '@quorate/consensus/engine/engine-ports'
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import type { Tree } from '@quorate/tree/tree'
import type { ChangeJournal } from '../change-journal/change-journal.ts'
import type { GatedImage } from './ledger-image-gate.ts'
import type { SnapshotSource } from './periodic-snapshots.ts'
import type { Replayed } from './snapshot-schedule.ts'
import type { StoreStatus } from './stored/store-options.ts'

export interface ReplicaLedger {
  /** A new tree after each load. */
  readonly tree: Tree
  readonly changeJournal?: ChangeJournal | undefined
  /** What the last load had to replay. */
  readonly replayed?: Replayed
  /** Undefined unless a store is open. */
  storeStatus(): StoreStatus | undefined
  /**
   * Evicts nodes of a stored tree, which invalidates all node handles, and starts a flush or a checkpoint if needed.
   * @param isCommitted whether every transaction in the tree is known to be committed
   */
  maintainStore(isCommitted: boolean): void
  /** Calls `ready` at once if no other image is open, and otherwise when the earlier callers have closed theirs. */
  openImage(ready: (image: SnapshotImage) => void): Appointment
  /** Called every half tick. */
  ticked(): void
  /** The first recovery. */
  start(done: () => void): void
  /** Calls `done` when the appended transactions are as durable as they will be. No method may be called afterwards. */
  close(done: () => void): void
  /** After a failure: calls `done` once no log write is in flight, so that another instance can recover the log. */
  whenLogIdle(done: () => void): void
}

/** A standalone server only appends to its ledger. */
export type StandaloneLedger = ReplicaLedger &
  SnapshotSource &
  Pick<LogStore, 'lastZxid' | 'append' | 'sync'> &
  Pick<HardStateStore, 'hardState'>

export interface MemberLedger extends ReplicaLedger, LogStore, SnapshotStore, HardStateStore {
  openImage(ready: (image: GatedImage) => void): Appointment
}
