/** `/v1/backups`. Any member answers for the whole ensemble. */
import { formatZxid } from '@quorate/protocol/txn/zxid'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import { HttpError } from '../../http-error.ts'
import { type BackupList, backupListSchema, type Backups } from '../contract/backups.ts'
import { serve } from '../serve-route.ts'
import { logRequest } from './routes.ts'

/** The errors of `POST /v1/backups` and `GET /v1/backups/list`. */
export type BackupRequestErrorCode =
  /** 409: the server has no `quorate.backup.dir`. */
  | 'BACKUP_NOT_CONFIGURED'
  /** 503: the backup could not be taken, or the backups could not be listed. */
  | 'BACKUP_FAILED'

/** Requests to a bucket cost money, and any user can ask for the list. */
const listKeptMs = 3_000

export function registerBackups(app: AdminApp, context: AdminContext): void {
  serve(app, 'GET /v1/backups', () => backupsView(context))

  let list: Promise<BackupList> | undefined
  serve(app, 'GET /v1/backups/list', () => {
    list ??= readList(context).finally(() =>
      setTimeout(() => (list = undefined), listKeptMs).unref(),
    )
    return list
  })

  serve(app, 'POST /v1/backups', { config: { access: 'administrator' } }, async (request) => {
    const backups = context.requireParts().views.backups.schedule
    if (backups === undefined)
      throw refusal(409, 'BACKUP_NOT_CONFIGURED', 'Set quorate.backup.dir, or use "quorate backup"')
    logRequest(context, request, 'take a backup')
    await backups.takeNow().catch((error: unknown) => {
      throw refusal(503, 'BACKUP_FAILED', (error as Error).message)
    })
    return backupsView(context)
  })
}

async function readList(context: AdminContext): Promise<BackupList> {
  const backups = context.requireParts().views.backups.schedule
  try {
    return backupListSchema.parse({ backups: (await backups?.list()) ?? [] })
  } catch (error) {
    const reason = (error as Error).message.replace(/\.$/, '')
    const message = `Cannot list the backups. ${reason}. Use "quorate backup --list DIRECTORY".`
    throw new HttpError(503, 'BACKUP_FAILED', message)
  }
}

function backupsView(context: AdminContext): Backups {
  const status = context.requireParts().views.backups.schedule?.status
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
