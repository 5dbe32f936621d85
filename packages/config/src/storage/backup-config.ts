/** The `quorate.backup.*` keys. */
import { resolve } from 'node:path'
import type { BackupSettings } from '@quorate/backup/schedule/backup-status'
import { ConfigError, describeSource } from '../problems/config-problem.ts'
import { describeSetting, type RawSetting } from '../settings/raw-setting.ts'
import type { Settings } from '../settings/settings.ts'
import { bucketUrlRule, isBucketUrl, parseBucketUrl } from './bucket-url.ts'

export type BackupConfig = BackupSettings

const intervalMsMin = 1_000
const dayMs = 86_400_000
/** `host:/path`, `remote:bucket` and `//host/share`, and what only a shell expands. */
const notLocalPattern = /^(?:[^/\\]{2,}:|\/\/|\\|~)|\$[{(a-z_]/i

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
    throw settings.invalid(
      'quorate.backup.interval',
      'at least 1s, for example 6h. To take no backups, remove the quorate.backup keys.',
    )
  const retainCount = settings.integer('quorate.backup.retainCount')
  if (interval !== undefined) checkInterval(settings, interval, intervalMs)
  const place = placeOf(settings, directory!, path)
  settings.settle('quorate.backup.dir', place.directory)
  return { backup: { ...place, intervalMs, retainCount } }
}

function placeOf(
  settings: Settings,
  setting: RawSetting,
  path: string,
): Pick<BackupConfig, 'directory' | 'problem'> {
  const url = parseBucketUrl(path)
  if (url !== undefined) return { directory: url }
  const remedy = isBucketUrl(path)
    ? bucketUrlRule
    : 'Use s3://BUCKET/PREFIX, or mount the storage and set the absolute path of a directory on it.'
  // The rest of a URL may have a password.
  const scheme = /^[a-z][a-z\d+.:-]+:\/\//i.exec(path)?.[0]
  if (scheme !== undefined) {
    const problem = `quorate.backup.dir is a URL (${scheme}) that Quorate cannot use, so no backups are taken. ${remedy}`
    settings.warn('CONFIG_BACKUP_DOUBTFUL', `${describeSource(setting.source)}: ${problem}`)
    return { directory: scheme, problem }
  }
  const directory = resolve(path)
  if (notLocalPattern.test(path))
    settings.warn(
      'CONFIG_BACKUP_DOUBTFUL',
      `${describeSetting(setting)} is read as the local directory ${directory}. ${remedy}`,
    )
  return { directory }
}

function checkInterval(settings: Settings, setting: RawSetting, intervalMs: number): void {
  const value = settings.bare(setting)
  const days = intervalMs / dayMs
  const hasUnit = !/\d$/.test(value)
  const isPlausible = hasUnit ? days <= 31 : days <= 1 || [2, 3, 7].includes(days)
  if (isPlausible) return
  const remedy = hasUnit
    ? 'The archive of the log grows for all that time. Use a shorter interval, such as 6h'
    : `A number without a unit means hours. Add the unit that you intend: ${value}s, ${value}m or ${value}h`
  settings.warn(
    'CONFIG_BACKUP_DOUBTFUL',
    `${describeSetting(setting)} takes a backup only every ${Number(days.toFixed(2))} days. ${remedy}.`,
  )
}
