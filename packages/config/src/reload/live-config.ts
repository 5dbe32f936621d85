/** The part of a configuration that a running server can change. It comes from the keys that are marked `isReloadable`. */
import { whitelistOf } from '../admin/whitelist.ts'
import { backupOf } from '../backup-config.ts'
import type { ServerConfig } from '../server-config.ts'
import type { Settings } from '../settings.ts'
import { type RetentionSettings, retentionOf } from '../storage-config.ts'

export type LiveConfig = RetentionSettings &
  Pick<
    ServerConfig,
    | 'backup'
    | 'drainTimeoutMs'
    | 'fourLetterWords'
    | 'fsyncWarningMs'
    | 'keeperControlWords'
    | 'logLevel'
    | 'maxClientCnxns'
    | 'maxCnxns'
    | 'slowRequestMs'
  >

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
export function assignLive(config: ServerConfig, live: LiveConfig): void {
  Object.assign(config, { backup: undefined }, live)
}
