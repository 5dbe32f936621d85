/** What `ZabEngine` needs from its environment. `ZabMember` derives it from the engine-neutral ports. */
import type { Notification } from '@quorate/protocol/peer/notification'
import { engineDefaults, type EngineOptions } from '../engine/engine-options.ts'
import type {
  EnginePorts,
  EngineReport,
  EpochStore,
  LogStore,
  MembershipStore,
  SnapshotStore,
} from '../engine/engine-ports.ts'
import type { Clock, DialListener, Dialling } from '../engine/peer-link.ts'
import type { ConsensusHost } from '../engine/terms.ts'

/** The log, the epochs and the state. */
export interface ZabLedger extends LogStore, SnapshotStore, EpochStore {}

/** The election's connections: one-slot queues to every peer. */
export interface ElectionTransport {
  /** Replaces the notification queued for the peer, and connects if necessary. */
  send(to: number, notification: Notification): void
  /** Tries to connect to every voter that is not connected. */
  connectAll(): void
  /** Whether the queue to at least one peer is empty: something was delivered. */
  readonly hasDelivered: boolean
  /** Closes all connections. Later sends open new ones. */
  restart(): void
}

export interface ZabPorts {
  readonly clock: Clock
  readonly ledger: ZabLedger
  readonly memberships: MembershipStore
  readonly election: ElectionTransport
  readonly host: ConsensusHost
  /** Connects to a server's quorum port. */
  dial(serverId: number, listener: DialListener): Dialling
  /** Connects to a server's observer master port. */
  dialMaster(serverId: number, listener: DialListener): Dialling
  report(report: EngineReport): void
  /** See {@link EnginePorts.isWellFormed}. */
  readonly isWellFormed: EnginePorts['isWellFormed']
}

/** The settings of `ZabEngine`, which does not own the election's connections. */
export type ZabOptions = Omit<EngineOptions, 'electionHandshakeTimeoutMs' | 'saysAllAddresses'>

const { electionHandshakeTimeoutMs: _timeout, saysAllAddresses: _all, ...defaults } = engineDefaults

export const zabDefaults: Omit<ZabOptions, 'serverId'> = defaults
