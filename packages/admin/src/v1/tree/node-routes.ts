/** The routes that read and change single nodes. */
import { posix } from 'node:path'
import type { AdminApp } from '../../admin-context.ts'
import { serve } from '../serve-route.ts'
import type { Users } from '../users/users.ts'
import type { ChildLists } from './child-lists.ts'
import { aclJson, aclOf, statJson, valueBytes, valueJson } from './node-json.ts'
import { createNode, deleteNode, setAcl, setValue } from './node-writes.ts'

export function registerNodeReads(app: AdminApp, users: Users): void {
  serve(app, 'GET /v1/node', (request) =>
    users.use(request, async (zk) => {
      const { path } = request.query
      // The ACL is read last. If it has changed since the Stat was read, an edit of it then conflicts.
      const [{ value, stat }, descendantCount, { acl }] = await Promise.all([
        zk.getWithStat(path),
        zk.allChildrenNumber(path),
        zk.getAcl(path),
      ])
      const json = { value: valueJson(value), stat: statJson(stat), acl: aclJson(acl) }
      return { path, ...json, descendantCount }
    }),
  )
  serve(app, 'GET /v1/acl', (request) =>
    users.use(request, async (zk) => {
      const { path } = request.query
      const { acl, stat } = await zk.getAcl(path)
      return { path, acl: aclJson(acl), stat: statJson(stat) }
    }),
  )
}

export function registerNodeWrites(
  app: AdminApp,
  users: Users,
  lists: ChildLists,
  requestBytesMax: number,
): void {
  serve(app, 'POST /v1/node', (request, reply) =>
    users.use(request, async (zk) => {
      const { path, stat } = await createNode(zk, request.query.path, request.body, requestBytesMax)
      lists.forget(posix.dirname(path))
      reply.code(201)
      return { path, stat: statJson(stat) }
    }),
  )
  serve(app, 'PUT /v1/node', (request) =>
    users.use(request, async (zk) => {
      const { path } = request.query
      const { value, version, czxid } = request.body
      const stat = await setValue(zk, { path, version, czxid }, valueBytes(value))
      return { path, stat: statJson(stat) }
    }),
  )
  serve(app, 'PUT /v1/acl', (request) =>
    users.use(request, async (zk) => {
      const { path } = request.query
      const { acl, aversion: version, czxid } = request.body
      const stat = await setAcl(zk, { path, version, czxid }, aclOf(acl))
      return { path, stat: statJson(stat) }
    }),
  )
  serve(app, 'DELETE /v1/node', (request) =>
    users.use(request, async (zk) => {
      const { query } = request
      const deletedCount = await deleteNode(zk, query)
      lists.forget(posix.dirname(query.path))
      return { path: query.path, deletedCount }
    }),
  )
}
