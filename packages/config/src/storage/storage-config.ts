/** The settings of the tree's storage, the transaction log and snapshots. */
import type { StorageMode } from '../keys/storage-keys.ts'
import type { Settings } from '../settings/settings.ts'
import { noticeIfInferred, warnInert } from '../settings/source-notices.ts'

export interface StorageConfig {
  readonly mode: StorageMode
  /** The memory budget of the `rocksdb` mode. */
  readonly cacheBytes: number
}

/** The part of `ServerConfig` that concerns storage. */
export interface StorageSettings {
  /** `quorate.storage` and `quorate.storage.cacheMb` */
  readonly storage: StorageConfig
  /** The `quorate.history` keys. */
  readonly history: { readonly bytesMax: number; readonly ageMsMax: number }
  readonly snapCount: number
  readonly snapSizeLimitBytes: number
  readonly preAllocBytes: number
  /** 0: no limit. */
  readonly txnLogSizeLimitBytes: number
  readonly forceSync: boolean
  readonly isLogDirect: boolean
  readonly fsyncWarningMs: number
  /** 0: no purge. */
  readonly purgeIntervalMs: number
  /** A purge runs early when it would free this much. 0: never. */
  readonly purgeSizeBytes: number
  /** Whether `autopurge.purgeInterval` is set above 0, and is not merely the default. */
  readonly isPurgeRequested: boolean
  readonly snapRetainCount: number
  readonly digestEnabled: boolean
  /** `snapshot.compression.method` */
  readonly snapshotCompression: 'none' | 'gz' | 'snappy'
  /** `serializeLastProcessedZxid.enabled` */
  readonly snapshotsHaveLastZxid: boolean
  /** `snapshot.trust.empty` */
  readonly trustsEmptySnapshot: boolean
}

export type RetentionSettings = Pick<
  StorageSettings,
  'history' | 'purgeIntervalMs' | 'purgeSizeBytes' | 'isPurgeRequested' | 'snapRetainCount'
>

/** @throws ConfigError */
export function retentionOf(settings: Settings): RetentionSettings {
  const retained = settings.integer('autopurge.snapRetainCount')
  if (retained < 3) {
    settings.settle('autopurge.snapRetainCount', 3)
    settings.warn(
      'CONFIG_VALUE_RAISED',
      `autopurge.snapRetainCount=${retained} is raised to the minimum of 3, so that recovery can fall back to an older snapshot.`,
    )
  }
  const purgeIntervalMs = settings.integer('autopurge.purgeInterval')
  return {
    history: historyOf(settings),
    purgeIntervalMs,
    isPurgeRequested: purgeIntervalMs > 0 && settings.has('autopurge.purgeInterval'),
    purgeSizeBytes: settings.integer('quorate.purgeSizeMb') * 2 ** 20,
    snapRetainCount: Math.max(3, retained),
  }
}

export function storageOf(
  settings: Settings,
): Omit<StorageSettings, keyof RetentionSettings | 'fsyncWarningMs'> {
  const compression = settings.text('snapshot.compression.method') as '' | 'gz' | 'snappy'
  const forceSync = !settings.givesUp('forceSync', 'no')
  if (!forceSync)
    noticeIfInferred(settings, 'forceSync', 'a power failure can lose acknowledged writes')
  return {
    storage: treeStorageOf(settings),
    snapCount: settings.integer('snapCount'),
    snapSizeLimitBytes: settings.integer('snapSizeLimitInKb') * 1_024,
    preAllocBytes: settings.integer('preAllocSize') * 1_024,
    txnLogSizeLimitBytes: Math.max(0, settings.integer('txnLogSizeLimitInKb')) * 1_024,
    forceSync,
    isLogDirect: settings.switch('quorate.directLog'),
    digestEnabled: settings.switch('digest.enabled'),
    snapshotCompression: compression === '' ? 'none' : compression,
    snapshotsHaveLastZxid: settings.switch('serializeLastProcessedZxid.enabled'),
    trustsEmptySnapshot: settings.switch('snapshot.trust.empty'),
  }
}

/** @throws ConfigError */
function historyOf(settings: Settings): StorageSettings['history'] {
  const ageMsMax = settings.integer('quorate.history.maxAge')
  const bytesMax = settings.integer('quorate.history.maxSizeMb') * 1_048_576
  if (bytesMax === 0)
    warnInert(settings, 'quorate.history.maxAge', 'quorate.history.maxSizeMb is 0')
  else if (ageMsMax < 1_000)
    throw settings.invalid(
      'quorate.history.maxAge',
      'at least 1s, for example 7d. To retain no changes, set quorate.history.maxSizeMb=0.',
    )
  return { bytesMax, ageMsMax }
}

function treeStorageOf(settings: Settings): StorageConfig {
  const mode = settings.text('quorate.storage') as StorageMode
  if (mode === 'memory') warnInert(settings, 'quorate.storage.cacheMb', 'quorate.storage is memory')
  return { mode, cacheBytes: settings.integer('quorate.storage.cacheMb') * 1_048_576 }
}
