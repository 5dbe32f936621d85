/** The change stream and the history of a node. Both run in the ZooKeeper session of their user. */
import { hasCode } from '@quorate/client/zookeeper-error'
import type { FastifyRequest } from 'fastify'
import { requirePastAccess, requireUser } from '../../access/access.ts'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import { HttpError } from '../../http-error.ts'
import { checkStreamMemory, EventStream } from '../event-stream.ts'
import { limited } from '../limited.ts'
import { serve } from '../serve-route.ts'
import { treeError } from '../tree/tree-error.ts'
import type { UseKind } from '../users/session-pool.ts'
import type { UserClient } from '../users/user-client.ts'
import type { Users } from '../users/users.ts'
import { streamChanges } from './change-stream.ts'
import { nodeHistory } from './node-history.ts'

/** Each stream has a connection. Half of the connections of the admin port, and of each address, remain for other requests. */
const streamsMax = 256
const streamsPerAddressMax = 64
const historyReadsMax = 4

export function registerChanges(app: AdminApp, context: AdminContext, users: Users): void {
  const stream = limited(streamsMax, 'change streams', streamsPerAddressMax)
  const read = limited(historyReadsMax, 'reads of a history')
  const use = <T>(
    request: FastifyRequest,
    job: (zk: UserClient) => Promise<T>,
    kind?: UseKind,
  ): Promise<T> =>
    users.use(
      request,
      (zk) =>
        job(zk).catch((error: unknown) => {
          throw hasCode(error, 'Unimplemented') ? notOffered(context) : error
        }),
      kind,
    )
  serve(app, 'GET /v1/history', (request, reply) => {
    requirePastAccess(request, 'The history of a node')
    // A user who clicks through the tree abandons reads, which must not keep their places.
    const left = new AbortController()
    reply.raw.once('close', () => left.abort())
    return use(request, (zk) => read(() => nodeHistory(zk, request.query, left.signal)))
  })
  serve(app, 'GET /v1/changes', { exposeHeadRoute: false }, async (request, reply) => {
    const { accept, 'last-event-id': lastEventId } = request.headers
    // An EventSource reconnects to its first URL, so the header is the newer cursor.
    const query = { ...request.query, from: lastEventId || request.query.from }
    const events = new EventStream(reply)
    try {
      checkStreamMemory(app, context)
      const follow = (zk: UserClient): Promise<void> => streamChanges(zk, query, events)
      await stream(() => use(request, follow, 'stream'), requireUser(request).address)
    } catch (error) {
      // An EventSource gives up after any HTTP error, but reconnects after a stream has ended.
      const isTemporary = error instanceof HttpError && 'retry-after' in error.headers
      if (!isTemporary || !lastEventId || accept?.includes('text/event-stream') !== true)
        throw error
      events.start()
      events.end(error)
    }
    return reply
  })
}

function notOffered(context: AdminContext): HttpError {
  return context.server()?.mode === 'read-only'
    ? treeError(
        'UNAVAILABLE',
        'A read-only server does not serve changes. Retry, or use another server.',
      )
    : treeError(
        'UNIMPLEMENTED',
        'This server retains no changes. Set quorate.history.maxSizeMb above 0.',
      )
}
