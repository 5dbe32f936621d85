/** The tree's part of the JSON API. Every request runs in the ZooKeeper session of its user. */
import type { AdminApp } from '../../admin-context.ts'
import { lockListSchema, locksQuerySchema } from '../contract/locks.ts'
import {
  childNamesQuerySchema,
  childNamesSchema,
  childrenPageSchema,
  childrenQuerySchema,
} from '../contract/nodes.ts'
import { searchQuerySchema, searchResultSchema } from '../contract/search.ts'
import { watchBodySchema, watchEventSchema } from '../contract/watch.ts'
import { eventResponse } from '../event-stream.ts'
import { limited } from '../limited.ts'
import type { Users } from '../users/users.ts'
import { ChildLists } from './child-lists.ts'
import { childNames, childrenPage } from './children-page.ts'
import { findLocks } from './locks/find-locks.ts'
import { registerNodeReads, registerNodeWrites } from './node-routes.ts'
import { search } from './search.ts'
import { streamStates } from './watch-stream.ts'

const scansMax = 4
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
  watch: {
    summary: 'Stream the latest states of some nodes',
    body: watchBodySchema,
    response: eventResponse(watchEventSchema),
  },
}

export function registerTree(app: AdminApp, users: Users): void {
  const lists = new ChildLists()
  const scan = limited(scansMax, 'searches')
  const stream = limited(streamsMax, 'watch streams')
  app.addHook('onClose', async () => lists.clear())
  registerNodeReads(app, users)
  registerNodeWrites(app, users, lists)
  app.get('/v1/children', { schema: schemas.children }, (request) =>
    users.use(request, (zk) => childrenPage(zk, lists, request.query)),
  )
  app.get('/v1/child-names', { schema: schemas.childNames }, (request) =>
    users.use(request, (zk) => childNames(zk, request.query)),
  )
  app.get('/v1/search', { schema: schemas.search }, (request) =>
    users.use(request, (zk) => scan(() => search(zk, request.query))),
  )
  app.get('/v1/locks', { schema: schemas.locks }, (request) =>
    users.use(request, (zk) => scan(() => findLocks(zk, request.query))),
  )
  const watch = { schema: schemas.watch, config: { changesNothing: true } }
  app.post('/v1/watch', watch, async (request, reply) => {
    const paths = new Set(request.body.paths)
    await users.use(request, (zk) => stream(() => streamStates(zk, paths, reply)))
    return reply
  })
}
