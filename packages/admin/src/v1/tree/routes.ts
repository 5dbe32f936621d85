/** The tree's part of the JSON API. Every request runs in the ZooKeeper session of its user. */
import { memoryBudgetOf } from '@quorate/server/memory/memory-budget'
import type { FastifyRequest } from 'fastify'
import { requireGrants, requireUser } from '../../access/access.ts'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import { lockListSchema, locksQuerySchema } from '../contract/locks.ts'
import {
  childNamesQuerySchema,
  childNamesSchema,
  childrenPageSchema,
  childrenQuerySchema,
} from '../contract/nodes.ts'
import { searchQuerySchema, searchResultSchema } from '../contract/search.ts'
import { treeUsageQuerySchema, treeUsageSchema } from '../contract/tree-usage.ts'
import { watchBodySchema, watchEventSchema } from '../contract/watch.ts'
import { checkStreamMemory, eventResponse } from '../event-stream.ts'
import { limited } from '../limited.ts'
import type { UserClient } from '../users/user-client.ts'
import type { Users } from '../users/users.ts'
import { ChildLists } from './child-lists.ts'
import { childNames, childrenPage } from './children-page.ts'
import { findLocks } from './locks/find-locks.ts'
import { registerNodeReads, registerNodeWrites } from './node-routes.ts'
import { search } from './search.ts'
import { subtreeWatches } from './subtree-watches.ts'
import { UsageScan } from './tree-usage.ts'
import { streamStates } from './watch-stream.ts'

const scansMax = 4
const usageScansMax = 4
const usageScansPerAddressMax = 2
const answerMsMax = 30_000
const streamsMax = 32

const schemas = {
  children: {
    summary: "List a page of a node's children",
    querystring: childrenQuerySchema,
    response: { 200: childrenPageSchema },
  },
  childNames: {
    summary: "List a page of the names of a node's children, without reading the whole list",
    querystring: childNamesQuerySchema,
    response: { 200: childNamesSchema },
  },
  search: {
    summary: 'Find text in the names or values of a subtree',
    querystring: searchQuerySchema,
    response: { 200: searchResultSchema },
  },
  locks: {
    summary: 'List the locks of a subtree, with their holders and waiters',
    querystring: locksQuerySchema,
    response: { 200: lockListSchema },
  },
  usage: {
    summary: 'Sum up the nodes, bytes, ephemeral nodes and watches of the subtrees of a path',
    querystring: treeUsageQuerySchema,
    response: { 200: treeUsageSchema },
  },
  watch: {
    summary: 'Stream the latest states of some nodes',
    body: watchBodySchema,
    response: eventResponse(watchEventSchema),
  },
}

/** Requires a grant for the path. Above a granted subtree, a scan would seem to find nothing, and a cached list would show too much. */
async function preHandler(request: FastifyRequest): Promise<void> {
  requireGrants(request, (request.query as { readonly path?: string }).path ?? '/')
}

export function registerTree(app: AdminApp, context: AdminContext, users: Users): void {
  const lists = new ChildLists(memoryBudgetOf(context.config).childListBytes)
  const scan = limited(scansMax, 'searches')
  const stream = limited(streamsMax, 'watch streams')
  app.addHook('onClose', async () => lists.clear())
  registerNodeReads(app, users)
  registerNodeWrites(app, users, lists, context.config.juteMaxBuffer)
  app.get('/v1/children', { schema: schemas.children, preHandler }, (request) =>
    users.use(request, (zk) => childrenPage(zk, lists, request.query)),
  )
  app.get('/v1/child-names', { schema: schemas.childNames }, (request) =>
    users.use(request, (zk) => childNames(zk, request.query)),
  )
  app.get('/v1/search', { schema: schemas.search, preHandler }, (request) =>
    users.use(request, (zk) => scan(() => search(zk, request.query))),
  )
  app.get('/v1/locks', { schema: schemas.locks, preHandler }, (request) =>
    users.use(request, (zk) => scan(() => findLocks(zk, request.query))),
  )
  const sum = limited(usageScansMax, 'usage scans', usageScansPerAddressMax)
  app.get('/v1/usage', { schema: schemas.usage, preHandler }, (request, reply) => {
    const left = new AbortController()
    if (reply.raw.destroyed) left.abort()
    reply.raw.once('close', () => left.abort())
    // The connection is idle during the scan.
    request.raw.socket.setTimeout(request.query.durationMs + answerMsMax)
    const run = async (zk: UserClient) => {
      const watches = await subtreeWatches(context.requireOperations(), request.query, left.signal)
      return new UsageScan(zk, request.query, watches, left.signal).run()
    }
    return users.use(request, (zk) => sum(() => run(zk), requireUser(request).address))
  })
  const watch = { schema: schemas.watch, config: { changesNothing: true } }
  app.post('/v1/watch', watch, async (request, reply) => {
    checkStreamMemory(app, context)
    const paths = new Set(request.body.paths)
    requireGrants(request, ...paths)
    await users.use(request, (zk) => stream(() => streamStates(zk, paths, reply)))
    return reply
  })
}
