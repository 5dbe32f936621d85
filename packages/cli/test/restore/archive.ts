/** Looks into the directory of scheduled backups. */
import { toolDisk } from '@quorate/data-tools/files/tool-disk'
import { findBackups, type StoredBackup } from '@quorate/log/backup/stored-backups'
import { until } from '../../../../harness/wait.ts'

export function backupsIn(directory: string): readonly StoredBackup[] {
  return findBackups(toolDisk, directory).backups
}

/** Waits until the present moment can be restored. */
export function untilArchived(directory: string): Promise<void> {
  const nowMs = Date.now()
  const isArchived = (): boolean =>
    backupsIn(directory).some(
      ({ manifest }) => manifest.untilMs >= Math.max(nowMs, manifest.fromMs),
    )
  return until(isArchived, { what: 'the log to be archived', timeoutMs: 90_000 })
}
