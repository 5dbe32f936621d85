/** What a front end reports to a server that exports traces. */
import type { SessionId, Zxid } from '@quorate/protocol'

export interface TracedClient {
  readonly sessionId: SessionId
  readonly remoteAddress: string
}

export interface TracedRequest {
  readonly type: number
  readonly xid: number
  readonly receivedAtMs: number
  readonly submittedAtMs?: number | undefined
  /** The zxid of a write, if that may not be the last one applied. */
  readonly zxid?: Zxid | undefined
}

export interface RequestTracer {
  /** Whether {@link answered} needs a read that was not slow. */
  samplesRead(client: TracedClient, xid: number): boolean
  /** @param slowMs the latency of a slow request, and otherwise 0 */
  answered(client: TracedClient, request: TracedRequest, lastZxid: Zxid, slowMs: number): void
  /** The client's replies have been passed to its socket. */
  flushed(client: TracedClient): void
}
