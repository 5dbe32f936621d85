/** The settings of a replica. The driver derives them from its configuration. */
import { juteMaxBufferDefault } from '@quorate/protocol/jute/jute-reader'
import { type DigestHash, digestHashDefault } from '@quorate/protocol/client/digest-auth'
import type { SaslServer } from '@quorate/protocol/sasl/sasl-mechanism'
import type { PreparerOptions } from '@quorate/tree/prepare/request-context'
import type { ForgetHandler } from './access/forgotten-paths.ts'
import type { AuditSink } from './audit/audit-event.ts'
import type { CursorSigner } from './change-streams/serving/cursor-signer.ts'
import type { ChangeLimits } from './change-streams/serving/change-source.ts'
import type { Thresholds } from './front/thresholds.ts'
import type { GroupMode } from './group/group-mode.ts'
import type { ServiceObserver } from './monitoring/service-observer.ts'
import type { SessionPasswords } from './sessions/session-passwords.ts'
import type { MemoryPressure } from './memory/memory-pressure.ts'

/** What a ConnectRequest asks for: a new session, or to resume one. */
export type SessionAttempt = 'create' | 'reattach'

/** SASL authentication on the client port. */
export interface SaslOptions {
  /** Starts the server's side of one connection's exchange. */
  readonly newExchange: () => SaslServer
  /** Whether the mechanism is GSSAPI, so that stored users need `userSasl`. Default false. */
  readonly usesKerberos?: boolean | undefined
  /** The SASL identities that bypass all ACLs. */
  readonly superUsers: readonly string[]
  /** Whether a client stays connected after it fails to authenticate. It never does if the scheme `sasl` is enforced. */
  readonly allowsFailedClients: boolean
  /** How long the reply to a failed login waits. It needs a driver with timers. Default: no delay. */
  readonly refusalDelayMs?: number | undefined
}

export interface ReplicaOptions extends PreparerOptions {
  /** The value of myid, or 1 for a standalone server. Session ids start with it. */
  readonly serverId: number
  /** The server's failure domain, which ClickHouse reads from `/keeper/availability_zone`. Default: that node does not exist. */
  readonly zone?: string | undefined
  readonly tickTimeMs: number
  readonly minSessionTimeoutMs: number
  readonly maxSessionTimeoutMs: number
  /** How many ephemerals the sessions that expire together may own, counting four more for each session. Default: 500. */
  readonly expirySliceCost?: number | undefined
  /** Above this many requests in flight, the server stops reading from connections that have any. */
  readonly globalOutstandingLimit: number
  /** Like globalOutstandingLimit, but in bytes. It covers requests in flight and replies that wait for earlier ones. */
  readonly outstandingBytesMax: number
  /** Like globalOutstandingLimit, but checked after every request. 0 disables it. */
  readonly requestThrottleMaxRequests: number
  /** A request that waited longer than this is refused with ThrottledOp and not executed. 0 disables it. */
  readonly throttledOpWaitMs: number
  /** A multiRead with more operations is refused with BadArguments, unless ClickHouse sends it. 0 or less disables it. Default 1,000. */
  readonly multiReadOperationsMax?: number | undefined
  /** Like `multiReadOperationsMax`, for the size of the values and child names. Default 64 MiB. */
  readonly multiReadBytesMax?: number | undefined
  /** Whether a client may create or resume a session now. If not, its connection is closed without a reply. */
  readonly admitSession: (attempt: SessionAttempt) => boolean
  /** Whether the other members keep the outcomes of bursts. Any of them may have to answer a client of this server. */
  readonly membersKeepBursts: () => boolean
  /** Called for each auth packet of the scheme `ensemble`. `skip`: there is no name to compare. */
  readonly ensembleNameChecked?: (outcome: 'success' | 'fail' | 'skip') => void
  /** Default: Apache ZooKeeper's, which anyone can compute from a session's ID. */
  readonly sessionPasswords?: SessionPasswords | undefined
  /** `user:base64(sha1)` of the super user, if there is one. */
  readonly superDigest: string | undefined
  readonly isDigestAuthEnabled: boolean
  /** The certificate subject of the superuser, if there is one. */
  readonly x509SuperUser?: string | undefined
  /** The names that the `ensemble` scheme accepts; if empty, it accepts any. Default: the scheme is not offered. */
  readonly ensembleNames?: readonly string[] | undefined
  /** Default: the server does not offer SASL. */
  readonly sasl?: SaslOptions | undefined
  /** DIGEST-MD5 for stored users, where `sasl` does not offer it. Default: they cannot use SASL there. */
  readonly userSasl?: Pick<SaslOptions, 'newExchange' | 'refusalDelayMs'> | undefined
  readonly reconfigEnabled: boolean
  /** Whether new sessions are local, that is, known only to the client's server until they are upgraded. */
  readonly localSessionsEnabled: boolean
  /** Whether a local session that creates an ephemeral node becomes a global one first; if not, the create is refused. */
  readonly localSessionsUpgradingEnabled: boolean
  /** A connection must authenticate with one of these schemes before any other request. If empty, it need not. */
  readonly enforceAuthSchemes: readonly string[]
  /** Transactions after which a snapshot is taken (randomised between half and all of it). */
  readonly snapCount: number
  /** Log bytes after which a snapshot is taken (randomised likewise). 0 or less disables the size limit. */
  readonly snapSizeLimitBytes: number
  readonly containerCheckIntervalMs: number
  readonly containerMaxPerMinute: number
  /** How long a container that never had a child is kept. 0 keeps it indefinitely. */
  readonly containerMaxNeverUsedIntervalMs: number
  /** Bytes a client may leave unread before the server stops reading its requests. */
  readonly queuedReplyBytesMax: number
  /** Bytes a client may leave unread before it is disconnected. Replies to reads that exceed queuedReplyBytesMax do not count. */
  readonly queuedBytesMax: number
  /** The limit for the unread output and the buffered input of all clients together. */
  readonly queuedBytesTotalMax: number
  /** Bytes that watched paths may take beyond the first 1,024 of each. Default: 256 MiB. */
  readonly longWatchPathBytesMax?: number | undefined
  /** Default: no load is refused for lack of memory. */
  readonly memory?: MemoryPressure | undefined
  /** For tests: the sizes of pages of changes, and related limits. */
  readonly changeLimits?: Partial<ChangeLimits> | undefined
  /** For tests: the sizes at which replies are shared and work is sliced. */
  readonly thresholds?: Thresholds | undefined
  /** Whether a member of an ensemble keeps its client connections through a leader change. Default true. */
  readonly holdsConnections?: boolean | undefined
  /** If false, a server that becomes the leader closes the connections that it has held. Default true. */
  readonly leaderServes?: boolean | undefined
  /** Receives the events of the audit log. Default: none are produced. */
  readonly audit?: AuditSink | undefined
  /** If false, a client needs a verified login to read the history of a node or a subtree. */
  readonly allowsAnonymousHistory: boolean
  /** With it, a client without a verified login continues a stream only from a signed cursor. Default: every cursor is accepted. */
  readonly cursorSigner?: CursorSigner | undefined
  /** Default: requests to forget values fail with Unimplemented. */
  readonly forget?: ForgetHandler | undefined
  /** Is notified of slow requests and of what happens to sessions. Default: none. */
  readonly observer?: ServiceObserver | undefined
  /** Makes the replica one group of a partitioned ensemble. Default: it holds the whole tree. */
  readonly group?: GroupMode | undefined
  /** The hash of the digest scheme. */
  readonly digestHash: DigestHash
  /** A number in [0, 1): the only randomness a replica uses. */
  readonly random: () => number
}

export const replicaDefaults: Omit<ReplicaOptions, 'random'> = {
  serverId: 1,
  tickTimeMs: 3_000,
  minSessionTimeoutMs: 6_000,
  maxSessionTimeoutMs: 60_000,
  juteMaxBuffer: juteMaxBufferDefault,
  globalOutstandingLimit: 1_000,
  outstandingBytesMax: 64 * 1_048_576,
  requestThrottleMaxRequests: 0,
  throttledOpWaitMs: 0,
  admitSession: () => true,
  membersKeepBursts: () => true,
  superDigest: undefined,
  isDigestAuthEnabled: true,
  extendedTypesEnabled: true,
  enforceQuota: false,
  skipAcl: false,
  allowsAnonymousHistory: true,
  reconfigEnabled: false,
  localSessionsEnabled: false,
  localSessionsUpgradingEnabled: false,
  enforceAuthSchemes: [],
  digestEnabled: true,
  snapCount: 100_000,
  snapSizeLimitBytes: 4_194_304 * 1_024,
  containerCheckIntervalMs: 60_000,
  containerMaxPerMinute: 10_000,
  containerMaxNeverUsedIntervalMs: 0,
  queuedReplyBytesMax: 4 * 1_048_576,
  queuedBytesMax: 64 * 1_048_576,
  queuedBytesTotalMax: 1_024 * 1_048_576,
  digestHash: digestHashDefault,
}
