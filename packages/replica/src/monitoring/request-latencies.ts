/** The latency of answered requests by kind, since the start of the replica. `srst` does not reset it. */
import { OpCode } from '@quorate/protocol'
import { isWrite } from '../front/operations.ts'
import { Histogram, type HistogramView } from './histogram.ts'

export type RequestKind = 'read' | 'write' | 'sync' | 'ping'
export type RequestLatenciesView = Readonly<Record<RequestKind, HistogramView>>

/** The replica's clock counts whole milliseconds, so smaller buckets would show nothing more. */
const boundsMs = [1, 2, 3, 5, 7, 10, 15, 25, 50, 100, 250, 500, 1_000, 2_500, 10_000, 60_000]

export class RequestLatencies implements RequestLatenciesView {
  readonly read: Histogram = new Histogram(boundsMs)
  readonly write: Histogram = new Histogram(boundsMs)
  readonly sync: Histogram = new Histogram(boundsMs)
  readonly ping: Histogram = new Histogram(boundsMs)

  record(type: number, latencyMs: number): void {
    switch (type) {
      case OpCode.ping:
        return this.ping.record(latencyMs)
      case OpCode.sync:
        return this.sync.record(latencyMs)
      // The steps of the handshake are not timed.
      case OpCode.createSession:
      case OpCode.auth:
      case OpCode.sasl:
        return
      default:
        return (isWrite(type) ? this.write : this.read).record(latencyMs)
    }
  }
}
