/** The part of a configuration that a running server can change. It comes from the keys that are marked `isReloadable`. */
import { whitelistOf } from '../admin/whitelist.ts'
import { backupOf } from '../storage/backup-config.ts'
import type { Settings } from '../settings/settings.ts'
import { type RetentionSettings, retentionOf } from '../storage/storage-config.ts'

/** `ServerConfig` describes the fields. */
export interface LiveConfig
  extends RetentionSettings, ReturnType<typeof whitelistOf>, ReturnType<typeof backupOf> {
  readonly drainTimeoutMs: number
  readonly fsyncWarningMs: number
  readonly logLevel: string
  readonly maxClientCnxns: number
  readonly maxCnxns: number
  readonly slowRequestMs: number
}

/** Does no I/O. @throws ConfigError */
export function liveConfigOf(settings: Settings): LiveConfig {
  return {
    ...backupOf(settings),
    ...retentionOf(settings),
    ...whitelistOf(settings),
    drainTimeoutMs: settings.integer('quorate.drainTimeout'),
    fsyncWarningMs: settings.integer('fsync.warningthresholdms'),
    logLevel: settings.text('quorate.logLevel'),
    maxClientCnxns: Math.max(0, settings.integer('maxClientCnxns')),
    maxCnxns: Math.max(0, settings.integer('maxCnxns')),
    slowRequestMs: settings.integer('quorate.slowRequestMs'),
  }
}

/** Changes `config` in place, so that all parts that share it see the new values. The caller must own it. */
export function assignLive(config: Partial<LiveConfig>, live: LiveConfig): void {
  Object.assign(config, { backup: undefined }, live)
}
