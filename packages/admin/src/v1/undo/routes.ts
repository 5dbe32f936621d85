/** Previews and undoes a delete, if the plan and the restored nodes fit in the memory budget. */
import { ZooKeeperError, type ZooKeeperErrorCode } from '@quorate/client'
import { shellWord } from '@quorate/log/tools/printable-text'
import { entryScript } from '@quorate/protocol/platform/entry-point'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { requireGrants, requirePastAccess, requireUser } from '../../access/access.ts'
import { signInAdvice } from '../../access/login-advice.ts'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import { HttpError } from '../../http-error.ts'
import type { Undo, UndoQuery } from '../contract/undo.ts'
import type { JobQueue } from '../jobs/job-queue.ts'
import { jobLimitOf, runInThread } from '../jobs/job-thread.ts'
import { serve } from '../serve-route.ts'
import type { Users } from '../users/users.ts'
import type { UndoAnswer, UndoJob } from './undo-worker.ts'

/** These replace the remedies that name the command's flags. */
const consoleRemedies: Readonly<Record<string, string>> = {
  UNDO_NOT_COVERED:
    'Preview it again, or try the console of another server. "quorate undo" can also use a backup.',
  UNDO_DENIED: signInAdvice,
  UNDO_INCOMPLETE: 'Repeat the undo to restore the rest.',
}

export function registerUndo(
  app: AdminApp,
  context: AdminContext,
  users: Users,
  queue: JobQueue,
): void {
  const handle = (request: FastifyRequest<{ Querystring: UndoQuery }>, reply: FastifyReply) => {
    const { query, method } = request
    requireGrants(request, query.path)
    requirePastAccess(request, 'An undo')
    if (`${query.path}/`.startsWith('/zookeeper/'))
      throw new HttpError(403, 'UNDO_DENIED', `${query.path} belongs to the servers.`)
    if (method === 'POST' && (query.toZxid ?? query.toTime) === undefined)
      throw new HttpError(400, 'INVALID_REQUEST', 'Pass the target of a preview.')
    reply.raw.setTimeout(0)
    const job = (displaced: AbortSignal) => undo(context, query, reply, displaced)
    return users.use(request, () => queue.run(requireUser(request), job))
  }
  serve(app, 'GET /v1/undo', handle)
  serve(app, 'POST /v1/undo', handle)
}

async function undo(
  context: AdminContext,
  query: UndoQuery,
  reply: FastifyReply,
  displaced: AbortSignal,
): Promise<Undo> {
  const { path, toZxid, toTime, partial } = query
  const writes = reply.request.method === 'POST'
  const limit = jobLimitOf(context, !writes)
  const command = commandOf(query)
  const message = `This undo does not fit in the server's memory budget. Nothing was changed. Run this with your connection options: ${command}`
  const tooLarge = new HttpError(413, 'UNDO_TOO_LARGE', message, { details: { command } })
  if (limit === undefined) throw tooLarge
  const script = entryScript(import.meta, './undo-worker.ts')
  const job: UndoJob = {
    root: path,
    deleted: true,
    toZxid: toZxid === undefined ? undefined : Number(toZxid),
    toTimeMs: toTime,
    partial: partial === true || !writes,
    writes,
    limit,
  }
  const answer = await runInThread<UndoAnswer>({ context, reply, displaced, script }, job)
  if (!('code' in answer)) return { ...answer, command: commandOf({ path, ...answer.target }) }
  const { code } = answer
  if (code === 'UNDO_TOO_LARGE') throw tooLarge
  if (!code.startsWith('UNDO_')) throw new ZooKeeperError(code as ZooKeeperErrorCode, { path })
  throw new HttpError(code === 'UNDO_DENIED' ? 403 : 409, code, answer.message, {
    details: { command },
    consoleMessage:
      answer.problem === answer.message ? undefined : `${answer.problem} ${consoleRemedies[code]}`,
  })
}

function commandOf({ path, toZxid, toTime }: UndoQuery): string {
  const time = toTime === undefined ? '' : ` --to-time ${new Date(toTime).toISOString()}`
  return `quorate undo ${shellWord(path)} --deleted${toZxid ? ` --to-zxid ${toZxid}` : ''}${time}`
}
