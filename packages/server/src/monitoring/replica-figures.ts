/** The measurements of one replica, as plain data that can cross threads. A partitioned server adds up those of its replicas. */
import type { ServerConfig } from '@quorate/config'
import type { HistogramView, ServerReplica } from '@quorate/replica'
import type { TermRecord } from '../ensemble/term-record.ts'
import type { ServerMeters, SummaryView } from './server-meters.ts'

type Figures = Readonly<Record<string, number>>

/** Figures for which a sum over replicas is meaningful. Their keys are the names in `mntr`. */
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
  readonly meters: ServerMeters
  /** Undefined on a standalone server. */
  readonly terms: TermRecord | undefined
  readonly config: Pick<ServerConfig, 'storage'>
}

/** The replica's counters of work that each group does for itself. The others concern sessions and client connections. */
const groupCounterNames: ReadonlySet<string> = new Set([
  'watch_bytes',
  'watches_refused',
  'changes_delivered',
  'request_throttle_wait_count',
  'throttled_ops',
  'outstanding_changes_queued',
  'outstanding_changes_removed',
])
const oldestChangeName = 'quorate_history_oldest_change_age_seconds'
const fileCheckName = 'quorate_file_check_timestamp_seconds'
const stalledName = 'quorate_storage_compaction_stalled'

export function figuresOf({ replica, meters, terms, config }: MeasuredReplica): ReplicaFigures {
  const counters = replica.inspection.counters()
  const { storage } = config
  const store = storeFiguresOf(replica)
  const { boundsMs, counts, count, sumMs } = meters.syncDurations
  return {
    counters: {
      // A standalone server neither leads nor follows.
      commit_count: 0,
      proposal_count: 0,
      learner_commit_received_count: 0,
      learner_proposal_received_count: 0,
      ...terms?.transactionCounts,
      // ZooKeeper counts commits on a leader only, whereas the replica counts each transaction that it applies.
      applied_txn_count: counters['commit_count'] ?? 0,
      snap_count: terms?.meters.snapCount ?? 0,
      diff_count: terms?.meters.diffCount ?? 0,
      digest_mismatches_count: meters.digestMismatchCount,
      ...Object.fromEntries(
        Object.entries(counters).filter(([name]) => groupCounterNames.has(name)),
      ),
      ...store?.counters,
    },
    gauges: {
      change_streams_waiting: counters['change_streams_waiting'] ?? 0,
      long_watch_path_bytes: counters['long_watch_path_bytes'] ?? 0,
      quorate_nodes_near_limit: counters['quorate_nodes_near_limit'] ?? 0,
      ...(storage?.mode === 'rocksdb' && { quorate_storage_budget_bytes: storage.cacheBytes }),
      ...store?.gauges,
      ...historyGaugesOf(replica),
      [fileCheckName]: Math.floor(meters.filesCheckedAtMs / 1_000),
    },
    slowSyncCount: meters.slowSyncCount,
    syncTime: meters.syncTime.view(),
    syncDurations: { boundsMs, counts: counts.slice(), count, sumMs },
    snapshotTime: meters.snapshotTime.view(),
  }
}

function historyGaugesOf({ changeJournal }: ServerReplica): Figures | undefined {
  if (changeJournal === undefined) return undefined
  const { diskBytes, memoryBytes, oldestMs = Infinity } = changeJournal.status()
  return {
    quorate_history_disk_bytes: diskBytes,
    quorate_history_memory_bytes: memoryBytes,
    [oldestChangeName]: Math.max(0, Math.floor((Date.now() - oldestMs) / 1_000)),
  }
}

/** Undefined unless the replica has an open store. */
function storeFiguresOf(
  replica: ServerReplica,
): Pick<ReplicaFigures, 'counters' | 'gauges'> | undefined {
  const status = replica.storeStatus()
  const cache = status && replica.tree.storage?.counters
  if (status === undefined || cache === undefined) return undefined
  return {
    counters: {
      quorate_storage_cache_hits: cache.hits,
      quorate_storage_cache_misses: cache.misses + cache.scans,
      quorate_storage_cache_prefetches: cache.prefetchedKeys,
      quorate_storage_cache_evictions: cache.evictions,
      quorate_storage_flushes: status.flushCount,
      quorate_storage_flushed_bytes: status.flushedBytes,
      quorate_storage_checkpoints: status.checkpointCount,
      quorate_storage_write_stalls: status.stallCount,
    },
    gauges: {
      quorate_storage_cache_bytes: cache.cachedBytes,
      quorate_storage_store_memory_bytes: status.memoryBytes,
      quorate_storage_store_disk_bytes: status.diskBytes,
      [stalledName]: Number(status.isWriteStalled),
    },
  }
}

export function addFigures(a: ReplicaFigures, b: ReplicaFigures): ReplicaFigures {
  const gauges = addByName(a.gauges, b.gauges)
  for (const name of [stalledName, oldestChangeName])
    if (name in gauges) gauges[name] = Math.max(a.gauges[name] ?? 0, b.gauges[name] ?? 0)
  if (fileCheckName in gauges)
    gauges[fileCheckName] = Math.min(
      a.gauges[fileCheckName] ?? Infinity,
      b.gauges[fileCheckName] ?? Infinity,
    )
  return {
    counters: addByName(a.counters, b.counters),
    gauges,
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

function addByName(a: Figures, b: Figures): Record<string, number> {
  const sums = { ...a }
  for (const [name, value] of Object.entries(b)) sums[name] = (sums[name] ?? 0) + value
  return sums
}

function addSummaries(a: SummaryView, b: SummaryView): SummaryView {
  if (a.count === 0 || b.count === 0) return a.count === 0 ? b : a
  const min = Math.min(a.min, b.min)
  const max = Math.max(a.max, b.max)
  return { count: a.count + b.count, sum: a.sum + b.sum, min, max }
}
