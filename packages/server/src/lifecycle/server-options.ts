/** Derives the options of the replica and the client port from the configuration. */
import { hash } from 'node:crypto'
import type { EnsembleConfig } from '@quorate/config/ensemble/ensemble-config'
import type { ServerConfig } from '@quorate/config/server-config'
import type { Disk } from '@quorate/log/disk/disk'
import type { DiskStorage } from '@quorate/replica/composition/disk-storage'
import { replicaDefaults, type ReplicaOptions } from '@quorate/replica/replica-options'
import { userSasl } from '@quorate/security/sasl/user-sasl'
import type { TreeOptions } from '@quorate/tree/tree'
import type { ClientPortOptions } from '../network/client-port/client-port.ts'
import { nativeDecompressor } from '../platform/native-gzip.ts'
import { memoryBudgetOf } from '../memory/memory-budget.ts'
import { prepareThread } from '../platform/prepare-thread.ts'

/** Without `member`, these are the options of a standalone server. */
export function replicaOptionsOf(config: ServerConfig, member?: EnsembleConfig): ReplicaOptions {
  prepareThread()
  const { digestAlgorithm } = config
  return {
    ...replicaDefaults,
    ...(member && {
      serverId: member.serverId,
      localSessionsEnabled: member.localSessionsEnabled,
      localSessionsUpgradingEnabled: member.localSessionsUpgradingEnabled,
    }),
    tickTimeMs: config.tickTimeMs,
    minSessionTimeoutMs: config.minSessionTimeoutMs,
    maxSessionTimeoutMs: config.maxSessionTimeoutMs,
    juteMaxBuffer: config.juteMaxBuffer,
    multiReadOperationsMax: config.multiReadOperationsMax,
    multiReadBytesMax: config.multiReadBytesMax,
    globalOutstandingLimit: config.globalOutstandingLimit,
    outstandingBytesMax: config.outstandingBytesMax,
    queuedBytesTotalMax: memoryBudgetOf(config).outputBytes,
    requestThrottleMaxRequests: config.requestThrottleMaxRequests,
    throttledOpWaitMs: config.throttledOpWaitMs,
    superDigest: config.superDigest,
    isDigestAuthEnabled: config.isDigestAuthEnabled,
    extendedTypesEnabled: config.extendedTypesEnabled,
    enforceQuota: config.enforceQuota,
    keeperApi: config.keeperApi,
    zone: config.zone,
    skipAcl: config.skipAcl,
    allowsAnonymousHistory: config.allowsAnonymousHistory,
    userSasl,
    anySaslUserId: config.clientSasl.anyUserId,
    reconfigEnabled: config.reconfigEnabled,
    enforceAuthSchemes: config.enforceAuthSchemes,
    aclSchemes: config.aclSchemes,
    x509SuperUser: config.x509SuperUser,
    ensembleNames: config.ensembleNames,
    digestEnabled: config.digestEnabled,
    snapCount: config.snapCount,
    snapSizeLimitBytes: config.snapSizeLimitBytes,
    containerCheckIntervalMs: config.containerCheckIntervalMs,
    containerMaxPerMinute: config.containerMaxPerMinute,
    containerMaxNeverUsedIntervalMs: config.containerMaxNeverUsedIntervalMs,
    longWatchPathBytesMax: config.longWatchPathBytesMax,
    holdsConnections: config.ensemble?.holdsConnections,
    leaderServes: config.ensemble?.leaderServes,
    digestHash: (bytes) => hash(digestAlgorithm, bytes, 'buffer'),
    random: Math.random,
  }
}

/** Sessions and cleanups are checked every half tick. */
export function tickerIntervalMs({ tickTimeMs }: ServerConfig): number {
  return Math.max(1, Math.floor(tickTimeMs / 2))
}

/** Receives the tree's warnings. */
export type TreeNotices = Required<Pick<TreeOptions, 'digestMismatched' | 'softQuotaExceeded'>>

/** Where and how a replica with this configuration keeps its log and its snapshots. */
export function storageOf(config: ServerConfig, disk: Disk, notices: TreeNotices): DiskStorage {
  return {
    disk,
    dataDirectory: config.dataDir,
    logDirectory: config.dataLogDir,
    treeOptions: {
      extendedTypesEnabled: config.extendedTypesEnabled,
      ...notices,
    },
    logOptions: {
      preallocateBytes: config.preAllocBytes,
      fileSizeMax: config.txnLogSizeLimitBytes,
      isSyncForced: config.forceSync,
    },
    snapshotOptions: {
      writesDigest: config.digestEnabled,
      writesLastZxid: config.snapshotsHaveLastZxid,
    },
    journal: config.history,
    decompressor: nativeDecompressor,
    trustsEmptySnapshot: config.trustsEmptySnapshot,
  }
}

export function clientPortOptionsOf(config: ServerConfig): ClientPortOptions {
  return {
    address: config.clientAddress,
    port: config.clientPort,
    securePort: config.clientTls?.securePort,
    backlog: config.listenBacklog,
    maxByAddress: config.maxClientCnxns,
    maxTotal: config.maxCnxns,
    throttle: config.connectionThrottle,
    keepsAlive: config.clientTcpKeepAlive,
    sessionlessTimeoutMs: config.sessionlessTimeoutMs,
    fourLetterWords: config.fourLetterWords,
    keeperApi: config.keeperApi,
    juteMaxBuffer: config.juteMaxBuffer,
  }
}
