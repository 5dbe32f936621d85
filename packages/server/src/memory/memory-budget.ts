/** The memory budget of a server, and the shares of it that bound its queues and caches (ADR 0058). */
import type { ServerConfig } from '@quorate/config/server-config'
import type { LogSink } from '../logging/server-log.ts'
import { memoryLimitBytes } from './memory-limit.ts'
import { heapBytesMax } from './process-memory.ts'

const mebibyte = 1_048_576
/** What a full server still needs: its mapped code, the admin application, and garbage or a child process. */
const workingBytes = 128 * mebibyte

/** The shares are upper bounds, not reservations. `MemoryMonitor` watches their sum. */
export interface MemoryBudget {
  readonly totalBytes: number
  /** The usage from which new load is refused. The rest is headroom for the remedies. */
  readonly loadBytes: number
  /** Output that the clients have not read. */
  readonly outputBytes: number
  /** HTTP replies and streams that their readers have not read. */
  readonly httpBytes: number
  /** The admin server's cache of child lists. */
  readonly childListBytes: number
  /** What may be queued for one learner. */
  readonly learnerQueueBytes: number
  /** For each replica: see `MemoryPressure.backlogBytes`. */
  readonly backlogBytes: number
  /** For each replica: its committed proposals. */
  readonly commitLogBytes: number
  /** For each replica: the most that `quorate.storage.cacheMb` can be. */
  readonly storageBytes: number
  /** For each replica: see `MemoryPressure.watchReserveBytes`. */
  readonly watchReserveBytes: number
  /** How many replicas may search their files for an undo at once. */
  readonly searchThreadCount: number
}

/** Without `memoryBytesMax`, the result changes with the process's memory limit. */
export function memoryBudgetOf({
  memoryBytesMax,
  partitions,
  juteMaxBuffer,
}: Pick<ServerConfig, 'memoryBytesMax' | 'partitions' | 'juteMaxBuffer'>): MemoryBudget {
  const totalBytes = memoryBytesMax ?? memoryLimitBytes()
  const groups = partitions?.groups ?? 0
  const replicaCount = 1 + (groups === 'auto' ? partitions!.groupsMax : groups)
  const share = (divisor: number, mebibytesMax = Infinity): number =>
    Math.floor(Math.min(totalBytes / divisor, mebibytesMax * mebibyte))
  // A small budget gets less headroom, because it would otherwise have no space for a tree.
  const headroomBytes = Math.min(workingBytes, (totalBytes - workingBytes) / 2)
  const loadBytes = totalBytes - Math.max(totalBytes / 10, headroomBytes)
  // Full caches must leave the rest of the server enough memory to stay below the warning level.
  const storageBytes = Math.max(share(4), (8 / 9) * loadBytes - 256 * mebibyte)
  const backlogBytes = Math.min(share(24), (totalBytes - loadBytes) / 4) / replicaCount
  return {
    totalBytes,
    loadBytes,
    outputBytes: Math.max(share(4, 1_024), 4 * juteMaxBuffer),
    httpBytes: Math.min(share(4, 1_024), heapBytesMax / 2),
    childListBytes: Math.min(share(16, 128), heapBytesMax / 8),
    learnerQueueBytes: share(2),
    backlogBytes: Math.max(backlogBytes, 8 * mebibyte, 4 * juteMaxBuffer),
    commitLogBytes: share(Math.max(8 * replicaCount, 24), 32),
    storageBytes: Math.ceil(storageBytes / replicaCount / mebibyte) * mebibyte,
    watchReserveBytes: Math.min(totalBytes, heapBytesMax) / 32 / replicaCount,
    searchThreadCount: Math.ceil(totalBytes / (1_024 * mebibyte)),
  }
}

/** The memory for finding duplicate nodes and missing parents in a backup. Growing tables briefly take twice as much. */
export function structureBytesOf(budget: MemoryBudget, usedBytes: number): number {
  const spareBytes = budget.loadBytes - usedBytes
  return Math.min(Math.max(budget.totalBytes / 64, spareBytes / 2), 256 * mebibyte)
}

/** Lowers the cache of a stored tree to its share. */
export function withinBudget(config: ServerConfig, log: LogSink): ServerConfig {
  const { storage } = config
  const { totalBytes, storageBytes } = memoryBudgetOf(config)
  if (storage.mode !== 'rocksdb' || storage.cacheBytes <= storageBytes) return config
  const message = `quorate.storage.cacheMb is lowered from ${inMebibytes(storage.cacheBytes)} to ${inMebibytes(storageBytes)} to fit the memory budget of ${inMebibytes(totalBytes)}. Lower the setting, or add memory.`
  log.write({ level: 'warn', code: 'MEMORY_CACHE_LOWERED', message })
  return { ...config, storage: { ...storage, cacheBytes: storageBytes } }
}

export function inMebibytes(bytes: number): string {
  return `${Math.round(bytes / mebibyte)} MiB`
}
