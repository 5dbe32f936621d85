/** Scheduled backups. A reload can turn them on, and the schedule's code is loaded only then. */
import type { ScheduledBackups } from '@quorate/backup/schedule/scheduled-backups'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { FeatureWith } from '../../core/feature.ts'
import type { ServerCore } from '../../core/server-core.ts'
import type { MemoryView } from '../memory/feature.ts'
import { BackupSwitch, loadBackups } from './backup-switch.ts'

export { loadBackups }

export interface BackupView {
  /** Undefined while backups are off. */
  readonly schedule: ScheduledBackups | undefined
  /** Archives the log now, for at most a second. Undefined if there is nothing to wait for. */
  flush(): Promise<void> | undefined
}

export async function backupFeature(
  core: ServerCore,
  memory: MemoryView,
): Promise<FeatureWith<BackupView>> {
  const { config, ensemble, driver, partitions, snapshots, health, unlimitedLog: log } = core
  if (config.backup !== undefined) await loadBackups()
  const parts = { ensemble, driver, partitions, snapshots, health, log, memory }
  const backups = new BackupSwitch(config, parts)
  const archivedZxidOf = (group: number): Zxid => backups.schedule?.archivedZxidOf(group) ?? 0
  // A purge must keep the logs as soon as this member knows of the first backup, and not only from the next tick.
  core.files.space.archivedZxid = () => archivedZxidOf(0)
  return {
    view: backups,
    start: () => backups.schedule?.start(),
    reloaded: () => backups.reloaded(),
    ticked: () => partitions?.archived(archivedZxidOf),
    stop: () => backups.stop(),
    questions: {
      backups: ({ from }) => backups.schedule?.reportTo(Number(from)),
      backup: () => backups.schedule?.takeForPeer(),
      'backup-list': () => backups.schedule?.listForPeer() ?? { backups: [] },
    },
    services: { backupStatus: () => backups.status },
  }
}
