/** The requests and replies of the join protocol. Every request can be repeated without further effect. */
import type { HostPort } from '@quorate/protocol/peer/host-port'
import * as v from 'valibot'
import type { Applicant } from '../registry/id-allocation.ts'
import { sessionProtections, type SessionSecret, type SessionTerms } from './session-secret.ts'
import { count, label } from '../json-schemas.ts'

const protectionSchema = v.picklist(sessionProtections)
const keyHex = v.pipe(v.string(), v.regex(/^[\da-f]{64}$/))

const sessionSecretSchema: v.GenericSchema<SessionSecret> = v.object({
  protection: protectionSchema,
  key: keyHex,
})
const sessionTermsSchema: v.GenericSchema<SessionTerms> = v.object({
  protection: v.optional(protectionSchema),
  keyId: v.optional(keyHex),
})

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

const maybeLabel = v.optional(label)
const passwordHex = v.pipe(v.string(), v.regex(/^(?:[\da-f]{2}){1,1024}$/))

const noticeSchema = v.object({
  clusterId: label,
  line: v.string(),
  isServing: v.boolean(),
  addresses: v.array(v.object({ host: v.string(), port: v.pipe(count, v.maxValue(0xffff)) })),
})

export const requestSchema: v.GenericSchema<ClusterRequest> = v.variant('type', [
  v.object({
    type: v.literal('probe'),
    claim: v.optional(v.object({ serverId: count, uuid: maybeLabel, version: count })),
    notice: v.optional(noticeSchema),
  }),
  v.object({
    type: v.literal('join'),
    uuid: label,
    line: v.string(),
    engine: label,
    zone: maybeLabel,
    isObserverOnly: v.optional(v.boolean()),
    clusterId: maybeLabel,
    sessions: v.optional(sessionTermsSchema),
    canEnforce: v.optional(v.boolean()),
  }),
  v.object({ type: v.literal('leave'), serverId: count, uuid: maybeLabel, dryRun: v.boolean() }),
  v.object({ type: v.literal('drain'), serverId: count }),
])

export const replySchema: v.GenericSchema<ClusterReply> = v.variant('type', [
  v.object({
    type: v.literal('waiting'),
    uuid: label,
    line: v.string(),
    mayBootstrap: v.boolean(),
    knowsCluster: v.boolean(),
    isRestored: v.optional(v.boolean()),
  }),
  v.object({
    type: v.literal('member'),
    serverId: count,
    uuid: maybeLabel,
    clusterId: maybeLabel,
    isServing: v.boolean(),
    membership: v.string(),
    isRemoved: v.boolean(),
    canProve: v.optional(v.boolean()),
  }),
  v.object({
    type: v.literal('joined'),
    serverId: count,
    clusterId: label,
    membership: v.string(),
    sessionSecret: v.optional(sessionSecretSchema),
    adminPasswordHex: v.optional(passwordHex),
    isProofRequired: v.optional(v.boolean()),
  }),
  v.object({ type: v.literal('refused'), code: v.picklist(refusalCodes), reason: v.string() }),
  v.object({
    type: v.literal('planned'),
    steps: v.array(v.object({ action: v.string(), serverId: count, reason: v.string() })),
  }),
  v.object({ type: v.literal('absent') }),
  v.object({ type: v.literal('not-leader') }),
  v.object({ type: v.literal('draining'), isDrained: v.boolean() }),
  v.object({ type: v.literal('busy'), reason: v.string() }),
])
