/** `/v1/backups`. Any member answers for the whole ensemble. */
import { formatZxid } from '@quorate/protocol'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import { HttpError } from '../../http-error.ts'
import { type Backups, backupsSchema } from '../contract/backups.ts'
import { logRequest } from './routes.ts'

/** The errors of `POST /v1/backups`. */
export type BackupRequestErrorCode =
  /** 409: the server has no `quorate.backup.dir`. */
  | 'BACKUP_NOT_CONFIGURED'
  /** 503: the backup could not be taken. */
  | 'BACKUP_FAILED'

const response = { 200: backupsSchema }

export function registerBackups(app: AdminApp, context: AdminContext): void {
  app.get(
    '/v1/backups',
    { schema: { summary: 'The backup schedule and the last good backup', response } },
    () => backupsView(context),
  )

  app.post(
    '/v1/backups',
    {
      config: { access: 'administrator' },
      schema: { summary: 'Take a backup now, and wait until it is verified', response },
    },
    async (request) => {
      const { backups } = context.requireOperations()
      if (backups === undefined)
        throw refusal(
          409,
          'BACKUP_NOT_CONFIGURED',
          'Set quorate.backup.dir, or use "quorate backup"',
        )
      logRequest(context, request, 'take a backup')
      await backups.takeNow().catch((error: unknown) => {
        throw refusal(503, 'BACKUP_FAILED', (error as Error).message)
      })
      return backupsView(context)
    },
  )
}

function backupsView(context: AdminContext): Backups {
  const status = context.requireOperations().backups?.status
  const last = status?.last
  return {
    schedule: status?.settings ?? null,
    serverId: status?.serverId ?? null,
    isRunning: status?.isRunning ?? false,
    isOverdue: status?.isOverdue ?? false,
    last: last ? { ...last, ageMs: status.ageMs, zxid: `0x${formatZxid(last.zxid)}` } : null,
    archivedUntilMs: status?.archivedUntilMs ?? null,
    problem: status?.problem ?? null,
  }
}

function refusal(status: number, code: BackupRequestErrorCode, problem: string): HttpError {
  return new HttpError(status, code, `No backup was taken. ${problem.replace(/\.$/, '')}.`)
}
