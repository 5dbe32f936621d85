/** The metrics of the cache and the store that hold a stored tree. */
import type { CacheCounters } from '@quorate/tree/stored/cache/tree-storage'
import {
  counter,
  gauge,
  type Metric,
  type MetricSet,
  metricSet,
} from '../../monitoring/metric-set.ts'
import type { StoreStatus } from './store-options.ts'

interface MeasuredStore {
  readonly status: StoreStatus
  readonly cache: CacheCounters
}

export const storeDiskBytes: Metric<MeasuredStore> = gauge(
  'quorate_storage_store_disk_bytes',
  'Size of the store on disk, without checkpoints.',
  ({ status }) => status.diskBytes,
)

export const storeWriteStalls: Metric<MeasuredStore> = counter(
  'quorate_storage_write_stalls_total',
  'Times that writes waited because too many changes were not yet in the store.',
  ({ status }) => status.stallCount,
)

export const storeMetrics: MetricSet<MeasuredStore> = metricSet([
  gauge(
    'quorate_storage_cache_bytes',
    'Memory used by cached znodes, including unwritten changes.',
    ({ cache }) => cache.cachedBytes,
  ),
  counter(
    'quorate_storage_cache_hits_total',
    'Lookups answered from the cache.',
    ({ cache }) => cache.hits,
  ),
  counter(
    'quorate_storage_cache_misses_total',
    'Reads of an uncached znode or child list, which blocked the event loop.',
    ({ cache }) => cache.misses + cache.scans,
  ),
  counter(
    'quorate_storage_cache_prefetches_total',
    'Keys read from the store in the background.',
    ({ cache }) => cache.prefetchedKeys,
  ),
  counter(
    'quorate_storage_cache_evictions_total',
    'Znodes removed from the cache to stay within the budget.',
    ({ cache }) => cache.evictions,
  ),
  gauge(
    'quorate_storage_store_memory_bytes',
    'Memory used by the write buffers, indexes and block cache of RocksDB.',
    ({ status }) => status.memoryBytes,
  ),
  storeDiskBytes,
  counter(
    'quorate_storage_flushes_total',
    'Batches of changes written to the store.',
    ({ status }) => status.flushCount,
  ),
  counter(
    'quorate_storage_flushed_bytes_total',
    'Bytes of changes written to the store.',
    ({ status }) => status.flushedBytes,
  ),
  counter(
    'quorate_storage_checkpoints_total',
    'Checkpoints of the store.',
    ({ status }) => status.checkpointCount,
  ),
  storeWriteStalls,
  gauge(
    'quorate_storage_compaction_stalled',
    '1 while RocksDB delays writes until its compaction catches up, otherwise 0.',
    ({ status }) => Number(status.isWriteStalled),
    { overGroups: 'max' },
  ),
])
