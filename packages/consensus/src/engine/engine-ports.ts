/**
 * What an engine needs from its environment. The server and the simulator each implement it.
 *
 * A disk failure ends the server: the driver is notified, and `done` is never called. Every `done` is either an event of its own or
 * is called before the method returns.
 */
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Lineage } from '@quorate/protocol/peer/lineage'
import type { LogLine } from '@quorate/protocol/log-codes/log-sink'
import type { Membership } from '../quorum/membership.ts'
import type { PeerPort } from './engine.ts'
import type { HardState } from './hard-state.ts'
import type { Appointment, Clock, DialListener, Dialling } from './peer-link.ts'
import type { ConsensusHost, Proposal } from './terms.ts'

/** A snapshot of the state at {@link zxid}, sent in slices while the state keeps changing. */
export interface StateImage {
  readonly zxid: Zxid
  /** Appends the next part to the writer; returns whether there is more. */
  writeNext(writer: JuteWriter, lengthTarget: number): boolean
  /** Like `writeNext`, for the optional tail that follows the snapshot and that only Quorate servers receive. */
  writeNextOfTail?(writer: JuteWriter, lengthTarget: number): boolean
  /** Whether the next part is still being read. If so, `ready` is called when it has been, unless the image is closed first. */
  waitsForDisk?(ready: () => void): boolean
  close(): void
}

/** Receives the stream of a SNAP. The state on disk is replaced only when the stream is complete and durable. */
export interface StateReceiver {
  /**
   * Consumes `bytes[start, end)`.
   * @returns the offset after the last byte of the stream when it is complete, else −1
   * @throws an Error if the bytes are not a valid snapshot stream
   */
  push(bytes: Uint8Array, start: number, end: number): number
  /** Bytes received but not yet on disk. When there are too many, the caller pauses until {@link onDrained}. */
  readonly queuedBytes: number
  onDrained: (() => void) | undefined
  /**
   * Makes the received state durable, replaces all earlier ledger with it and loads it; then calls `done`.
   * @param done receives an error if the state has turned out to be unusable. The ledger is then unchanged.
   * @param progressed called whenever a long load has advanced
   */
  install(done: (refusal?: Error) => void, progressed?: () => void): void
  /** Discards an interrupted stream. The state on disk stays unchanged. */
  abort(): void
}

/** Transactions from the log on disk, one at a time. */
export interface ProposalReader {
  zxid: Zxid
  /** The current txn is `bytes[start, end)`, valid until the next {@link next}. */
  readonly bytes: Uint8Array
  readonly start: number
  readonly end: number
  /** Also returns false if the log ends early because of a gap, damage or a purged file. */
  next(): boolean
  /** If it exists, call it before each {@link next}. It returns true if the record is not at hand, and then calls `ready` later. */
  waitsForDisk?(ready: () => void): boolean
  close(): void
}

/** The transaction log, and the state that results from applying it. */
export interface LogStore {
  /** The zxid of the last transaction appended or loaded. */
  readonly lastZxid: Zxid
  /** The newest transactions that the last load replayed, without a gap up to the end of the log at that time. */
  readonly recent: readonly Proposal[]
  /** The text of the configuration in the state, if there is one. */
  readonly membershipText: string | undefined
  /** Set while this server may lack something that it acknowledged. It has no vote, and a leader must send it a snapshot. */
  readonly needsSnapshot: boolean
  /** What is known about this ledger, also while it is damaged. If it is undefined, the server takes the ledger of any leader. */
  readonly lineage: Lineage | undefined
  /** The log is a prefix of the ledger that this lineage describes. */
  learnLineage(lineage: Lineage): void
  /** Takes a copy of the transaction. */
  append(proposal: Proposal): void
  /** Makes everything appended so far durable. One call is in flight at a time. */
  sync(done: () => void): void
  /**
   * Applies a logged transaction to the state while this server serves no clients.
   * @param isCommitted whether the state is then known to hold exactly the committed transactions up to this one. Default false.
   */
  apply(proposal: Proposal, isCommitted?: boolean): void
  /**
   * Removes everything after `zxid` from the log, and reloads the state unless `zxid` is the last transaction applied.
   * @param done false: nothing was changed, because the log does not hold that zxid or no snapshot is old enough
   * @param progressed called whenever a long load has advanced
   */
  truncate(zxid: Zxid, done: (isDone: boolean) => void, progressed?: () => void): void
  /** Reads the log from the first transaction after `after`. Undefined if the log does not reach back that far without a gap. */
  readAfter(after: Zxid): ProposalReader | undefined
  /** The size of the newest snapshot file, and of the log files after the one that holds the transaction after `after`. */
  sizesAfter(after: Zxid): { readonly snapshotBytes: number; readonly logBytes: number }
  /** Provides the two methods above for this zxid, in a form that does not block. */
  surveyAfter(after: Zxid, ready: (log: OlderLog) => void): void
}

export type OlderLog = Pick<LogStore, 'readAfter' | 'sizesAfter'>

/** Transfers the whole state to and from other servers. */
export interface SnapshotStore {
  /** Starts to receive a snapshot. */
  receiveState(zxid: Zxid): StateReceiver
  /** Opens a snapshot of the current state. Only one can be open, so `ready` may be called later. */
  openImage(ready: (image: StateImage) => void): Appointment
  /** Whether `receiveState` currently accepts the stream of a peer's `openFileImage`. */
  readonly acceptsStoreFiles: boolean
  /** Like `openImage`, but the image may consist of the files of a key-value store. Returns undefined if there is no such store. */
  openFileImage(ready: (image: StateImage) => void): Appointment | undefined
}

/** Zab's two epoch files. */
export interface EpochStore {
  readonly currentEpoch: number
  readonly acceptedEpoch: number
  /** The file is durable, and the property has changed, when `done` is called. */
  writeEpoch(name: 'currentEpoch' | 'acceptedEpoch', epoch: number, done: () => void): void
  /** The peers that are known to have had data. They are stored in the background. Undefined if nothing can be stored. */
  readonly peersWithData: readonly number[] | undefined
  setPeersWithData(serverIds: readonly number[]): void
}

/** What an engine must remember besides the log. */
export interface HardStateStore extends EpochStore {
  /** The record of Raft or Paxos that is on disk; undefined if there is none. */
  readonly hardState: HardState | undefined
  /** Replaces the record atomically. One call is in flight at a time, and a diskless server makes none. */
  writeHardState(state: HardState, done: () => void): void
  /** Does the first half of a likely write, which changes no record: at once if `done` waits for it, and otherwise in the background. */
  prepareVote(vote: HardState, done?: () => void): void
  /** Whether only the second half of this record's write is left. */
  isPrepared(state: HardState): boolean
}

/**
 * Stores the membership: the dynamic configuration file and its `.next`. A change takes effect at once, and is durable before anything that
 * the {@link LogStore} or {@link HardStateStore} is asked to write after it (ADR 18).
 */
export interface MembershipStore {
  /** The active configuration. */
  readonly committed: Membership
  /** The most recently proposed configuration, active or pending. */
  readonly lastSeen: Membership
  setCommitted(membership: Membership): void
  setLastSeen(membership: Membership): void
}

/** An event for the server's log. */
export interface EngineReport extends LogLine {
  readonly level: 'debug' | 'info' | 'warn' | 'error'
}

export interface EnginePorts {
  readonly clock: Clock
  readonly log: LogStore
  readonly snapshots: SnapshotStore
  readonly hardState: HardStateStore
  readonly memberships: MembershipStore
  readonly host: ConsensusHost
  /**
   * Connects to a port of another server.
   * @param addresses the addresses of that port; if empty, those in the membership are used
   */
  dial(
    port: PeerPort,
    serverId: number,
    listener: DialListener,
    addresses: readonly HostPort[],
  ): Dialling
  report(report: EngineReport): void
  /** Returns a number in [0, 1). Seeded in simulation; in production it must differ between processes. */
  random(): number
  /** Whether the transaction `bytes[start, end)` can be parsed. An engine asks before it logs one from a peer. */
  readonly isWellFormed: (bytes: Uint8Array, start: number, end: number) => boolean
}

/** The part of {@link EnginePorts} that the standalone engine needs. */
export interface StandalonePorts {
  readonly log: Pick<LogStore, 'lastZxid' | 'append' | 'sync'>
  readonly host: Pick<ConsensusHost, 'leadingStarted' | 'termEnded'>
}
