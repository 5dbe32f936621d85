/** The measurements of one replica, as plain data that can cross threads. A partitioned server adds up those of its replicas. */
import type { ServerConfig } from '@quorate/config/server-config'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { ServerReplica } from '@quorate/replica/composition/server-replica'
import type { HistogramView } from '@quorate/replica/monitoring/histogram'
import { journalMetrics } from '@quorate/replica/change-journal/journal-metrics'
import { termMetrics } from '@quorate/replica/composition/term-metrics'
import {
  countMetrics,
  gauge,
  type MetricDeclaration,
  metricSet,
  MetricSet,
  mntrNameOf,
  summary,
} from '@quorate/replica/monitoring/metric-set'
import { storeMetrics } from '@quorate/replica/persistence/stored/store-metrics'
import { type TermRecord, transactionMetrics } from '../ensemble/term-record.ts'
import { serverCounts, type ServerMeters, type SummaryView } from './server-meters.ts'

type Figures = Readonly<Record<string, number>>

/** Figures that can be combined over replicas. Their keys are the names in `mntr`. */
export interface ReplicaFigures {
  readonly counters: Figures
  readonly gauges: Figures
  readonly slowSyncCount: number
  readonly syncTime: SummaryView
  readonly syncDurations: HistogramView
  readonly snapshotTime: SummaryView
}

export interface MeasuredReplica {
  readonly replica: ServerReplica
  /** False for the replica of a data group. */
  readonly isRoot: boolean
  readonly meters: ServerMeters
  /** Undefined on a standalone server. */
  readonly terms: TermRecord | undefined
  readonly config: Pick<ServerConfig, 'storage'>
}

const ofEachReplica: MetricSet<MeasuredReplica> = metricSet([
  transactionMetrics,
  termMetrics.from(({ replica }) => replica.inspection.measured),
  countMetrics(serverCounts).from(({ meters }) => meters.counters),
  gauge(
    'quorate_file_check_timestamp_seconds',
    'When the background check last completed a pass over the data files without finding damage, in seconds since 1970. An idle member skips files that it has read within the last hour. It is 0 before the first pass. With partitions, the earliest of all groups.',
    ({ meters }) => Math.floor(meters.filesCheckedAtMs / 1_000),
    { overGroups: 'min' },
  ),
  gauge(
    'quorate_storage_budget_bytes',
    'The memory budget: quorate.storage.cacheMb for each group on the server.',
    ({ config: { storage } }) => (storage.mode === 'rocksdb' ? storage.cacheBytes : undefined),
  ),
  storeMetrics.from(({ replica }) => {
    const status = replica.storeStatus()
    const cache = status && replica.tree.storage?.counters
    return status && cache && { status, cache }
  }),
  journalMetrics.from(
    ({ replica: { changeJournal } }) =>
      changeJournal && { ...changeJournal.status(), wallMs: Date.now() },
  ),
])

// A wrong declaration fails every test at once, instead of a running server's first `mntr`.
for (const { name, type, labels, overGroups } of ofEachReplica.declarations) {
  const isExtreme = overGroups === 'max' || overGroups === 'min'
  assertInvariant(
    labels === undefined && (type === 'gauge' || (type === 'counter' && !isExtreme)),
    'a metric of each replica is a gauge, or a counter without max or min, and has no labels',
    name,
  )
}

const declarationByKey = new Map(ofEachReplica.declarations.map((it) => [keyOf(it), it]))

/** The metrics of the replicas, read from the figures of one or from their sum. */
export const figureMetrics: MetricSet<ReplicaFigures> = metricSet([
  new MetricSet(ofEachReplica.declarations, (figures: ReplicaFigures, into) => {
    for (const declaration of ofEachReplica.declarations) {
      const value = figureOf(figures, declaration)
      if (value !== undefined) into.set(declaration, value)
    }
  }),
  summary(
    'fsynctime',
    'Duration of each fsync of the transaction log, in ms.',
    (figures) => figures.syncTime,
  ),
  summary('snapshottime', 'Time to write a snapshot, in ms.', (figures) => figures.snapshotTime),
  {
    type: 'histogram',
    name: 'quorate_fsync_duration_seconds',
    help: 'Duration of each fsync of the transaction log.',
    read: (figures) => figures.syncDurations,
  },
])

export function figureOf(
  figures: ReplicaFigures,
  declaration: MetricDeclaration,
): number | undefined {
  return (declaration.type === 'counter' ? figures.counters : figures.gauges)[keyOf(declaration)]
}

function keyOf(declaration: MetricDeclaration): string {
  return mntrNameOf(declaration) ?? declaration.name
}

export function figuresOf(measured: MeasuredReplica): ReplicaFigures {
  const { meters, isRoot } = measured
  const counters: Record<string, number> = {}
  const gauges: Record<string, number> = {}
  for (const [declaration, value] of ofEachReplica.measure(measured)) {
    if (typeof value !== 'number' || (declaration.overGroups === 'root' && !isRoot)) continue
    const figures = declaration.type === 'counter' ? counters : gauges
    figures[keyOf(declaration)] = value
  }
  const { boundsMs, counts, count, sumMs } = meters.syncDurations
  return {
    counters,
    gauges,
    slowSyncCount: meters.slowSyncCount,
    syncTime: meters.syncTime.view(),
    syncDurations: { boundsMs, counts: counts.slice(), count, sumMs },
    snapshotTime: meters.snapshotTime.view(),
  }
}

export function addFigures(a: ReplicaFigures, b: ReplicaFigures): ReplicaFigures {
  return {
    counters: combine(a.counters, b.counters),
    gauges: combine(a.gauges, b.gauges),
    slowSyncCount: a.slowSyncCount + b.slowSyncCount,
    syncTime: addSummaries(a.syncTime, b.syncTime),
    syncDurations: {
      boundsMs: a.syncDurations.boundsMs,
      counts: a.syncDurations.counts.map((count, at) => count + b.syncDurations.counts[at]!),
      count: a.syncDurations.count + b.syncDurations.count,
      sumMs: a.syncDurations.sumMs + b.syncDurations.sumMs,
    },
    snapshotTime: addSummaries(a.snapshotTime, b.snapshotTime),
  }
}

function combine(a: Figures, b: Figures): Figures {
  const combined = { ...a }
  for (const [key, value] of Object.entries(b)) {
    const other = a[key]
    const rule = declarationByKey.get(key)?.overGroups
    if (other === undefined) combined[key] = value
    else combined[key] = rule === 'max' || rule === 'min' ? Math[rule](other, value) : other + value
  }
  return combined
}

function addSummaries(a: SummaryView, b: SummaryView): SummaryView {
  if (a.count === 0 || b.count === 0) return a.count === 0 ? b : a
  const min = Math.min(a.min, b.min)
  const max = Math.max(a.max, b.max)
  return { count: a.count + b.count, sum: a.sum + b.sum, min, max }
}
