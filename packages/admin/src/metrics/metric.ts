/** One row of the metric table. */
import type { HistogramView } from '@quorate/replica'
import type { Reading } from './reading.ts'

export type Labels = Readonly<Record<string, string | number>>

/** The count and sum of a summary. */
export interface Totals {
  readonly count: number
  readonly sum: number
}

/** Undefined: not measured, and therefore absent from the scrape. */
export type Measured<Value> = Value | undefined

/** One value, or one for each set of labels. */
type Read<Value> = (
  reading: Reading,
) => Measured<Value | (readonly [labels: Labels, value: Measured<Value>])[]>

interface Description {
  readonly name: string
  /** For the scrape and the reference page. */
  readonly help: string
  /** The names of the labels that `read` returns. */
  readonly labels?: readonly string[]
}

/** Histograms are exported in seconds. */
export type Metric = Description &
  (
    | { readonly type: 'counter' | 'gauge'; readonly read: Read<number> }
    | { readonly type: 'summary'; readonly read: Read<Totals> }
    | { readonly type: 'histogram'; readonly read: Read<HistogramView> }
  )

export interface MetricGroup {
  readonly title: string
  readonly intro: string
  readonly metrics: readonly Metric[]
}

export function gauge(name: string, help: string, read: Read<number>): Metric {
  return { name, type: 'gauge', help, read }
}

export function counter(name: string, help: string, read: Read<number>): Metric {
  return { name, type: 'counter', help, read }
}

/** Makes the gauges and counters of the `mntr` figures whose names start with `prefix`. */
export function figuresOf(prefix: string): Record<'level' | 'total', FigureMetric> {
  return {
    level: (name, help) => gauge(prefix + name, help, (it) => it.figure(prefix + name)),
    total: (name, help) =>
      counter(`${prefix}${name}_total`, help, (it) => it.figure(prefix + name)),
  }
}

type FigureMetric = (name: string, help: string) => Metric

export function secondsOf(milliseconds: Measured<number>): Measured<number> {
  return milliseconds === undefined ? undefined : milliseconds / 1_000
}
