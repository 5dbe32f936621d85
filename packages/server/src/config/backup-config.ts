/** The `quorate.backup.*` keys. */
import { resolve } from 'node:path'
import { ConfigError } from './config-problem.ts'
import { describeSetting } from './raw-setting.ts'
import type { Settings } from './settings.ts'

export interface BackupConfig {
  /** An absolute path. */
  readonly directory: string
  readonly intervalMs: number
  readonly retainCount: number
}

const intervalMsMin = 1_000

/**
 * Does not touch the directory, which may hang.
 * @throws ConfigError
 */
export function backupOf(settings: Settings): { readonly backup?: BackupConfig } {
  const [directory] = settings.raw('quorate.backup.dir')
  const [interval] = settings.raw('quorate.backup.interval')
  const path = directory === undefined ? '' : settings.bare(directory)
  if (path === '') {
    const other = directory ?? interval ?? settings.raw('quorate.backup.retainCount')[0]
    if (other === undefined) return {}
    throw new ConfigError(
      'CONFIG_KEY_MISSING',
      `${describeSetting(other)} needs a directory for the backups. Set quorate.backup.dir, for example to /var/backups/quorate.`,
    )
  }
  const intervalMs = settings.integer('quorate.backup.interval')
  if (intervalMs < intervalMsMin)
    throw new ConfigError(
      'CONFIG_VALUE_INVALID',
      `${describeSetting(interval!)} is not valid. Expected at least 1s, for example 6h. To take no backups, remove the quorate.backup keys.`,
    )
  const retainCount = settings.integer('quorate.backup.retainCount')
  settings.settle('quorate.backup.dir', resolve(path))
  return { backup: { directory: resolve(path), intervalMs, retainCount } }
}
