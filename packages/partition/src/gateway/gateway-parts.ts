/** What a gateway is built from, and what it counts. */
import type { GroupService } from '@quorate/replica/group/group-service'
import type { ReplicaOptions } from '@quorate/replica/replica-options'
import type { AccessPolicy } from '@quorate/replica/access/access-policy'
import type { ForgottenList } from '@quorate/replica/access/forgotten-paths'
import type { FrontOptions } from '@quorate/replica/front/front-end'
import type { Counts } from '@quorate/replica/monitoring/metric-set'
import type { Identity } from '@quorate/tree/acl/identity'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { StepObserver } from '../control/steps.ts'
import type { UnitPatterns } from '../model/unit-patterns.ts'
import type { GroupAccess } from '../ports/group-access.ts'
import type { gatewayCounts } from './gateway-counts.ts'

/** The gateway applies the root replica's limits to the client connections. */
export type GatewayOptions = FrontOptions &
  Pick<
    ReplicaOptions,
    | 'globalOutstandingLimit'
    | 'outstandingBytesMax'
    | 'longWatchPathBytesMax'
    | 'multiReadOperationsMax'
    | 'enforceAuthSchemes'
    | 'skipAcl'
    | 'keeperApi'
    | 'anySaslUserId'
    | 'holdsConnections'
    | 'membersKeepBursts'
    | 'sessionPasswords'
    | 'changeLimits'
    | 'allowsAnonymousHistory'
    | 'cursorSigner'
    | 'forget'
  >

export interface AdminRequest {
  /** The request's JSON, as the client sent it. */
  readonly text: string
  readonly identities: readonly Identity[]
}

/** Answers `OpCode.partitionAdmin`. It calls `done` once, with the reply's JSON or an `ErrorCode`. */
export type AdminHandler = (request: AdminRequest, done: (reply: string | number) => void) => void

export interface GatewayParts extends GroupAccess {
  readonly patterns: UnitPatterns
  readonly options: GatewayOptions
  /** The administrator's limits in this server's replica of the root group. */
  readonly storedLimits: () => Uint8Array | undefined
  /** The users and grants there. */
  readonly accessPolicy: () => AccessPolicy
  /** The forgotten paths there. */
  readonly forgotten: () => ForgottenList
  /** This server's replica of the root group, while it has a service. Undefined on a standalone server, whose sessions need no confirmation. */
  readonly rootService: (() => GroupService | undefined) | undefined
  /** Without `rootService`, such a session's output waits for a confirmation that never comes. */
  readonly hasExpired: (id: SessionId) => boolean
  /** See `PartitionSettings`. */
  readonly checkpointIntervalMs: number
  /** See `PartitionSettings`. Default: false. */
  readonly requiresAdministrator?: boolean | undefined
  /** Default: `OpCode.partitionAdmin` is an unknown operation. */
  readonly admin?: AdminHandler | undefined
  /** Is called before each step of a session close that this gateway carries out. */
  readonly observer?: StepObserver | undefined
}

/** Totals since the gateway started. */
export interface GatewayCounters extends Counts<typeof gatewayCounts> {}
