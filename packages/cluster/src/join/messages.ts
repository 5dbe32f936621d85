/** The requests and replies of the join protocol. Every request can be repeated without further effect. */
import type { HostPort } from '@quorate/protocol/peer/host-port'
import type { Applicant } from '../registry/id-allocation.ts'
import {
  isSessionSecret,
  isSessionTerms,
  type SessionSecret,
  type SessionTerms,
} from './session-secret.ts'
import {
  type Check,
  isCount,
  isFlag,
  isName,
  isText,
  listOf,
  oneOf,
  optional,
  shape,
  variants,
} from '../json-shapes.ts'

/** A member, as it describes itself when it asks whether it still is one. */
export interface MemberClaim {
  readonly serverId: number
  /** Absent for a server that is configured with server lines. */
  readonly uuid?: string | undefined
  /** The version of a committed configuration that contains the member. */
  readonly version: number
}

/** Notifies an absent server that may bootstrap that its ensemble still exists. */
export interface EnsembleNotice {
  readonly clusterId: string
  /** What followed `server.N=` for the absent server. A server with another line ignores the notice. */
  readonly line: string
  /** Whether the sender has a quorum. */
  readonly isServing: boolean
  /** The client ports of members. */
  readonly addresses: readonly HostPort[]
}

/** So many addresses of the greatest length fit into a request. */
export const noticeAddressesMax = 16

/** Asks what the other server is. */
export interface ProbeRequest {
  readonly type: 'probe'
  readonly claim?: MemberClaim | undefined
  readonly notice?: EnsembleNotice | undefined
}

export interface JoinRequest extends Applicant {
  readonly type: 'join'
  /** What follows `server.N=`. */
  readonly line: string
  readonly engine: string
  /** Absent if the server cannot take a session secret. */
  readonly sessions?: SessionTerms | undefined
  /** Absent if the server cannot enforce grants. It is then refused as too old. */
  readonly canEnforce?: boolean | undefined
}

/** Asks the leader to remove a member, or how it would do so. */
export interface LeaveRequest {
  readonly type: 'leave'
  readonly serverId: number
  /** If given, a member that has the ID but another UUID is left alone. */
  readonly uuid?: string | undefined
  readonly dryRun: boolean
}

/** Asks the member with this ID to move its clients to other servers. It takes clients again unless it is then marked as leaving. */
export interface DrainRequest {
  readonly type: 'drain'
  readonly serverId: number
}

export type ClusterRequest = ProbeRequest | JoinRequest | LeaveRequest | DrainRequest

/** The answer of a server that is waiting to join. */
export interface WaitingReply {
  readonly type: 'waiting'
  readonly uuid: string
  readonly line: string
  readonly mayBootstrap: boolean
  /** It has been a member before, a member has answered it, or it has restored data. */
  readonly knowsCluster: boolean
  /** It has restored data, and creates an ensemble from it. */
  readonly isRestored?: boolean | undefined
}

export interface MemberReply {
  readonly type: 'member'
  readonly serverId: number
  readonly uuid?: string | undefined
  /** Absent until an ensemble that is configured with server lines has a registry. */
  readonly clusterId?: string | undefined
  readonly isServing: boolean
  /** The text of its committed configuration. */
  readonly membership: string
  /** Whether the member of the request's claim has been removed. False if this server cannot tell. */
  readonly isRemoved: boolean
  /** The member can prove itself on the peer ports. Without this, release 0.9.0 would stop requiring the proof. */
  readonly canProve?: boolean | undefined
}

export interface JoinedReply {
  readonly type: 'joined'
  readonly serverId: number
  readonly clusterId: string
  /** The text of a committed configuration that contains the server. */
  readonly membership: string
  /** Absent if the ensemble has none. Its key is encrypted on the wire. */
  readonly sessionSecret?: SessionSecret | undefined
  /** The UTF-8 bytes of the administrator's password in hexadecimal, if the member has one. Encrypted on the wire. */
  readonly adminPasswordHex?: string | undefined
  /** Whether the member requires a proof on its peer ports. */
  readonly isProofRequired?: boolean | undefined
}

export interface PlannedStep {
  readonly action: string
  readonly serverId: number
  readonly reason: string
}

const refusalCodes = [
  'JOIN_RETIRED',
  'JOIN_CLUSTER_MISMATCH',
  'JOIN_REFUSED',
  'LEAVE_UNSAFE',
] as const

export interface RefusedReply {
  readonly type: 'refused'
  readonly code: (typeof refusalCodes)[number]
  readonly reason: string
}

export type ClusterReply =
  | WaitingReply
  | MemberReply
  | JoinedReply
  | RefusedReply
  | { readonly type: 'planned'; readonly steps: readonly PlannedStep[] }
  | { readonly type: 'absent' }
  | { readonly type: 'not-leader' }
  | { readonly type: 'draining'; readonly isDrained: boolean }
  /** The request may succeed later. */
  | { readonly type: 'busy'; readonly reason: string }

const maybeName = optional(isName)
const isPasswordHex: Check = (value) =>
  typeof value === 'string' && /^(?:[\da-f]{2}){1,1024}$/.test(value)

const isNotice = shape({
  clusterId: isName,
  line: isText,
  isServing: isFlag,
  addresses: listOf(
    shape({ host: isText, port: (value) => isCount(value) && (value as number) <= 0xffff }),
  ),
})

export const isRequest: Check = variants({
  probe: {
    claim: optional(shape({ serverId: isCount, uuid: maybeName, version: isCount })),
    notice: optional(isNotice),
  },
  join: {
    uuid: isName,
    line: isText,
    engine: isName,
    zone: maybeName,
    isObserverOnly: optional(isFlag),
    clusterId: maybeName,
    sessions: optional(isSessionTerms),
    canEnforce: optional(isFlag),
  },
  leave: { serverId: isCount, uuid: maybeName, dryRun: isFlag },
  drain: { serverId: isCount },
})

export const isReply: Check = variants({
  waiting: {
    uuid: isName,
    line: isText,
    mayBootstrap: isFlag,
    knowsCluster: isFlag,
    isRestored: optional(isFlag),
  },
  member: {
    serverId: isCount,
    uuid: maybeName,
    clusterId: maybeName,
    isServing: isFlag,
    membership: isText,
    isRemoved: isFlag,
    canProve: optional(isFlag),
  },
  joined: {
    serverId: isCount,
    clusterId: isName,
    membership: isText,
    sessionSecret: optional(isSessionSecret),
    adminPasswordHex: optional(isPasswordHex),
    isProofRequired: optional(isFlag),
  },
  refused: { code: oneOf(...refusalCodes), reason: isText },
  planned: { steps: listOf(shape({ action: isText, serverId: isCount, reason: isText })) },
  absent: {},
  'not-leader': {},
  draining: { isDrained: isFlag },
  busy: { reason: isText },
})
