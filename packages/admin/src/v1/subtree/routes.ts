/** `/v1/export` and `/v1/import`. A copy is an export and an import. */
import { ZooKeeperError, type ZooKeeperErrorCode } from '@quorate/client'
import { shellWord } from '@quorate/log/tools/printable-text'
import { entryScript } from '@quorate/protocol/platform/entry-point'
import { counted } from '@quorate/protocol/platform/message-parts'
import type { FastifyReply } from 'fastify'
import { requireGrants, requireUser, requireWritable } from '../../access/access.ts'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import { announcedBytesOf, readBody } from '../../app/request-body.ts'
import { HttpError } from '../../http-error.ts'
import { type Import, subtreeBytesMax } from '../contract/subtree.ts'
import { JobQueue } from '../jobs/job-queue.ts'
import type { JobFailure } from '../jobs/job-session.ts'
import { jobLimitOf, runInThread } from '../jobs/job-thread.ts'
import { serve } from '../serve-route.ts'
import { treeError } from '../tree/tree-error.ts'
import type { Users } from '../users/users.ts'
import type { Exported, ExportJob, ImportJob } from './subtree-worker.ts'

const warningsLengthMax = 2_048

const statusByCode: Readonly<Record<string, number>> = {
  IMPORT_FILE_INVALID: 400,
  EXPORT_UNREADABLE: 409,
  IMPORT_NODE_EXISTS: 409,
  IMPORT_INCOMPLETE: 409,
  IMPORT_REFUSED: 409,
  SUBTREE_CHANGED: 409,
  SERVER_UNREACHABLE: 503,
}

export function registerSubtrees(
  app: AdminApp,
  context: AdminContext,
  users: Users,
  queue: JobQueue,
): void {
  const script = entryScript(import.meta, './subtree-worker.ts')
  const queued = <T>(
    reply: FastifyReply,
    job: (displaced: AbortSignal) => Promise<T>,
  ): Promise<T> => {
    reply.raw.setTimeout(0)
    return users.use(reply.request, () => queue.run(requireUser(reply.request), job))
  }

  serve(app, 'GET /v1/export', async (request, reply) => {
    const { query } = request
    requireGrants(request, query.path)
    const command = `quorate export ${shellWord(query.path)}`
    const { file, nodeCount, warnings } = await queued(reply, async (displaced) => {
      const job: ExportJob = { ...query, ...limitsOf(context, false, command), writes: false }
      const answer = await runInThread<Exported>({ context, reply, displaced, script }, job)
      if ('code' in answer) throw errorOf(answer, command)
      return answer
    })
    return reply
      .type('application/json; charset=utf-8')
      .header('quorate-node-count', nodeCount)
      .header('quorate-warnings', warningsHeader(warnings))
      .send(Buffer.from(file.buffer, file.byteOffset, file.length))
  })

  void app.register(async (scope: AdminApp) => {
    // Each of these queues keeps one file in memory. An import joins the queue of jobs only when its file is complete, so a slow upload
    // delays no export or undo, and another user's upload delays no administrator.
    const uploadsOfAdministrators = new JobQueue()
    const uploadsOfOthers = new JobQueue()
    scope.removeAllContentTypeParsers()
    scope.addContentTypeParser('application/octet-stream', (_request, _body, done) => done(null))
    serve(scope, 'POST /v1/import', { config: { changesNothing: true } }, (request, reply) => {
      const { query } = request
      const writes = query.preview !== true
      if (writes) requireWritable(request)
      requireGrants(request, query.path)
      const user = requireUser(request)
      const isAuthenticated = (user.digest ?? user.certificateName) !== undefined
      const command = `quorate import FILE --to ${shellWord(query.path)}`
      if ((announcedBytesOf(request.raw) ?? 0) > subtreeBytesMax) throw tooLarge(command)
      reply.raw.setTimeout(0)
      return (user.isAdministrator ? uploadsOfAdministrators : uploadsOfOthers).run(
        user,
        async () => {
          const { bytesMax } = limitsOf(context, !writes, command)
          const file = await readBody(request.raw, { bytesMax, tooLarge: () => tooLarge(command) })
          return await queued(reply, async (displaced) => {
            const limits = limitsOf(context, !writes, command)
            const job: ImportJob = { ...query, ...limits, writes, file, isAuthenticated }
            const answer = await runInThread<Import>({ context, reply, displaced, script }, job)
            if ('code' in answer) throw errorOf(answer, command)
            return answer
          })
        },
      )
    })
  })
}

/** JSON in ASCII. A reverse proxy may refuse headers of more than 4 KiB, so the warnings that do not fit are only counted. */
function warningsHeader(warnings: readonly string[]): string {
  const texts: string[] = []
  let length = 0
  for (const warning of warnings) {
    const text = JSON.stringify(warning).replace(
      /[^ -~]/g,
      (it) => `\\u${it.charCodeAt(0).toString(16).padStart(4, '0')}`,
    )
    if (length + text.length > warningsLengthMax) continue
    texts.push(text)
    length += text.length
  }
  const restCount = warnings.length - texts.length
  if (restCount > 0) texts.push(`"This list lacks ${counted(restCount, 'more warning')}."`)
  return `[${texts.join()}]`
}

function limitsOf(context: AdminContext, isPreview: boolean, command: string) {
  const limit = jobLimitOf(context, isPreview)
  if (limit === undefined) throw tooLarge(command)
  // The file itself is held by both threads.
  const bytesMax = Math.floor(Math.min(subtreeBytesMax, limit.valueBytes / 2))
  return { bytesMax, nodeCountMax: limit.nodeCount }
}

function tooLarge(command: string): HttpError {
  const message = `Too little of the server's memory budget is free, or this subtree has more than 32 MiB. Nothing was changed. Use "quorate export" and "quorate import", which have no such limit.`
  return treeError('TOO_LARGE', message, { command })
}

function errorOf({ code, message, path, causeCode }: JobFailure, command: string): Error {
  if (code === 'EXPORT_TOO_LARGE') return tooLarge(command)
  const status = causeCode === 'NoAuth' ? 403 : statusByCode[code]
  if (code in statusByCode) return new HttpError(status!, code, message, { details: { command } })
  return new ZooKeeperError(code as ZooKeeperErrorCode, { path })
}
