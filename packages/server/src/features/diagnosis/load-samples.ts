/** The recent history behind the console's charts. It is recorded from the start, so that a chart is full when it is opened. */
import type { RequestLatenciesView } from '@quorate/replica/monitoring/request-latencies'
import { alignedDelayMs } from '../../event-loop/timers.ts'
import type { ServerInspection } from '../../monitoring/server-inspection.ts'
import type { ServerMetrics } from '../../monitoring/server-metrics.ts'

/** The load of one server in one interval. `GET /v1/series` describes the fields. */
export interface LoadSample {
  readonly time: number
  readonly readsPerSecond: number
  readonly writesPerSecond: number
  readonly latencyP50Ms: number | null
  readonly latencyP99Ms: number | null
  readonly connections: number
  readonly sessions: number | null
  readonly nodes: number | null
  readonly watches: number | null
}

export const loadIntervalMs = 1_000
const samplesMax = 300

/** The request counts of a server at one moment. */
interface Counts {
  readonly atMs: number
  readonly reads: number
  readonly writes: number
  /** Reads and writes together. */
  readonly buckets: readonly number[]
}

export class LoadSamples {
  readonly #inspection: ServerInspection
  readonly #metrics: ServerMetrics
  readonly #samples: LoadSample[] = []
  #timer: NodeJS.Timeout | undefined

  constructor(inspection: ServerInspection, metrics: ServerMetrics) {
    this.#inspection = inspection
    this.#metrics = metrics
  }

  start(before?: Counts): void {
    const counts = countsOf(this.#metrics.requestLatencies, performance.now())
    this.#timer = setTimeout(() => this.start(counts), alignedDelayMs(loadIntervalMs)).unref()
    if (before !== undefined) this.#record(before, counts, Date.now())
  }

  stop(): void {
    clearTimeout(this.#timer)
  }

  /** The samples that are newer than `time`, in milliseconds since 1970. */
  since(time = -1): LoadSample[] {
    return this.#samples.filter((sample) => sample.time > time)
  }

  #record(before: Counts, now: Counts, time: number): void {
    const inspection = this.#inspection
    const metrics = this.#metrics
    const view = inspection.isServing ? inspection.view() : undefined
    const perSecond = (count: number): number =>
      Math.round((count * 10_000) / Math.max(1, now.atMs - before.atMs)) / 10
    const buckets = now.buckets.map((count, bucket) => count - before.buckets[bucket]!)
    const { boundsMs } = metrics.requestLatencies.read
    // The samples stay in order when the wall clock is set back.
    while ((this.#samples.at(-1)?.time ?? -1) >= time) this.#samples.pop()
    this.#samples.push({
      time,
      readsPerSecond: perSecond(now.reads - before.reads),
      writesPerSecond: perSecond(now.writes - before.writes),
      latencyP50Ms: quantileBound(0.5, buckets, boundsMs),
      latencyP99Ms: quantileBound(0.99, buckets, boundsMs),
      connections: inspection.connectionCount,
      sessions: view === undefined ? null : metrics.serving().globalSessionCount,
      nodes: view?.nodeCount ?? null,
      watches: view?.watchCount ?? null,
    })
    if (this.#samples.length > samplesMax) this.#samples.shift()
  }
}

function countsOf({ read, write }: RequestLatenciesView, atMs: number): Counts {
  const buckets = Array.from(read.counts, (count, bucket) => count + write.counts[bucket]!)
  return { atMs, reads: read.count, writes: write.count, buckets }
}

/** The upper bound of the bucket that holds the quantile, or the highest bound if it is beyond all. Null without any request. */
function quantileBound(
  quantile: number,
  buckets: readonly number[],
  boundsMs: readonly number[],
): number | null {
  let remaining = quantile * buckets.reduce((total, count) => total + count, 0)
  if (remaining === 0) return null
  return boundsMs.find((_bound, bucket) => (remaining -= buckets[bucket]!) <= 0) ?? boundsMs.at(-1)!
}
