/** Durations counted in fixed buckets. */
export interface HistogramView {
  /** The inclusive upper bound of each bucket, in ascending order. */
  readonly boundsMs: readonly number[]
  /** One count per bucket, not cumulative, and a last one for longer durations. */
  readonly counts: Readonly<Float64Array>
  readonly count: number
  readonly sumMs: number
}

/** Recording allocates nothing. */
export class Histogram implements HistogramView {
  readonly boundsMs: readonly number[]
  readonly counts: Float64Array
  /** A typed array, because V8 would allocate a heap number for a plain field once the sum outgrows a small integer. */
  readonly #sumMs = new Float64Array(1)

  constructor(boundsMs: readonly number[]) {
    this.boundsMs = boundsMs
    this.counts = new Float64Array(boundsMs.length + 1)
  }

  get count(): number {
    return this.counts.reduce((total, count) => total + count, 0)
  }

  get sumMs(): number {
    return this.#sumMs[0]!
  }

  record(durationMs: number, count = 1): void {
    const { boundsMs } = this
    let bucket = 0
    while (bucket < boundsMs.length && durationMs > boundsMs[bucket]!) bucket++
    this.counts[bucket]! += count
    this.#sumMs[0]! += count * durationMs
  }
}
