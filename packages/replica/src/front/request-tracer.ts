/** What a front end reports to a server that exports traces. */
import type { Zxid } from '@quorate/protocol/txn/zxid'

/** It has no session ID, because a session's password can follow from that. */
export interface TracedClient {
  readonly remoteAddress: string
  readonly remotePort: number
}

export interface TracedRequest {
  readonly type: number
  readonly xid: number
  readonly receivedAtMs: number
  readonly submittedAtMs?: number | undefined
  /** The zxid of a write, if that may not be the last one applied. */
  readonly zxid?: Zxid | undefined
  /** The partition group that has executed a write. Default: the root group. */
  readonly group?: number | undefined
}

export interface RequestTracer {
  /** Whether {@link answered} needs a read that was not slow. */
  samplesRead(client: TracedClient, xid: number): boolean
  /** The reply `bytes[start, end)`, without its length, has been written. It may lack the end of a long body. */
  replied(bytes: Uint8Array, start: number, end: number): void
  /** @param slowMs the latency of a slow request, and otherwise 0 */
  answered(client: TracedClient, request: TracedRequest, lastZxid: Zxid, slowMs: number): void
  /** The client's replies have been passed to its socket. */
  flushed(client: TracedClient): void
}
