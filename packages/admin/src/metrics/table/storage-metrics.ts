/** Metrics of the cache and the store that hold the tree with `quorate.storage=rocksdb`. */
import { figuresOf, type MetricGroup } from '../metric.ts'

const { level, total } = figuresOf('quorate_storage_')

export const storageMetrics: MetricGroup = {
  title: 'Storage',
  intro:
    'With `quorate.storage=memory`, only `quorate_storage_info` is present. `mntr` shows the others with the prefix `zk_` and without `_total`. The cache counters restart when the server loads a new tree.',
  metrics: [
    {
      name: 'quorate_storage_info',
      type: 'gauge',
      labels: ['mode'],
      help: 'Always 1. The mode is the value of quorate.storage.',
      read: ({ config }) => [[{ mode: config.storage?.mode ?? 'memory' }, 1]],
    },
    level(
      'budget_bytes',
      'The memory budget: quorate.storage.cacheMb for each group on the server.',
    ),
    level('cache_bytes', 'Memory used by cached znodes, including unwritten changes.'),
    total('cache_hits', 'Lookups answered from the cache.'),
    total(
      'cache_misses',
      'Reads of an uncached znode or child list, which blocked the event loop.',
    ),
    total('cache_prefetches', 'Keys read from the store in the background.'),
    total('cache_evictions', 'Znodes removed from the cache to stay within the budget.'),
    level(
      'store_memory_bytes',
      'Memory used by the write buffers, indexes and block cache of RocksDB.',
    ),
    level('store_disk_bytes', 'Size of the store on disk, without checkpoints.'),
    total('flushes', 'Batches of changes written to the store.'),
    total('flushed_bytes', 'Bytes of changes written to the store.'),
    total('checkpoints', 'Checkpoints of the store.'),
    total(
      'write_stalls',
      'Times that writes waited because too many changes were not yet in the store.',
    ),
    level(
      'compaction_stalled',
      '1 while RocksDB delays writes until its compaction catches up, otherwise 0.',
    ),
  ],
}
