import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import type { Proposal } from '@quorate/consensus/engine/terms'
import type { Disk } from '@quorate/log/disk/disk'
import type { StepQueue } from '@quorate/log/disk/steps'
import type { RecoveryReport } from '@quorate/log/recovery/recovery'
import type { LoadPacing } from '@quorate/log/recovery/sliced-load'
import type { Decompressor } from '@quorate/log/snapshot/compression'
import type { SnapshotWriterOptions } from '@quorate/log/snapshot/snapshot-writer'
import type { TxnLogOptions } from '@quorate/log/txn-log/txn-log-writer'
import type { TreeOptions } from '@quorate/tree/tree'
import type { LedgerObserver } from '../composition/server-driver.ts'
import type { ReplicaReport } from '../driver-port.ts'
import type { ChangeJournal } from '../change-journal/change-journal.ts'
import type { StoreOptions } from './stored/store-options.ts'

export interface DiskLedgerOptions extends LoadPacing {
  readonly disk: Disk
  /** Shows the same files, for the work that no request waits for. Default: `disk`. */
  readonly backgroundDisk?: Disk | undefined
  /** dataDir and dataLogDir; their files are in the folder version-2. */
  readonly dataDirectory: string
  readonly logDirectory: string
  /** Changes of the membership that are not durable yet. */
  readonly membershipWrites: StepQueue
  readonly treeOptions: TreeOptions
  /** Transactions kept in `DiskLedger.recent` (`commitLogCount`). */
  readonly recentCountMax: number
  /** The most memory that they take. Default: 32 MiB. */
  readonly recentBytesMax?: number | undefined
  readonly logOptions?: Partial<TxnLogOptions>
  /** Options for the snapshot that the first startup writes. */
  readonly snapshotOptions?: Partial<SnapshotWriterOptions>
  readonly decompressor?: Decompressor
  readonly trustsEmptySnapshot?: boolean
  /** Default: the tree is kept in memory. */
  readonly store?: StoreOptions | undefined
  /** The ledger starts, flushes and closes it. Its recorder must be in `treeOptions`. Default: none. */
  readonly changeJournal?: ChangeJournal | undefined
  /** Whether Zab's files currentEpoch and acceptedEpoch are read and created. Default true. */
  readonly keepsEpochFiles?: boolean
  /** Called once, when the ledger has failed and the server cannot continue. */
  failed(error: Error): void
  /**
   * Called before applied transactions are truncated or replaced. A snapshot that is being written must not be renamed into place afterwards,
   * or it would restore the discarded transactions (ZOOKEEPER-1549). Also called before a load that changes nothing.
   */
  abortSnapshot(): void
  /** Called right after the engine has applied a transaction outside a term. */
  applied(proposal: Proposal): void
  /** Recovery found a problem that it was able to handle. */
  reported(report: RecoveryReport): void
  /** Receives the events of a store or a transfer for the server's log. */
  report(report: ReplicaReport): void
  /** Called before a snapshot of the tree is opened. The owner must now apply every transaction that the engine has delivered. */
  imageOpening(): void
  /** A write to the store has ended. The owner should call `DiskLedger.maintainStore` soon. */
  storeFlushed(): void
  /** A checkpoint of the store is complete, so older files may have become needless. */
  checkpointSaved?(): void
  /** Returns the description of damage that a start has found, with any likely cause that only the owner knows. */
  explainDamage?(problem: string): string
  /** Returns why files seem to be missing that no durable mark describes. Only the owner can search for them. See `lostFilesOf`. */
  findLostFiles?(): string | undefined
  /** Whether damaged files leave the ledger waiting for a snapshot (`isStateLost`), instead of failing it. Default false. */
  readonly awaitsLostState?: boolean
  /** Whether the files are set aside before a ledger that an operator has chosen takes committed transactions from them. Default false. */
  readonly keepsCommitted?: boolean
  /** Whether every write needs a committed session, which local sessions and partition groups do not. Default false. */
  readonly commitsSessions?: boolean
  /** The engine whose files are compared with the durable mark. */
  readonly consensus?: ConsensusName
  /** Without a timer, the durable mark is not raised, and the next election's files are not prepared. */
  readonly after?: (delayMs: number, run: () => void) => Appointment
  /** Is notified of each change to this ledger, except for the transactions that are applied while the server leads or follows. */
  readonly observer?: LedgerObserver | undefined
}
