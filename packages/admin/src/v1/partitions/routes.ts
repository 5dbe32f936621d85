/** `/v1/partitions`. Every request runs in the ZooKeeper session of its user, so the ACL of `/` applies. */
import { hasCode } from '@quorate/client/zookeeper-error'
import type { AdminCall, AdminReply } from '@quorate/partition/admin/admin-messages'
import type { FastifyRequest } from 'fastify'
import { requireAdministrator } from '../../access/access.ts'
import type { AdminApp, AdminContext } from '../../admin-context.ts'
import type { PartitionPlace, Partitions, PartitionUnitPage } from '../contract/partitions.ts'
import { logRequest } from '../maintenance/routes.ts'
import { serve } from '../serve-route.ts'
import { treeError } from '../tree/tree-error.ts'
import type { Users } from '../users/users.ts'

const off: Partitions = {
  enabled: false,
  patterns: [],
  groupsSetting: null,
  replicas: null,
  groups: [],
  busiestUnits: [],
  moves: [],
  moveCount: 0,
  decisions: [],
}

export function registerPartitions(app: AdminApp, context: AdminContext, users: Users): void {
  const isEnabled = context.config.partitions !== undefined

  /** The response schema checks the result. */
  async function ask<Result>(
    request: FastifyRequest,
    call: { type: AdminCall['type'] },
  ): Promise<Result> {
    if (!isEnabled) throw treeError('PARTITION_NOT_ENABLED', 'This ensemble is not partitioned.')
    const text = await users.use(request, (zk) =>
      zk.partitionAdmin(JSON.stringify(call)).catch((error: unknown) => {
        if (!hasCode(error, 'NoAuth')) throw error
        const permission = call.type === 'move' ? 'ADMIN' : 'READ'
        throw treeError(
          'NO_AUTH',
          `This needs the ${permission} permission on / and the other nodes above the units. While grants are enforced, it also needs a write grant on /zookeeper/config.`,
          { path: '/' },
        )
      }),
    )
    const reply = JSON.parse(text) as AdminReply
    if ('error' in reply) throw treeError(reply.error.code, reply.error.message)
    return reply.result as Result
  }

  serve(app, 'GET /v1/partitions', async (request) =>
    isEnabled ? { ...(await ask<Partitions>(request, { type: 'overview' })), enabled: true } : off,
  )
  serve(app, 'GET /v1/partitions/units', (request) =>
    ask<PartitionUnitPage>(request, { ...request.query, type: 'units' }),
  )
  serve(app, 'POST /v1/partitions/moves', async (request) => {
    if (context.config.partitions?.requiresAdministrator === true) requireAdministrator(request)
    const { unit, to } = request.body
    const place = await ask<PartitionPlace>(request, { ...request.body, type: 'move' })
    // Without requireAdministrator anyone may send this request, so only one that the ACLs allow is logged.
    logRequest(context, request, `move ${JSON.stringify(unit)} to group ${to}`)
    return place
  })
}
