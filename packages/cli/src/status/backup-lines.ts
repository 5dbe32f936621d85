/** The backups in the output of `quorate status`. */
import type { ServingMember } from '@quorate/server'
import type { AssessedMember } from './assessment.ts'
import { durationText } from './autopilot-lines.ts'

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
  const { state, intervalMs, last, cause } = backups
  const server = last?.serverId ? ` on server ${last.serverId}` : ''
  const news =
    last === undefined
      ? 'None has been taken yet.'
      : `The last one was taken ${durationText(last.ageMs)} ago${server}, and the log was archived ${durationText(last.logAgeMs)} ago.`
  const line = `Backups: every ${durationText(intervalMs)}. ${news}`
  const reason = cause === undefined ? '' : `: s3:${cause.replace(':', ' failed with ')}`
  return state === 'ok'
    ? [line]
    : [line, `Backups are ${state}${reason}. Look for BACKUP_FAILED in the servers' logs.`]
}
