/** The messages between the main thread and a data group's thread. Links opened by the main thread have odd IDs. */
import type { ServerConfig } from '@quorate/config/server-config'
import type { LiveConfig } from '@quorate/config/reload/live-config'
import type { LinkKind } from '@quorate/partition/hosting/local-replicas'
import type { GroupId } from '@quorate/partition/model/records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { AuditEvent } from '@quorate/replica/audit/audit-event'
import type { EnsembleParts } from '@quorate/replica/member/ensemble-deployment'
import type { GroupTiming } from '../core/tracer.ts'
import type { ServerError } from '../lifecycle/server-error.ts'
import type { LogLine } from '../logging/server-log.ts'
import type { Digest } from '../monitoring/digest-samples.ts'
import type { GroupFigures } from '../monitoring/group-figures.ts'

export interface GroupSetup {
  readonly group: GroupId
  readonly layoutId: number
  readonly patterns: readonly string[]
  /** With the group's own directories, and without the settings of ports. */
  readonly config: ServerConfig
  /** Undefined on a standalone server. */
  readonly ensemble: Pick<EnsembleParts, 'consensus' | 'engine' | 'leaderZone'> | undefined
  /** The text of the membership with which to create the group's directory. Undefined if it exists. */
  readonly firstMembership: string | undefined
  readonly isAudited: boolean
  /** Undefined unless tracing is on. */
  readonly traceRatio?: number | undefined
  /** See `SharedPressure.slots`. */
  readonly memorySlots: Uint32Array
  readonly spaceSums: BigInt64Array
}

export type ToGroup =
  | {
      readonly type: 'accept'
      readonly linkId: number
      readonly kind: LinkKind
      readonly serverId: number
      readonly remoteAddress: string | undefined
    }
  /** The answer to `dial`. */
  | { readonly type: 'opened'; readonly linkId: number }
  | { readonly type: 'unreachable'; readonly linkId: number; readonly reason: string }
  | { readonly type: 'stop' }
  | { readonly type: 'reload'; readonly live: LiveConfig }
  | { readonly type: 'archived'; readonly zxid: Zxid }
  /** The main thread is not reading its sockets. It repeats `busy` until it has read them again. */
  | { readonly type: 'busy' }
  | { readonly type: 'caught-up' }

export type FromGroup =
  | {
      readonly type: 'dial'
      readonly linkId: number
      readonly kind: LinkKind
      readonly serverId: number
    }
  | { readonly type: 'cancel'; readonly linkId: number }
  | GroupReport

export type GroupReport =
  | { readonly type: 'log'; readonly line: LogLine }
  | { readonly type: 'audit'; readonly events: readonly AuditEvent[] }
  | { readonly type: 'timing'; readonly timing: GroupTiming }
  | { readonly type: 'loaded' }
  /** Every half tick. The digests are those since the last such report. */
  | {
      readonly type: 'figures'
      readonly figures: GroupFigures
      readonly digests: readonly Digest[]
    }
  | { readonly type: 'failed'; readonly failure: GroupFailure }
  /** The last message. */
  | { readonly type: 'stopped' }

/** A `ServerError` in a form that can cross threads. */
export interface GroupFailure extends Pick<ServerError, 'code' | 'exitCode' | 'message'> {
  readonly isDiskFull: boolean
  readonly hasMetDamage?: boolean
}
