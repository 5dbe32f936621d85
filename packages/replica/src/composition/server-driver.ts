/**
 * The ports through which a replica reaches time, disk and peers. The driver's calls into the replica, including disk completion callbacks,
 * never overlap.
 */
import type { EnginePorts, MembershipStore } from '@quorate/consensus/engine/engine-ports'
import type {
  Appointment,
  Clock,
  Dialling,
  DialListener,
} from '@quorate/consensus/engine/peer-link'
import type { Role } from '@quorate/consensus/engine/terms'
import type { StepQueue } from '@quorate/log/disk/steps'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import type { Tree } from '@quorate/tree/tree'
import type { ReplicaReport } from '../driver-port.ts'

/** Is notified of every step of a replica's ledger. Bytes are valid during the call. */
export interface LedgerObserver {
  /** Whether `applied` is skipped for replayed transactions, which a load must otherwise keep in memory until it ends. */
  readonly ignoresReplay: boolean
  /** A load has just replayed this transaction. The load may still fail, or start again from an earlier checkpoint. */
  replaying(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void
  /** The transaction `bytes[start, end)` was appended to the log. */
  appended(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void
  /** The transaction has been delivered, and is about to be applied. */
  applying(zxid: Zxid): void
  /** The transaction was applied to the tree: on delivery or, with `isReplay`, during a load. */
  applied(zxid: Zxid, bytes: Uint8Array, start: number, end: number, isReplay: boolean): void
  /** An fsync of the log begins. */
  syncing(): void
  /** The log is durable up to this transaction. */
  synced(zxid: Zxid): void
  /** The transactions after this one were removed from the log. None had been applied, so the tree stays. */
  tailTruncated(zxid: Zxid): void
  /**
   * The tree is a new one: loaded at startup (`recovered`) or after a truncation, received from a leader and made durable
   * (`replaced`), or loaded or received by a member whose disk is full (`held`).
   */
  loaded(tree: Tree, cause: 'recovered' | 'truncated' | 'replaced' | 'held'): void
}

/** Is notified when the replica starts and stops serving clients in a role. */
export interface TermObserver {
  termStarted(role: Role, epoch: number, leaderId: number): void
  termEnded(): void
}

/** What every replica needs of its driver. */
export interface ServerDriver {
  readonly termObserver: TermObserver | undefined
  readonly ledgerObserver: LedgerObserver | undefined
  /** Whole milliseconds on a clock that is not tied to the time of day. */
  readonly monotonicMs: number
  /** Milliseconds since 1970. */
  readonly wallMs: number
  /** Calls `run` after `delayMs`, and after all input that has arrived by then. */
  after(delayMs: number, run: () => void): Appointment
  readonly alignedDelayMs: Clock['alignedDelayMs']
  /** Calls `run` once pending input has been handled. A load pauses this way between slices. */
  yieldToInput(run: () => void): void
  /** Whether heavy writers should wait while disk space is being freed. It is read at the end of each turn. */
  readonly isShortOfSpace: boolean
  /** See `ConsensusHost.logRoomBytes`. */
  readonly logRoomBytes: number
  /** Runs the completion of a standalone server's fsync as a separate event, with a fresh clock reading. */
  runSyncCompletion(run: () => void): void
  /** Asks for one call of `ServerReplica.turnEnded` after all available input has been handled. */
  requestTurnEnd(): void
  /** Writes the image to a snapshot file in slices, then calls `ended`. At most one snapshot is written at a time. */
  writeSnapshot(image: SnapshotImage, ended: () => void): void
  /** Abandons the snapshot being written, if there is one. Its `ended` is not called. */
  abortSnapshot(): void
  report(report: ReplicaReport): void
  /** The replica cannot continue, and the server has to stop. */
  failed(error: Error): void
}

/** A class, because an object literal with a getter would be slow to read. */
export class DriverClock implements Clock {
  readonly alignedDelayMs: Clock['alignedDelayMs']
  readonly #driver: Pick<ServerDriver, 'after' | 'monotonicMs'>

  constructor(driver: Pick<ServerDriver, 'after' | 'monotonicMs' | 'alignedDelayMs'>) {
    this.alignedDelayMs = driver.alignedDelayMs
    this.#driver = driver
  }

  get nowMs(): number {
    return this.#driver.monotonicMs
  }

  readonly after: Clock['after'] = (delayMs, run) => this.#driver.after(delayMs, run)
}

/** What a member of an ensemble needs in addition. */
export interface PeerDriver {
  readonly memberships: MembershipStore
  /** Changes of {@link memberships} that are not durable yet. */
  readonly membershipWrites: StepQueue
  /** Connects to a port of another server. A connection may be idle for days, so the driver enables TCP keep-alive. */
  readonly dial: EnginePorts['dial']
  /**
   * Opens a link that ends in `ServerReplica.acceptChanges` of another member. Without it, this server's ledger of changes starts again
   * after each snapshot from the leader, and shows only the writers that were its own clients.
   */
  readonly dialChanges?: ((serverId: number, listener: DialListener) => Dialling) | undefined
}
