/** Keeps a restore from passing on a damaged data directory as complete. Its logs alone do not show that their end is missing. */
import { BackupError } from '@quorate/log/backup/backup-error'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import { durableMarkName } from '@quorate/log/damage/durable-mark'
import { repairNoteName } from '@quorate/log/damage/repair-note'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import { GroupDirectories } from '@quorate/server/storage/group-directories'
import type { Directories } from '@quorate/server/storage/log-marker'
import type { PinnedDisk } from '../files/pinned-disk.ts'
import { placesOfGroup } from '../history/ledger-files.ts'
import { surveyTransactions } from '../history/ledger-survey.ts'
import type { RestoreRequest } from './restoration.ts'

/** @throws BackupError BACKUP_LOG_GAP unless every group is intact up to the requested point */
export function checkWhole(
  disk: PinnedDisk,
  server: Directories,
  { toZxid = Infinity, toTimeMs = Infinity }: Pick<RestoreRequest, 'toZxid' | 'toTimeMs'>,
): void {
  for (const group of [0, ...new GroupDirectories(disk, server).stored()]) {
    const places = placesOfGroup(server, group)
    const names = disk.list(versionDirectory(places.dataDir))
    if (!names.includes(durableMarkName) && !names.includes(repairNoteName)) continue
    const { problem, lastZxid, lastTimeMs = 0 } = surveyTransactions(disk, places)
    if (problem === undefined || toZxid <= lastZxid || toTimeMs <= lastTimeMs) continue
    const part = lastZxid > 0 ? `, or restore a point up to zxid 0x${formatZxid(lastZxid)}` : ''
    const loss = disk.hasChanged ? '' : ', or run "quorate accept-loss" on it first'
    throw new BackupError(
      'BACKUP_LOG_GAP',
      `${places.dataDir} is incomplete: ${problem.replace(/\.$/, '')}. Use another server's data${part}${loss}.`,
    )
  }
}
