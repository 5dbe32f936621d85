/** The lines of `mntr` that describe where the tree is kept. */
import type { ServerReplica } from '@quorate/replica'
import type { ServerConfig } from '../config/server-config.ts'

/** Empty unless the replica has an open store. */
function storeFiguresOf(replica: ServerReplica): Readonly<Record<string, number>> {
  const status = replica.storeStatus()
  const cache = status && replica.tree.storage?.counters
  if (status === undefined || cache === undefined) return {}
  return {
    cache_bytes: cache.cachedBytes,
    cache_hits: cache.hits,
    cache_misses: cache.misses + cache.scans,
    cache_prefetches: cache.prefetchedKeys,
    cache_evictions: cache.evictions,
    store_memory_bytes: status.memoryBytes,
    store_disk_bytes: status.diskBytes,
    flushes: status.flushCount,
    flushed_bytes: status.flushedBytes,
    checkpoints: status.checkpointCount,
    write_stalls: status.stallCount,
    compaction_stalled: Number(status.isWriteStalled),
  }
}

export function* storageLines(
  { storage }: ServerConfig,
  replica: ServerReplica,
): Iterable<readonly [string, string]> {
  yield ['quorate_storage', storage?.mode ?? 'memory']
  if (storage?.mode !== 'rocksdb') return
  yield ['quorate_storage_budget_bytes', String(storage.cacheBytes)]
  for (const [name, value] of Object.entries(storeFiguresOf(replica)))
    yield [`quorate_storage_${name}`, String(Math.round(value))]
}
