/** The tree's part of the JSON API. Every request runs in the ZooKeeper session of its user. */
import { surveyJobs } from '@quorate/recipes/firing/job-survey'
import { memoryBudgetOf } from '@quorate/server/memory/memory-budget'
import type { FastifyRequest } from 'fastify'
import { requireGrants, requireUser } from '../../access/access.ts'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import { checkStreamMemory } from '../event-stream.ts'
import { limited } from '../limited.ts'
import { serve } from '../serve-route.ts'
import type { UserClient } from '../users/user-client.ts'
import type { Users } from '../users/users.ts'
import { ChildLists } from './child-lists.ts'
import { childNames, childrenPage } from './children-page.ts'
import { findLocks } from './locks/find-locks.ts'
import { lockCandidates } from './locks/lock-candidates.ts'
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
/** The console asks for the jobs of every parent that it shows, so this costs about as much as a page of children. */
const jobLimits = { nodesMax: 200, depthMax: 1 }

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
  serve(app, 'GET /v1/children', { preHandler }, (request) =>
    users.use(request, (zk) => childrenPage(zk, lists, request.query)),
  )
  serve(app, 'GET /v1/child-names', (request) =>
    users.use(request, (zk) => childNames(zk, request.query)),
  )
  serve(app, 'GET /v1/search', { preHandler }, (request) =>
    users.use(request, (zk) => scan(() => search(zk, request.query))),
  )
  serve(app, 'GET /v1/locks', { preHandler }, (request) => {
    const candidatesOf = lockCandidates.bind(undefined, context.requireParts().core)
    return users.use(request, (zk) => scan(() => findLocks(zk, candidatesOf, request.query)))
  })
  serve(app, 'GET /v1/jobs', { preHandler }, (request) =>
    users.use(request, (zk) => surveyJobs(zk, request.query.path, jobLimits)),
  )
  const sum = limited(usageScansMax, 'usage scans', usageScansPerAddressMax)
  serve(app, 'GET /v1/usage', { preHandler }, (request, reply) => {
    const left = new AbortController()
    if (reply.raw.destroyed) left.abort()
    reply.raw.once('close', () => left.abort())
    // The connection is idle during the scan.
    request.raw.socket.setTimeout(request.query.durationMs + answerMsMax)
    const run = async (zk: UserClient) => {
      const watches = await subtreeWatches(context.requireParts(), request.query, left.signal)
      return new UsageScan(zk, request.query, watches, left.signal).run()
    }
    return users.use(request, (zk) => sum(() => run(zk), requireUser(request).address))
  })
  serve(app, 'POST /v1/watch', { config: { changesNothing: true } }, async (request, reply) => {
    checkStreamMemory(app, context)
    const paths = new Set(request.body.paths)
    requireGrants(request, ...paths)
    await users.use(request, (zk) => stream(() => streamStates(zk, paths, reply)))
    return reply
  })
}
