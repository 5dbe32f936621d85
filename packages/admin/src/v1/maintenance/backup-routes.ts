/** `/v1/backups`. Any member answers for the whole ensemble. */
import { formatZxid } from '@quorate/protocol/txn/zxid'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import { HttpError } from '../../http-error.ts'
import type { BackupList, Backups } from '../contract/backups.ts'
import { serve } from '../serve-route.ts'
import { mergedListings } from './backup-list.ts'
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
  const listings = await context.requireParts().views.backups.schedule?.list()
  const list = mergedListings(listings ?? new Map())
  if (list.unlisted.length !== listings?.size) return list
  const reasons = list.unlisted.map(({ serverId, problem }) =>
    serverId === 0 ? problem : `Server ${serverId}: ${problem}`,
  )
  throw new HttpError(503, 'BACKUP_FAILED', `Cannot list the backups. ${reasons.join(' ')}`)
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
