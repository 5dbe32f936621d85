/** The server state that the four-letter words read. */
import type { BackupStatus } from '@quorate/backup/schedule/backup-status'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type { Member } from '@quorate/consensus/quorum/member'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type {
  ConnectionView,
  ServerView,
  SessionsView,
  WatchesView,
} from '@quorate/replica/monitoring/inspection'
import type { DataProblem } from '../monitoring/data-problems.ts'

/** A connection of the client port, whether it has a session or not. */
export interface ListedConnection {
  readonly view: ConnectionView
  /** As in Java's selector: 1 while the socket is being read, 4 while output is pending. */
  readonly interestOps: number
  /** Whether it came in on `secureClientPort`. */
  readonly isOnSecurePort?: boolean
}

/** The lines of `conf`. */
export interface ConfigurationView {
  /** −1 if the server has only a secure port. */
  readonly clientPort: number
  readonly secureClientPort?: number | undefined
  readonly dataDir: string
  readonly dataLogDir: string
  readonly tickTimeMs: number
  readonly maxClientCnxns: number
  readonly minSessionTimeoutMs: number
  readonly maxSessionTimeoutMs: number
  readonly listenBacklog: number
  readonly serverId: number
}

/** The values that only an ensemble member has. */
export interface EnsembleView {
  readonly consensus: ConsensusName
  /** Undefined during an election. */
  readonly leaderId: number | undefined
  /** The members of the active configuration. */
  readonly memberById: ReadonlyMap<number, Member>
  /** The synchronised observers that this server sends transactions to. */
  readonly observerIds: readonly number[]
  /** `initLimit` and `syncLimit` are in ticks. */
  readonly initLimit: number
  readonly syncLimit: number
  /** This server's ports in the active configuration, one for each of its addresses. */
  readonly electionPorts: readonly number[]
  readonly quorumPorts: readonly number[]
  readonly isObserver: boolean
  /** The active configuration, including its version. */
  readonly membershipText: string
  /** The number of voters in the active configuration. */
  readonly voterCount: number
  /** The server's state as `mntr` prints it, such as `following - broadcast`. */
  readonly peerState: string
  /** Defined only on the leader. */
  readonly leading: LeadingView | undefined
  /** On an observer, the ID of the server that it replicates from: the leader or an observer master. */
  readonly observerMasterId: number | undefined
  /** Defined only on a follower that can serve observers. */
  readonly servedObserverCount: number | undefined
}

export interface LeadingView {
  /** Connected learners, whether or not they are in sync. */
  readonly learnerCount: number
  /** Followers that receive proposals, including non-voters. */
  readonly followerCount: number
  /** How many of those followers are non-voters. */
  readonly nonVoterCount: number
  readonly observerCount: number
  /** Replies to `sync` that are waiting for a transaction. */
  readonly pendingSyncCount: number
  readonly leadingForMs: number
  /** Proposal sizes since the statistics were reset, or -1 if there has been no proposal. */
  readonly proposalBytes: { readonly last: number; readonly min: number; readonly max: number }
}

/** The ephemeral nodes in all groups of a partitioned tree. */
export interface EphemeralListing {
  readonly pathsBySessionId: ReadonlyMap<SessionId, readonly string[]>
  /** Why nodes may be missing, such as "group 2 did not answer". Empty if the listing is complete. */
  readonly omissions: readonly string[]
}

export interface DirectorySizes {
  readonly dataDirBytes: number
  readonly dataLogDirBytes: number
}

/** As "Mode:" shows it. */
export type ServerMode = 'standalone' | 'leader' | 'follower' | 'observer' | 'read-only'

/** Why a server is not ready. docs/operations/admin-server.md describes the codes. */
export type NotReadyCode =
  | 'STARTING'
  | 'NO_QUORUM'
  | 'READ_ONLY'
  | 'DRAINING'
  | 'NOT_SERVING'
  | 'DISK_FULL'
  | 'DISK_STALLED'
  | 'DAMAGED'
  | 'DIVERGED'
  | 'VERIFYING'
  | 'LAGGING'
  | 'COMMITS_STALLED'
  | 'CATCHING_UP'
  | 'JOINING'
  | 'WRITES_STOPPED'

export interface HealthView {
  readonly notReady: NotReadyCode | undefined
  /** How many more servers can fail before some group loses its quorum, or -1 if one has none. Only the leader knows it. */
  readonly failureTolerance: number | undefined
  /** The data groups that lack a replica, or have one that is not in sync. Only the leader knows them. */
  readonly degradedGroupCount: number | undefined
  /** The servers that have fallen behind this one. */
  readonly laggingIds: readonly number[]
  /** This server's replicas that are damaged, in a digest dispute, or of another history than their peers. */
  readonly dataProblems: readonly DataProblem[]
  /** While this server has no leader, the other voters that are damaged. While it leads, the members that have another history. */
  readonly damagedPeers: readonly DataProblem[]
  /** The most repairs that one of this server's replicas has had. */
  readonly repairCount: number
  /** Set while the server cannot keep enough disk space free by itself. */
  readonly disk?: 'low' | undefined
  /** Set near the memory budget. At `full`, the server refuses new load. */
  readonly memory?: 'low' | 'full' | undefined
  /** `quorate.leaderZone`, and whether this server is in it. */
  readonly leaderZone?: { readonly name: string; readonly isOwn: boolean } | undefined
  /** Whether the ensemble changes its own replicas: it is partitioned, runs autopilot or lets servers join. */
  readonly isManaged: boolean
  /** Whether the configuration has weights or groups, so that the number of voters does not show the failure tolerance. */
  readonly isWeighted: boolean
}

export interface InspectedServer {
  /** As "Zookeeper version:" shows it. */
  readonly version: string
  readonly mode: ServerMode
  /** False while it starts, stops, or cannot write its log. */
  readonly isServing: boolean
  /** False for a leader that is configured not to serve clients (`leaderServes=no`). */
  readonly admitsClients: boolean
  readonly enforcesGrants: boolean
  /** The codes of the ways around the grants that this server leaves open. */
  readonly openRisks?: readonly string[] | undefined
  /** The earliest time to which this server can undo any change. Null if its history is off. */
  readonly undoReach?: Readonly<Record<string, number>> | null | undefined
  readonly configuration: ConfigurationView
  /** Undefined for a server that runs standalone. */
  readonly ensemble: EnsembleView | undefined
  readonly connectionCount: number
  /** Data groups that have no leader or cannot be reached. Undefined unless the server is partitioned. */
  readonly unavailableGroupCount?: number | undefined
  readonly health?: HealthView | undefined
  /** Undefined unless backups are scheduled. */
  readonly backups?: BackupStatus | undefined
  /** Milliseconds since this member began to serve under the current leader, or since a standalone server started. */
  readonly uptimeMs: number
  /** Log fsyncs that reached `fsync.warningthresholdms`. */
  readonly slowSyncCount: number
  /** The trace mask of `gtmk` and `stmk`, which nothing else reads. */
  traceMask: bigint
  monotonicMs(): number
  wallMs(): number
  view(): ServerView
  sessions(): SessionsView
  /** Undefined unless the server is partitioned. {@link sessions} then has only the root group's ephemeral nodes. */
  listEphemerals(): Promise<EphemeralListing> | undefined
  watches(): WatchesView
  connections(): Iterable<ListedConnection>
  /** Measures in the background. If the disk takes more than 2 s, the result is the previous one, or else zeros. */
  measureDirectories(): Promise<DirectorySizes>
  /** Waits no longer than {@link measureDirectories}. It rejects if a directory cannot be listed. */
  fileRange(): Promise<FileRange>
  /** The tree's digest at some zxids, oldest first; the digest as a signed 64-bit number. */
  digests(): Iterable<readonly [zxid: Zxid, digest: bigint]>
  /** As {@link digests}, for each data group on this server. */
  groupDigests(): readonly (readonly [group: number, digests: Iterable<readonly [Zxid, bigint]>])[]
  /** Further lines of `mntr`: names without `zk_`, values as they are printed. */
  metrics(): Iterable<readonly [name: string, value: string]>
  /** Lines of `envi`: names and values. */
  environment(): Iterable<readonly [name: string, value: string]>
  resetServerStats(): void
}

/** The oldest log and the newest snapshot. A field is undefined if there is no such file, or if it is unknown. */
export interface FileRange {
  readonly firstLogZxid?: Zxid | undefined
  readonly lastSnapshotZxid?: Zxid | undefined
  /** When the snapshot was written, since the Unix epoch. */
  readonly lastSnapshotMs?: number | undefined
}
