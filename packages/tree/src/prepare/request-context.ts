import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Identity } from '../acl/identity.ts'

/** The client that sent a request, and the zxid and time assigned to the request. */
export interface RequestContext {
  readonly sessionHigh: number
  readonly sessionLow: number
  readonly cxid: number
  readonly zxid: Zxid
  /** Wall clock, ms. */
  readonly timeMs: number
  readonly identities: readonly Identity[]
}

export interface PreparerOptions {
  readonly extendedTypesEnabled: boolean
  readonly enforceQuota: boolean
  readonly skipAcl: boolean
  /** Whether clients may use the operations of ClickHouse Keeper, and `/keeper` is reserved for its built-in nodes. Default false. */
  readonly keeperApi?: boolean | undefined
  /** A `sasl` ACL entry with this id applies to every SASL user. */
  readonly anySaslUserId?: string | undefined
  /** The schemes that a new ACL may name besides `world` and `auth`. Default: `digest` and `ip`. */
  readonly aclSchemes?: ReadonlySet<string> | undefined
  /** Whether transactions carry the tree's digest. */
  readonly digestEnabled: boolean
  /** Longest frame from a client, in bytes. */
  readonly juteMaxBuffer: number
}

/** The longest transaction that Apache ZooKeeper reads from its leader or its log: `jute.maxbuffer` plus an extra size of as much. */
export function txnBytesMax(juteMaxBuffer: number): number {
  return 2 * juteMaxBuffer
}
