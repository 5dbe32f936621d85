/** The routes that read and change single nodes. */
import { posix } from 'node:path'
import type { AdminApp } from '../../admin-context.ts'
import * as contract from '../contract/nodes.ts'
import type { Users } from '../users/users.ts'
import type { ChildLists } from './child-lists.ts'
import { aclJson, aclOf, statJson, valueBytes, valueJson } from './node-json.ts'
import { createNode, deleteNode, writeExpecting } from './node-writes.ts'

const schemas = {
  get: {
    summary: "Read a node's value, Stat and ACL",
    querystring: contract.nodeQuerySchema,
    response: { 200: contract.treeNodeSchema },
  },
  create: {
    summary: 'Create a node',
    querystring: contract.createNodeQuerySchema,
    body: contract.createNodeBodySchema,
    response: { 201: contract.writtenNodeSchema },
  },
  set: {
    summary: "Replace a node's value",
    querystring: contract.nodeQuerySchema,
    body: contract.setValueBodySchema,
    response: { 200: contract.writtenNodeSchema },
  },
  delete: {
    summary: 'Delete a node or a subtree',
    querystring: contract.deleteNodeQuerySchema,
    response: { 200: contract.deletedNodesSchema },
  },
  getAcl: {
    summary: "Read a node's ACL",
    querystring: contract.nodeQuerySchema,
    response: { 200: contract.nodeAclSchema },
  },
  setAcl: {
    summary: "Replace a node's ACL",
    querystring: contract.nodeQuerySchema,
    body: contract.setAclBodySchema,
    response: { 200: contract.writtenNodeSchema },
  },
}

export function registerNodeReads(app: AdminApp, users: Users): void {
  app.get('/v1/node', { schema: schemas.get }, (request) =>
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
  app.get('/v1/acl', { schema: schemas.getAcl }, (request) =>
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
  app.post('/v1/node', { schema: schemas.create }, (request, reply) =>
    users.use(request, async (zk) => {
      const { path, stat } = await createNode(zk, request.query.path, request.body, requestBytesMax)
      lists.forget(posix.dirname(path))
      reply.code(201)
      return { path, stat: statJson(stat) }
    }),
  )
  app.put('/v1/node', { schema: schemas.set }, (request) =>
    users.use(request, async (zk) => {
      const { path } = request.query
      const { value, version, czxid } = request.body
      const stat = await writeExpecting(zk, { path, field: 'version', version, czxid }, () =>
        zk.set(path, valueBytes(value), { version }),
      )
      return { path, stat: statJson(stat) }
    }),
  )
  app.put('/v1/acl', { schema: schemas.setAcl }, (request) =>
    users.use(request, async (zk) => {
      const { path } = request.query
      const { acl, aversion: version, czxid } = request.body
      const stat = await writeExpecting(zk, { path, field: 'aversion', version, czxid }, () =>
        zk.setAcl(path, aclOf(acl), { version }),
      )
      return { path, stat: statJson(stat) }
    }),
  )
  app.delete('/v1/node', { schema: schemas.delete }, (request) =>
    users.use(request, async (zk) => {
      const { query } = request
      const deletedCount = await writeExpecting(zk, { ...query, field: 'version' }, () =>
        deleteNode(zk, query),
      )
      lists.forget(posix.dirname(query.path))
      return { path: query.path, deletedCount }
    }),
  )
}
