/**
 * Declares metrics beside the code that measures them. One declaration gives a metric its place in `/metrics`, `mntr` and the reference.
 *
 * 1. Nothing here runs on the request path. A stored count is a plain field, and every other value is read when it is asked for.
 */
import type { HistogramView } from './histogram.ts'

export type Labels = Readonly<Record<string, string | number>>

/** Undefined: not measured, and therefore absent from the output. */
export type Measured<Value> = Value | undefined

/** One value, or one for each set of labels. */
export type Samples<Value> = Measured<Value | (readonly [labels: Labels, value: Measured<Value>])[]>

/** The count and sum of a summary. `mntr` also prints its extremes. */
export interface Totals {
  readonly count: number
  readonly sum: number
  readonly min?: number
  readonly max?: number
}

export interface MetricOptions {
  /** The names of the labels that the samples have. In `mntr`, a label's value is appended to the name. */
  readonly labels?: readonly string[]
  /** The name in `mntr` without `zk_`, or false to leave the metric out. Default: its name, without the `_total` of a `quorate_` counter. */
  readonly mntr?: string | false
  /** Whether `mntr` prints decimals. Default: it rounds the value down. */
  readonly isFraction?: boolean
  /**
   * For a metric of each replica, which must be a counter or gauge without labels: how a partitioned server combines its groups. `root`
   * reports only the root group, and `max` and `min` are for gauges. Default `sum`.
   */
  readonly overGroups?: 'sum' | 'max' | 'min' | 'root'
  /** What `/metrics` reports before the server has started. Default: nothing. */
  readonly whileLoading?: number
}

export interface MetricDeclaration extends MetricOptions {
  /** The name in `/metrics`. Its prefix decides the section of the reference. */
  readonly name: string
  /** For the scrape and the reference. */
  readonly help: string
  readonly type: 'counter' | 'gauge' | 'summary' | 'histogram'
}

/** A declaration, and how to read its value from a source. Histograms are exported in seconds. */
export type Metric<Source> = Omit<MetricDeclaration, 'type'> &
  (
    | { readonly type: 'counter' | 'gauge'; readonly read: (source: Source) => Samples<number> }
    | { readonly type: 'summary'; readonly read: (source: Source) => Samples<Totals> }
    | { readonly type: 'histogram'; readonly read: (source: Source) => Samples<HistogramView> }
  )

export type MetricValue = Samples<number> | Samples<Totals> | Samples<HistogramView>

/** The metrics that have a value, in the order of their declarations. */
export type Measurements = Map<MetricDeclaration, MetricValue>

export class MetricSet<in Source> {
  readonly declarations: readonly MetricDeclaration[]
  readonly #measure: (source: Source, into: Measurements) => void

  /** @param measure adds the values of `declarations` */
  constructor(
    declarations: readonly MetricDeclaration[],
    measure: (source: Source, into: Measurements) => void,
  ) {
    this.declarations = declarations
    this.#measure = measure
  }

  measure(source: Source, into: Measurements = new Map()): Measurements {
    this.#measure(source, into)
    return into
  }

  /** The same metrics for something that contains their source. They are absent while `pick` returns undefined. */
  from<Outer>(pick: (outer: Outer) => Source | undefined): MetricSet<Outer> {
    return new MetricSet(this.declarations, (outer, into) => {
      const source = pick(outer)
      if (source !== undefined) this.#measure(source, into)
    })
  }
}

export function metricSet<Source>(
  members: readonly (Metric<NoInfer<Source>> | MetricSet<NoInfer<Source>>)[],
): MetricSet<Source> {
  const declarations = members.flatMap((it) => (it instanceof MetricSet ? it.declarations : [it]))
  return new MetricSet(declarations, (source, into) => {
    for (const member of members) {
      if (member instanceof MetricSet) {
        member.measure(source, into)
        continue
      }
      const value = member.read(source)
      if (value !== undefined) into.set(member, value)
    }
  })
}

export function gauge<Source>(
  name: string,
  help: string,
  read: (source: Source) => Samples<number>,
  options?: MetricOptions,
): Metric<Source> {
  return { name, type: 'gauge', help, read, ...options }
}

export function counter<Source>(
  name: string,
  help: string,
  read: (source: Source) => Samples<number>,
  options?: MetricOptions,
): Metric<Source> {
  return { name, type: 'counter', help, read, ...options }
}

export function summary<Source>(
  name: string,
  help: string,
  read: (source: Source) => Samples<Totals>,
  options?: MetricOptions,
): Metric<Source> {
  return { name, type: 'summary', help, read, ...options }
}

/** Declares numbers that the code changes in place. Each key becomes a field of {@link Counts}. */
export type CountTable = Readonly<
  Record<string, MetricDeclaration & { readonly type: 'counter' | 'gauge' }>
>

export type Counts<Table extends CountTable> = { -readonly [Key in keyof Table]: number }

export function zeroCounts<Table extends CountTable>(table: Table): Counts<Table> {
  return Object.fromEntries(Object.keys(table).map((key) => [key, 0])) as Counts<Table>
}

export function countMetrics<Table extends CountTable>(
  table: Table,
): MetricSet<Readonly<Counts<Table>>> {
  const rows = Object.entries(table)
  return new MetricSet(Object.values(table), (counts, into) => {
    for (const [key, declaration] of rows) into.set(declaration, counts[key])
  })
}

/** Undefined if `mntr` leaves the metric out. */
export function mntrNameOf({ name, type, mntr }: MetricDeclaration): string | undefined {
  if (mntr === false || type === 'histogram') return undefined
  return mntr ?? (name.startsWith('quorate_') ? name.replace(/_total$/, '') : name)
}

/** The samples of a metric, by their names in `mntr`. There are none if `mntr` leaves the metric out. */
export function* mntrSamples(
  declaration: MetricDeclaration,
  value: MetricValue,
): Iterable<readonly [name: string, sample: number | Totals]> {
  const name = mntrNameOf(declaration)
  if (name === undefined) return
  // A histogram has no name there.
  const samples = value as Samples<number | Totals>
  for (const [labels, sample] of Array.isArray(samples) ? samples : [[{}, samples] as const])
    if (sample !== undefined) yield [[name, ...Object.values(labels)].join('_'), sample]
}

/** The counters and gauges, by their names in `mntr`. */
export function* mntrNumbers(measurements: Measurements): Iterable<readonly [string, number]> {
  for (const [declaration, value] of measurements)
    for (const [name, sample] of mntrSamples(declaration, value))
      if (typeof sample === 'number') yield [name, sample]
}

export function secondsOf(milliseconds: Measured<number>): Measured<number> {
  return milliseconds === undefined ? undefined : milliseconds / 1_000
}
