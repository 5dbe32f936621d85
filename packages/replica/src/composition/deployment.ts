/** Everything in which a standalone server and a member of an ensemble differ. The optional members are those that a standalone server lacks. */
import type { Engine } from '@quorate/consensus/engine/engine'
import type { Term } from '@quorate/consensus/engine/terms'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { DiskLedger } from '../persistence/disk-ledger.ts'
import type { ReplicaLedger } from '../persistence/member-ledger.ts'
import type { PeriodicSnapshots } from '../persistence/periodic-snapshots.ts'

export interface Deployment {
  readonly isStandalone: boolean
  readonly ledger: ReplicaLedger
  /** Undefined if the ledger is in memory only. */
  readonly snapshots: PeriodicSnapshots | undefined
  /** Undefined if the ledger is in memory only. */
  readonly repair: DiskLedger['repair'] | undefined
  /** Whether other servers can replace this one's data. */
  readonly canRepair?: boolean
  /** See `DiskLedger.condemn`. */
  condemn?(reason: string, done: () => void): void
  /**
   * Called when the ledger is loaded, and again after it has been condemned.
   * @throws EngineError if the engine refuses the data directory or the configuration
   */
  createEngine(): Engine
  /** Starts the engine, or serves without it. */
  start(engine: Engine): void
  /** Ends the event-loop iteration for the client service, the engine and the snapshots, in the order that suits the engine. */
  turnEnded(engine: Engine): void
  ticked?(engine: Engine): void
  /** Calls `done` when the clients may be disconnected for a shutdown. The replica takes no input meanwhile. */
  drain(done: () => void): void
  /** Makes the log durable and closes it. */
  close(done: () => void): void
  /** A client service is about to start on the current tree. */
  serviceStarting?(): void
  termStarted?(term: Term): void
  /** See `ConsensusHost.membershipChanged`. */
  membershipChanged?(text: string): void
  /** See `ServicePorts.reconfigAnswered`. */
  reconfigAnswered?(connection: ClientConnection): void
}
