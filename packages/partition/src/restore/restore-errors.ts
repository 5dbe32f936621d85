/** The refusals of a point-in-time restore. Each names the group and the remedy. */
import { BackupError } from '@quorate/log/backup/backup-error'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { type GroupId, rootGroup } from '../model/records.ts'
import type { LogSpan } from './log-span.ts'

export function groupName(group: GroupId): string {
  return group === rootGroup ? 'the root group' : `group ${group}`
}

/** @param problem continues "The logs of group 1" */
export function missingLogs(group: GroupId, problem: string): BackupError {
  const remedy =
    group === rootGroup
      ? 'Add --logs with the dataLogDir of a server that has them.'
      : `Add --logs with the dataLogDir of a server that has them in groups/${group}. If the group has been removed since, and its logs with it, choose a time after its units had left it.`
  return new BackupError('BACKUP_LOG_GAP', `The logs of ${groupName(group)} ${problem}. ${remedy}`)
}

/** @param problem why the transactions after `zxid` are known to be missing */
export function logGap(
  group: GroupId,
  { folder, formatTime }: LogSpan,
  { zxid, timeMs }: { readonly zxid: Zxid; readonly timeMs: number | undefined },
  problem: string,
): BackupError {
  const earlier = timeMs === undefined ? '' : `, or restore to a time before ${formatTime(timeMs)}`
  return new BackupError(
    'BACKUP_LOG_GAP',
    `The logs of ${groupName(group)} in ${folder} cannot be replayed beyond zxid 0x${formatZxid(zxid)}: ${problem}. Supply the complete logs of that group, from another server if necessary${earlier}.`,
  )
}

export function endsEarly(group: GroupId, span: LogSpan, problem: string): BackupError {
  return logGap(group, span, { zxid: span.last, timeMs: span.lastTimeMs }, span.problem ?? problem)
}

/** @param span the group's log before the recovery, if there is one */
export function crossesRecovery(group: GroupId, span: LogSpan | undefined): BackupError {
  const earlier = span ? `, or restore to a time before ${span.formatTime(span.lastTimeMs)}` : ''
  return new BackupError(
    'BACKUP_LOG_GAP',
    `The logs of ${groupName(group)} cannot be replayed across the "quorate recover" or "quorate restore" that changed its history. Use a backup from after it${earlier}.`,
  )
}

export function startIsTooNew(group: GroupId): BackupError {
  return new BackupError(
    'BACKUP_POINT_UNREACHABLE',
    `The backup or snapshot is newer than the requested time in ${groupName(group)}. Use an older backup.`,
  )
}
