/** `/v1/sessions` and `/v1/sessions/{id}`. */
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import type { FastifyRequest } from 'fastify'
import { mayUseWord, requirePastAccess, requireUser } from '../../access/access.ts'
import { isGranted } from '../../access/grants.ts'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import { HttpError } from '../../http-error.ts'
import type { Session, SessionDetail } from '../contract/sessions.ts'
import { logRequest } from '../maintenance/routes.ts'
import { serve } from '../serve-route.ts'
import { treeError } from '../tree/tree-error.ts'
import type { Users } from '../users/users.ts'
import { endSession } from './end-session.ts'
import { describeEnded } from './ended-sessions.ts'
import {
  allEphemerals,
  browsablePaths,
  browsableWatches,
  firstWatches,
  withPartitionedCounts,
} from './partitioned-session.ts'
import { connectionsAfter } from './session-connections.ts'
import { endedPage, livePage, searchedPage } from './session-pages.ts'
import { bounded, sessionPaths } from './session-paths.ts'
import { sessionFilter } from './session-search.ts'
import { liveSessionView } from './session-view.ts'

export function registerSessions(app: AdminApp, context: AdminContext, users: Users): void {
  registerEnd(app, context)
  const filterOf = sessionFilter(users)
  serve(app, 'GET /v1/sessions', async (request) => {
    const { state, search, limit, after } = request.query
    if (state !== 'live') requirePastAccess(request, 'The list of ended sessions')
    else if (after?.includes('-') === true)
      throw treeError('BAD_ARGUMENTS', 'This cursor belongs to a list of ended sessions.')
    const parts = context.requireParts()
    const { partitions, inspection } = parts.core
    const filter = search === undefined ? undefined : await filterOf(request, search)
    let page
    if (state !== 'live') page = await endedPage(parts, state, { limit, after }, filter)
    else if (filter === undefined) page = await livePage(parts, limit, after)
    else page = await searchedPage(parts, { limit, after }, filter)
    const sessions = page.sessions.map((it) =>
      redacted(request, partitions ? withPartitionedCounts(it, partitions) : it),
    )
    return { serverId: inspection.serverId, ...page, sessions }
  })

  serve(app, 'GET /v1/sessions/:id', async (request) => {
    const id = BigInt(request.params.id) as SessionId
    const inRoot = await sessionDetail(request, context, id)
    const detail = await withAllGroups(inRoot, request, context, users)
    const isVisible = (path: string): boolean => isGranted(context, requireUser(request), path)
    return {
      ...redacted(request, detail),
      ephemerals: detail.ephemerals.filter(isVisible),
      watches: detail.watches.filter(({ path }) => isVisible(path)),
    }
  })
}

/** As in the traffic report, only an administrator sees who a client is. */
function redacted<View extends Session>(request: FastifyRequest, session: View): View {
  return requireUser(request).isAdministrator
    ? session
    : { ...session, user: undefined, identities: undefined }
}

async function withAllGroups(
  detail: SessionDetail,
  request: FastifyRequest,
  context: AdminContext,
  users: Users,
): Promise<SessionDetail> {
  const id = BigInt(detail.id) as SessionId
  const { partitions } = context.requireParts().core
  if (partitions === undefined) return detail
  const counted = {
    ...detail,
    ...withPartitionedCounts(detail, partitions),
    isPartitioned: true,
  }
  if (detail.end !== null) return counted
  const first = firstWatches(partitions, id)
  const all = await allEphemerals(partitions, id)
  const watches =
    first.length === 0 || mayUseWord(request, 'wchc')
      ? first
      : await users.use(request, (zk) => browsableWatches(zk, first))
  const partial = { ...counted, watches }
  if (all === undefined) return partial
  const paths = [...bounded(all.map((path) => [path] as const))].flat()
  const ephemerals = mayUseWord(request, 'dump')
    ? paths
    : await users.use(request, (zk) => browsablePaths(zk, paths))
  return { ...partial, ephemerals, ephemeralCount: all.length }
}

function registerEnd(app: AdminApp, context: AdminContext): void {
  const config = { access: 'administrator' } as const
  serve(app, 'DELETE /v1/sessions/:id', { config }, async (request, reply) => {
    const id = BigInt(request.params.id) as SessionId
    const parts = context.requireParts()
    logRequest(context, request, `end session ${formatSessionId(id)}`)
    await endSession(parts, id, context.config.tickTimeMs)
    return reply.code(204).send()
  })
}

async function sessionDetail(
  request: FastifyRequest,
  context: AdminContext,
  id: SessionId,
): Promise<SessionDetail> {
  const parts = context.requireParts()
  const { inspection } = parts.core
  const { bySessionId, unaskedServerIds } = await connectionsAfter(parts, id && id - 1n, 1)
  const live = liveSessionView(parts, id, bySessionId.get(id))
  if (live !== undefined)
    return { ...live, ...sessionPaths(request, context, inspection.replica, id), unaskedServerIds }
  requirePastAccess(request, `Session ${formatSessionId(id)} is not live. The record of its end`)
  const { sessions, unaskedServerIds: silentIds } = await describeEnded(
    parts,
    [id],
    unaskedServerIds,
  )
  const [ended] = sessions
  if (ended !== undefined)
    return { ...ended, ephemerals: [], watches: [], unaskedServerIds: silentIds }
  const missing = silentIds.map((it) => ` Server ${it} did not report its sessions.`).join('')
  const message = `There is no record of session ${formatSessionId(id)}. It may have ended long ago, or before the servers started.${missing}`
  throw new HttpError(404, 'NO_SESSION', message)
}
