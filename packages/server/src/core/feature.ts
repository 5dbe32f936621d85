/** The seam between a server's core and its features. The core calls a feature only through these interfaces (ADR 91). */
import type { BackupStatus } from '@quorate/backup/schedule/backup-status'
import type { Agent } from '@quorate/cluster/agent/agent'
import type { LoadAgent } from '@quorate/cluster/load/load-agent'
import type { ForgetHandler } from '@quorate/replica/access/forgotten-paths'
import type { Measurements } from '@quorate/replica/monitoring/metric-set'
import type { Questions } from '../ensemble/peer-questions.ts'
import type { TransferOutcome } from '../four-letter-words/keeper-control.ts'
import type { ServerObserver } from './server-observers.ts'

/** A feature names only the steps that it needs. They are called in the order of the list, and `stop` and `close` in reverse. */
export interface Feature<View = unknown> {
  /** What the admin server and later features may use. */
  readonly view?: View
  /** Called before the server opens a port or loads its data. */
  opening?(): void
  /** Called after recovery. The server's start waits for the result, but the next feature does not. */
  start?(): Promise<void> | void
  /** Called every half tick. */
  ticked?(): void
  /** The server's configuration has changed in place. The result must not reject. */
  reloaded?(): Promise<void> | void
  /** Called while the ports are still open, also after a failed start. The server closes its files only after the result. */
  stop?(): Promise<void> | void
  /** Called last, when the server has closed its files and released its lock. */
  close?(): Promise<void> | void
  /** The questions of other members that the feature answers. */
  readonly questions?: Questions
  readonly observer?: Partial<ServerObserver>
  readonly services?: FeatureServices
}

/** A feature that has a view. */
export type FeatureWith<View> = Feature<View> & { readonly view: View }

/** What the core asks of features. At most one feature provides each service. */
export interface FeatureServices {
  readonly autopilot?: Agent | undefined
  readonly autoscaling?: LoadAgent | undefined
  /** Returns undefined while backups are off. */
  readonly backupStatus?: () => BackupStatus | undefined
  /** Whether a member should not be given the leadership of a partition group. */
  readonly declinesLeadership?: (serverId: number, voters?: readonly number[]) => Promise<boolean>
  readonly forget?: ForgetHandler
  /** Adds the values of the features' metrics. */
  readonly measure?: (into: Measurements) => void
  /** See `ReplicaOptions.membersKeepBursts`. */
  readonly membersKeepBursts?: () => boolean
  /** Notifies a member that it lags behind this one. */
  readonly reportLag?: (serverId: number) => void
  /** @param to the ID of the next leader, or undefined for any voter that is caught up */
  readonly transferLeadership?: (to: number | undefined) => Promise<TransferOutcome>
}
