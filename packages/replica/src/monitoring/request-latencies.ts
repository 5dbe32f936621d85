/** The latency of answered requests by kind, since the start of the replica. `srst` does not reset it. */
import { OpCode } from '@quorate/protocol/client/op-code'
import { isWrite } from '../front/operations.ts'
import { Histogram, type HistogramView } from './histogram.ts'
import { type MetricSet, metricSet, summary, type Totals } from './metric-set.ts'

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

const kinds: readonly RequestKind[] = ['read', 'write', 'sync', 'ping']

export const latencyMetrics: MetricSet<RequestLatenciesView> = metricSet([
  {
    type: 'histogram',
    name: 'quorate_request_duration_seconds',
    help: 'Time from reading a request to queuing its reply, by kind: read, write, sync, ping. The resolution is 1 ms. Delays caused by rate limits are left out.',
    labels: ['kind'],
    read: (latencies) => kinds.map((kind) => [{ kind }, latencies[kind]]),
  },
  summary(
    'readlatency',
    'Latency of reads, syncs and pings, in ms.',
    ({ read, sync, ping }) => totalsOf([read, sync, ping]),
    { mntr: false },
  ),
  summary(
    'updatelatency',
    'Latency of writes, in ms. The creation of a session is not included.',
    ({ write }) => totalsOf([write]),
    { mntr: false },
  ),
])

function totalsOf(histograms: readonly HistogramView[]): Totals {
  return {
    count: histograms.reduce((total, { count }) => total + count, 0),
    sum: histograms.reduce((total, { sumMs }) => total + sumMs, 0),
  }
}
