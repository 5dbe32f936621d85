/** What the command and the admin server ask of an undo. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { ProgressState } from '../reporting.ts'
import type { Client, LiveNodes, PastNodes, Scope, UndoLimit } from './node-states.ts'
import type { CounterLimits } from './sequence-counters.ts'

export interface UndoTarget {
  /** Brings back one run of deletes: the latest, or the first that ends after the time or the zxid. */
  readonly deleted?: boolean | undefined
  readonly toTimeMs?: number | undefined
  readonly toZxid?: Zxid | undefined
}

export interface UndoRequest extends UndoTarget, Partial<CounterLimits> {
  readonly root: string
  /** Lists the nodes whose values are gone, instead of refusing. */
  readonly partial?: boolean | undefined
  /** Ends the sentence that says what raising a sequence counter needs. */
  readonly counterAdvice?: string
  /** More than this is refused with UNDO_TOO_LARGE. */
  readonly limit?: UndoLimit
  /** Ends the reading of the history. */
  readonly signal?: AbortSignal | undefined
  readonly progressed?: (state: ProgressState) => void
  /** Each calls `work` with a client of one server, unless that is unreachable. They are asked for missing values. */
  readonly otherServers?: () => Promise<
    readonly ((work: (zk: Client) => Promise<void>) => Promise<void>)[]
  >
  /** The backup has only one state, which replaces that of the requested point. */
  readonly isFromFile?: boolean
  /** Replaces the history as the source. With `deleted`, it only supplies missing values. */
  readonly backup?:
    | ((
        scope: Scope,
        point: UndoTarget,
      ) => Promise<{ readonly past: PastNodes; readonly live: LiveNodes }>)
    | undefined
}
