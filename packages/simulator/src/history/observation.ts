/**
 * What the checkers see of a run: everything that clients and servers could report, in the order in which it happened. A checker's test is
 * a list of these observations.
 *
 * For each run of its process, a standalone server reports `applied` (isReplay)…, `recovered`, then `proposed`, `synced` and `applied`. A
 * member of an ensemble reports:
 *
 *     applied (isReplay)… loaded ── termStarted ── proposed, synced, applied, digest… ── termEnded ─┐
 *              ▲                        ▲   └ in between: proposed, synced, applied, ledgerTruncated, loaded
 *              │                        └────────────────────────────────────────────────────────────┤
 *              └── the process ends (serverEnded, which ends the term too) ───────────────────────────┘
 *
 * A term is one period of service as leader, follower or observer. Outside a term, a member may apply uncommitted transactions from its
 * log, which a later `ledgerTruncated` or `loaded` may discard. During a term, every applied transaction is committed.
 */
import type { HardState } from '@quorate/consensus/engine/hard-state'
import type { EventType } from '@quorate/protocol/client/watch-event'
import type { Txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { Answer, Operation } from '../client/operation.ts'
import type { Commit } from '../partitions/model/combined-chronicle.ts'
import type { BackupObservation } from './backup-observation.ts'
import type { ConnectionObservation } from './connection-observation.ts'
import type { DirectoryObservation } from './directory-observation.ts'
import type { HealingObservation } from './healing-observation.ts'
import type { JoinObservation } from './join-observation.ts'
import type { ZabPacketSent } from './peer-observation.ts'
import type { MemberObservation } from './member-observation.ts'
import type { StoreChanged } from './store-observation.ts'
import type { StreamObservation } from './stream-observation.ts'
import type { TreeView } from './tree-view.ts'

export type * from './connection-observation.ts'
export type * from './join-observation.ts'
export type * from './member-observation.ts'
export type * from './store-observation.ts'
export type * from './stream-observation.ts'

/** The client, its session and its connection. */
export interface ClientMoment {
  readonly client: string
  readonly session: SessionId
  /** The connection's number, unique within the run. */
  readonly connection: number
}

/** The last byte of a message was delivered to a host. */
export interface Arrived {
  readonly type: 'arrived'
  /** Whether the message came from the side that opened the connection, which is the client. */
  readonly isFromDialler: boolean
  readonly connection: number
}

/** A client has created or resumed a session on this connection. */
export interface Connected extends ClientMoment {
  readonly type: 'connected'
  readonly server: string
  readonly timeoutMs: number
  /** The server is partitioned from its ensemble and serves only reads, from a state that may be stale or never committed. */
  readonly isReadOnly?: boolean
}

/** A server told a client that its session has expired. */
export interface Refused {
  readonly type: 'refused'
  readonly client: string
  readonly session: SessionId
  /** Whether that server is read-only. */
  readonly isReadOnly: boolean
}

export interface Invoked extends ClientMoment {
  readonly type: 'invoked'
  readonly xid: number
  readonly operation: Operation
}

/** A reply arrived. `operation` is the request that was sent with the same xid. */
export interface Replied extends ClientMoment {
  readonly type: 'replied'
  readonly xid: number
  readonly zxid: Zxid
  readonly err: number
  readonly operation: Operation | undefined
  readonly answer: Answer
}

/** A watch event arrived. The zxid is −1 for a missed event that setWatches triggers. */
export interface Notified extends ClientMoment {
  readonly type: 'notified'
  readonly event: EventType
  readonly path: string
  readonly zxid: Zxid
}

/** A connection closed. Its pending requests get no reply: each may or may not have been executed, or may still be. */
export interface Disconnected extends ClientMoment {
  readonly type: 'disconnected'
}

/** A server appended a transaction to its log. The transaction need not be durable yet, and may never be committed. */
export interface Proposed {
  readonly type: 'proposed'
  readonly server: string
  readonly zxid: Zxid
  readonly txn: Txn
  /** If absent, the bytes are reported when the server applies the transaction. */
  readonly bytes?: Uint8Array
}

/** A server's log is durable up to this zxid. */
export interface Synced {
  readonly type: 'synced'
  readonly server: string
  readonly zxid: Zxid
}

/**
 * A server applied a transaction to its tree. With `isReplay`, the server read it from the log while loading its state. Otherwise, on a
 * serving member or a standalone server, the transaction was delivered and is therefore committed.
 */
export interface Applied {
  readonly type: 'applied'
  readonly server: string
  readonly isReplay: boolean
  readonly zxid: Zxid
  readonly txn: Txn
  readonly bytes: Uint8Array
}

/** The digest of a server's tree at this zxid, in the format of {@link TreeView.digest}. */
export interface DigestReported {
  readonly type: 'digest'
  readonly server: string
  readonly zxid: Zxid
  readonly digest: string
}

/** A standalone server has recovered its state and is about to serve. */
export interface Recovered {
  readonly type: 'recovered'
  readonly server: string
  readonly view: TreeView
}

/** A leader has chosen how to synchronise a learner. */
export interface SyncPlanned {
  readonly type: 'syncPlanned'
  /** The leader. */
  readonly server: string
  readonly learner: string
  /** The last transaction that the leader had committed at that time. */
  readonly committedZxid: Zxid
  readonly sendsSnapshot?: boolean
}

/** A learner has been told how it will be synchronised. */
export interface Synchronised {
  readonly type: 'synchronised'
  /** The learner. */
  readonly server: string
  /** Its leader, or the follower that serves it as an observer. */
  readonly by: string
  readonly kind: 'DIFF' | 'TRUNC' | 'SNAP'
}

/** A membership became active on a server: at startup, through a delivered transaction, or from its leader. */
export interface MembershipChanged {
  readonly type: 'membershipChanged'
  readonly server: string
  /** As `/zookeeper/config` shows it. */
  readonly text: string
}

/** The epoch in a server's `currentEpoch` file has durably changed. Also reported at startup. */
export interface EpochOnDisk {
  readonly type: 'epochOnDisk'
  readonly server: string
  readonly epoch: number
}

/** The durable hard state of a Raft or Paxos server has changed. */
export interface HardStateOnDisk {
  readonly type: 'hardStateOnDisk'
  readonly server: string
  readonly state: HardState
  /** The machine that the server voted for. The default is `server` plus the ID in the state. */
  readonly candidate?: string
  /** The server has found its data damaged, and so gives up its vote. */
  readonly isRepairing?: boolean
}

/** A Raft or Paxos server has sent a vote or a promise. A request for votes implies one for the sender. */
export interface VoteSent {
  readonly type: 'voteSent'
  readonly server: string
  readonly candidate: string
  readonly epoch: number
  /** Set for the checkers that see all partition groups. */
  readonly group?: number
}

/** A Raft or Paxos server has told the leader of this epoch that its log is durable up to `zxid`. */
export interface AckSent {
  readonly type: 'ackSent'
  readonly server: string
  readonly epoch: number
  readonly zxid: Zxid
}

/** An ensemble member has started to serve in this role. The term lasts until {@link TermEnded}, or until the process ends. */
export interface TermStarted {
  readonly type: 'termStarted'
  readonly server: string
  readonly role: 'leading' | 'following' | 'observing'
  readonly epoch: number
  readonly lastZxid: Zxid
}

/** A leader begins a transfer into `quorate.leaderZone`. */
interface LeaderMoved {
  readonly type: 'leaderMoved'
  readonly server: string
  readonly to: number
  readonly tickTimeMs: number
}

/** A leader has accepted an administrator's request that it should lead. */
interface LeaderChosen {
  readonly type: 'leaderChosen'
  readonly server: string
}

/** The failure tolerance that the leader of an ensemble, or of its root group, would show to an operator now. */
export interface ToleranceReported {
  readonly type: 'toleranceReported'
  readonly server: string
  readonly epoch: number
  readonly tolerance: number
}

export interface TermEnded {
  readonly type: 'termEnded'
  readonly server: string
}

/** A server's process has ended. What it had appended to its log may be lost. */
export interface ServerEnded {
  readonly type: 'serverEnded'
  readonly server: string
  readonly losesPower: boolean
  /** The machine restarts with an empty disk, or with a replacement for a damaged one. */
  readonly losesDisk: boolean
  /** Only some files are damaged. The server must still have all its transactions if it starts from them. */
  readonly isDamaged?: boolean
  /** Whether the process had disk operations in flight. */
  readonly wasWriting?: boolean
}

/** A server begins a clean stop, and disconnects its clients. */
export interface ServerStopping {
  readonly type: 'serverStopping'
  readonly server: string
}

/** A server truncated its log after `zxid`, as its leader instructed. */
export interface LedgerTruncated {
  readonly type: 'ledgerTruncated'
  readonly server: string
  readonly zxid: Zxid
}

/** An ensemble member has loaded its state from disk, or installed its leader's snapshot. With cause `held`, only memory changed. */
export interface Loaded {
  readonly type: 'loaded'
  readonly server: string
  /** The state is loaded at startup, again before the member rejoins, after a {@link HistoryCut}, or from a leader's snapshot. */
  readonly cause: 'recovered' | 'truncated' | 'replaced' | 'held'
  readonly view: TreeView
}

/** A server's final state, after all load and faults have ended. All servers are sampled at the same moment. */
export interface Settled {
  readonly type: 'settled'
  readonly server: string
  readonly isServing: boolean
  readonly view: TreeView
}

/** A server expired a silent session: one of its local sessions or, as the leader, a global one. */
export interface SessionExpired {
  readonly type: 'sessionExpired'
  readonly server: string
  readonly session: SessionId
}

/** A server's local sessions, after all load and faults have ended. */
export interface LocalSessionsReported {
  readonly type: 'localSessions'
  readonly server: string
  readonly sessions: readonly SessionId[]
}

/** The ensemble is configured with local sessions that are never upgraded, so no session can own an ephemeral node. */
export interface EphemeralsDisabled {
  readonly type: 'ephemeralsDisabled'
}

/** A server stopped without being asked to. */
export interface ServerFailed {
  readonly type: 'serverFailed'
  readonly server: string
  readonly phase: 'recovering' | 'serving'
  /** The error's stable code, or its name when it has none. */
  readonly code: string
  readonly message: string
}

export interface DigestMismatched {
  readonly type: 'digestMismatched'
  readonly server: string
  readonly zxid: Zxid
}

/** A real client was created, with its own session. All later observations with this name refer to it. */
export interface ClientOpened {
  readonly type: 'clientOpened'
  readonly client: string
  readonly servers: readonly string[]
  /** The session timeout that it asks for. */
  readonly timeoutMs: number
}

/** A real client's process has ended, so its pending promises will never settle. */
export interface ClientEnded {
  readonly type: 'clientEnded'
  readonly client: string
}

/** A real client tries to connect to a server. */
export interface Dialled {
  readonly type: 'dialled'
  readonly client: string
  readonly server: string
  /** The servers that the client is still dialling, or is connected to. */
  readonly busyServers?: readonly string[]
}

/** A method of a real client was called. */
export interface Called {
  readonly type: 'called'
  readonly client: string
  /** The call's number, unique within the client. */
  readonly call: number
  readonly operation: Operation
  readonly deadlineMs: number | undefined
  /** The caller aborts the call after this time. */
  readonly abortMs?: number | undefined
}

/** The promise of a call was settled. */
export interface Returned {
  readonly type: 'returned'
  readonly client: string
  readonly call: number
  /** `Ok`, or the code of the error that it was rejected with. */
  readonly code: string
  /** What the error reports about whether the write was applied. */
  readonly applied: 'no' | 'unknown'
  /** The value that the promise was fulfilled with. */
  readonly value: unknown
}

/** A real client notified a listener of a change. */
export interface ChangeReported {
  readonly type: 'changeTold'
  readonly client: string
  /** The call that registered the listener. Undefined for a listener for all changes. */
  readonly call: number | undefined
  readonly event: EventType
  readonly path: string
  /** Undefined when it is not known. */
  readonly zxid: Zxid | undefined
}

/** A real client reported the state of its session. */
export interface StateReported {
  readonly type: 'stateTold'
  readonly client: string
  readonly state: string
}

/** A recipe has granted a client a lock, a lease or a leadership. */
export interface Granted {
  readonly type: 'granted'
  readonly client: string
  readonly lock: string
  /** The node that represents the grant. */
  readonly path: string
  readonly token: Zxid
  /** The last transaction that the client had seen at that time. */
  readonly zxid: Zxid
}

/** A process relies on a grant of a recipe. */
export interface Holding {
  readonly type: 'holding'
  readonly client: string
  readonly session: SessionId
  /** The path of the ephemeral node that represents the grant, or as much of it as the recipe reveals. */
  readonly pathPrefix: string
  /** Asks the process whether it still does. A paused process answers false, and repeats this observation when it resumes. */
  readonly isBelieved: () => boolean
  /** Whether a job that will release the grant is still running, even if it ignores a loss. */
  readonly isWorking?: (() => boolean) | undefined
  /** Whether the process is in a synchronous step that it began because its lease would outlast the step. */
  readonly isInStep?: (() => boolean) | undefined
}

/** The lease of a real client's grant has run out, or its session has expired. */
export interface Lost {
  readonly type: 'lost'
  readonly client: string
  readonly session: SessionId
  readonly what: string
  readonly timeoutMs: number
}

/** A fault begins that may interrupt the service for one client, or by default for all. */
export interface Outage {
  readonly type: 'outage'
  readonly onlyFor?: string
  readonly durationMs: number
}

/** All faults have ended, and no more will be injected. */
export interface FaultsEnded {
  readonly type: 'faultsEnded'
  readonly clients: readonly string[]
}

/** A quorum can communicate from now on, and new clients attempt these writes. */
export interface ServiceDue {
  readonly type: 'serviceDue'
  /** What has just happened, for the report. */
  readonly cause: string
  readonly writes: readonly Readonly<Record<'client' | 'server' | 'path', string>>[]
  /** The longest fsync and the longest round trip. */
  readonly syncMs: number
  readonly roundTripMs: number
}

/** The run is over. */
export interface Ended {
  readonly type: 'ended'
}

/** A process that uses the data recipes is about to put an item in a queue. */
export interface ItemOffered {
  readonly type: 'itemOffered'
  readonly client: string
  readonly queue: string
  readonly item: string
}

/** The recipe reports that the item is in the queue. */
export interface ItemPut {
  readonly type: 'itemPut'
  readonly queue: string
  readonly item: string
}

export interface TakeBegun {
  readonly type: 'takeBegun'
  readonly client: string
  readonly queue: string
}

/** A take ended, with or without an item. If `isSure` is false, it is unknown whether this client removed an item. */
export interface TakeEnded {
  readonly type: 'takeEnded'
  readonly client: string
  readonly queue: string
  readonly item: string | undefined
  readonly isSure: boolean
}

/** A counter was incremented, or may have been. */
export interface Counted {
  readonly type: 'counted'
  readonly client: string
  readonly path: string
  /** The new value that the recipe reports. Undefined if it is unknown whether the counter was incremented. */
  readonly after: number | undefined
}

/** A client was given a number that must be unique. */
export interface NumberTaken {
  readonly type: 'numberTaken'
  /** Who received the number. A process uses a different name for each session. */
  readonly taker: string
  readonly number: number
}

/** The contents of a cache while it reports that it is exact. */
export interface Copied {
  readonly type: 'copied'
  readonly client: string
  readonly root: string
  readonly zxid: Zxid
  readonly values: ReadonlyMap<string, string>
}

/** A process that uses the data recipes was killed. */
export interface DataClientEnded {
  readonly type: 'dataClientEnded'
  readonly client: string
}

/** A group of a partitioned ensemble has committed a transaction. The combined ledger has not applied it yet. */
export interface Committing {
  readonly type: 'committing'
  readonly commit: Commit
}

export type Observation =
  | BackupObservation
  | Committing
  | Arrived
  | Connected
  | Refused
  | Invoked
  | Replied
  | Notified
  | Disconnected
  | Proposed
  | Synced
  | Applied
  | DigestReported
  | Recovered
  | SyncPlanned
  | Synchronised
  | MembershipChanged
  | EpochOnDisk
  | HardStateOnDisk
  | VoteSent
  | AckSent
  | ZabPacketSent
  | TermStarted
  | ToleranceReported
  | LeaderMoved
  | LeaderChosen
  | TermEnded
  | ServerStopping
  | ServerEnded
  | LedgerTruncated
  | Loaded
  | Settled
  | SessionExpired
  | LocalSessionsReported
  | EphemeralsDisabled
  | ServerFailed
  | DigestMismatched
  | ClientOpened
  | ClientEnded
  | Dialled
  | Called
  | Returned
  | ChangeReported
  | StateReported
  | Granted
  | Holding
  | Lost
  | Outage
  | FaultsEnded
  | ServiceDue
  | Ended
  | ItemOffered
  | ItemPut
  | TakeBegun
  | TakeEnded
  | Counted
  | NumberTaken
  | Copied
  | DataClientEnded
  | ConnectionObservation
  | MemberObservation
  | HealingObservation
  | JoinObservation
  | DirectoryObservation
  | StoreChanged
  | StreamObservation
