/** What the core calls if tracing is on. These calls are on the request path, so they do not go through the list of features. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { TermObserver } from '@quorate/replica/composition/server-driver'
import type { RequestTracer } from '@quorate/replica/front/request-tracer'

/** Follows the transactions of one replica. */
export interface TxnTracer extends TermObserver {
  appended(zxid: Zxid, bytes: Uint8Array, start: number): void
  syncing(): void
  synced(zxid: Zxid): void
  applying(zxid: Zxid): void
  applied(zxid: Zxid): void
  /** The log was truncated or replaced. */
  clear(): void
}

/** What a data group has measured of one transaction. The core only carries it to the main thread, and adds the group. */
export interface GroupTiming {
  readonly group?: number | undefined
}

export interface Tracer extends RequestTracer {
  /** The share of the requests that is sampled. */
  readonly ratio: number
  /** For the root group. A data group has its own, which reports to {@link timed}. */
  readonly txns: TxnTracer
  timed(timing: GroupTiming): void
}
