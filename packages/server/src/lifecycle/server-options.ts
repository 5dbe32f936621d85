/** What the configuration means for the replica and for the client port. */
import { hash } from 'node:crypto'
import { replicaDefaults, type ReplicaOptions } from '@quorate/replica'
import type { ClientPortOptions } from '../network/client-port/client-port.ts'
import type { ServerConfig } from '../config/server-config.ts'
import { nativePlatform } from '../platform/native-platform.ts'

/** The options of a standalone server. An ensemble member adds its own. */
export function replicaOptionsOf(config: ServerConfig): ReplicaOptions {
  const { digestAlgorithm = 'sha1' } = config
  return {
    ...replicaDefaults,
    tickTimeMs: config.tickTimeMs,
    minSessionTimeoutMs: config.minSessionTimeoutMs,
    maxSessionTimeoutMs: config.maxSessionTimeoutMs,
    juteMaxBuffer: config.juteMaxBuffer,
    globalOutstandingLimit: config.globalOutstandingLimit,
    outstandingBytesMax: config.outstandingBytesMax,
    requestThrottleMaxRequests: config.requestThrottleMaxRequests,
    throttledOpWaitMs: config.throttledOpWaitMs,
    superDigest: config.superDigest,
    isDigestAuthEnabled: config.isDigestAuthEnabled,
    extendedTypesEnabled: config.extendedTypesEnabled,
    enforceQuota: config.enforceQuota,
    skipAcl: config.skipAcl,
    reconfigEnabled: config.reconfigEnabled,
    enforceAuthSchemes: config.enforceAuthSchemes,
    digestEnabled: config.digestEnabled,
    snapCount: config.snapCount,
    snapSizeLimitBytes: config.snapSizeLimitBytes,
    containerCheckIntervalMs: config.containerCheckIntervalMs,
    containerMaxPerMinute: config.containerMaxPerMinute,
    containerMaxNeverUsedIntervalMs: config.containerMaxNeverUsedIntervalMs,
    longWatchPathBytesMax: config.longWatchPathBytesMax,
    // Only the digest authentication scheme calls `sha1`.
    platform:
      digestAlgorithm === 'sha1'
        ? nativePlatform
        : { ...nativePlatform, sha1: (bytes) => hash(digestAlgorithm, bytes, 'buffer') },
    random: Math.random,
  }
}

export function clientPortOptionsOf(config: ServerConfig): ClientPortOptions {
  return {
    address: config.clientAddress,
    port: config.clientPort,
    backlog: config.listenBacklog,
    maxByAddress: config.maxClientCnxns,
    maxTotal: config.maxCnxns,
    throttle: config.connectionThrottle,
    keepsAlive: config.clientTcpKeepAlive,
    sessionlessTimeoutMs: config.sessionlessTimeoutMs,
    fourLetterWords: config.fourLetterWords,
    juteMaxBuffer: config.juteMaxBuffer,
  }
}
