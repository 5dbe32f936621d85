/** The backups in the output of `quorate status`. */
import type { ServingMember } from '@quorate/server/four-letter-words/probe-member'
import { formatAge, formatDuration } from '@quorate/protocol/platform/message-parts'
import type { AssessedMember } from './assessment.ts'

type Backups = NonNullable<ServingMember['backups']>

/** Each member reports the whole ensemble, and the one that takes the backups has the latest news. */
export function backupsOf(members: readonly AssessedMember[]): Backups | undefined {
  const ageOf = ({ last }: Backups): number => last?.logAgeMs ?? Number.MAX_VALUE
  return members
    .flatMap(({ serving }) => serving?.backups ?? [])
    .toSorted(
      (a, b) => ageOf(a) - ageOf(b) || Number(a.state === 'ok') - Number(b.state === 'ok'),
    )[0]
}

export function backupLines(backups: Backups | undefined): readonly string[] {
  if (backups === undefined) return []
  const { intervalMs, last } = backups
  const server = last?.serverId ? ` on server ${last.serverId}` : ''
  const news =
    last === undefined
      ? 'None has been taken yet.'
      : `The last one was taken ${formatAge(last.ageMs)} ago${server}, and the log was archived ${formatAge(last.logAgeMs)} ago.`
  return [`Backups: every ${formatDuration(intervalMs)}. ${news}`]
}

/** Says that backups fail or fall behind. That does not affect clients, so it does not change the ensemble's health. */
export function backupNotes(backups: Backups | undefined): readonly string[] {
  if (backups === undefined || backups.state === 'ok') return []
  const { state, cause } = backups
  const reason = cause === undefined ? '' : `: s3:${cause.replace(':', ' failed with ')}`
  const advice = "Look for BACKUP_FAILED in the servers' logs"
  const rest = state === 'overdue' ? '. Without that event, check for a slow store or disk' : ''
  return [`Backups are ${state}${reason}. ${advice}${rest}.`]
}
