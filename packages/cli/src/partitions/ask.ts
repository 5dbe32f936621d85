/** Sends the requests of `quorate partitions`, and turns refusals into errors. */
import { ZooKeeperError } from '@quorate/client'
import { reasonOf } from '@quorate/data-tools/reporting'
import type { AdminCalls, AdminReply } from '@quorate/partition/admin/admin-messages'
import { DataToolError } from '../backup/data-tool-error.ts'
import type { Client } from '../connection/tool-session.ts'

/** @throws DataToolError */
export async function ask<Type extends keyof AdminCalls>(
  zk: Client,
  type: Type,
  args: AdminCalls[Type]['args'],
): Promise<AdminCalls[Type]['result']> {
  const text = await zk
    .partitionAdmin(JSON.stringify({ type, ...args }))
    .catch((error: unknown) => {
      throw error instanceof ZooKeeperError ? translated(error, type) : error
    })
  const reply = JSON.parse(text) as AdminReply<Type>
  if ('error' in reply) throw new DataToolError(reply.error.code, reply.error.message)
  return reply.result
}

/** @throws Error unless the text is a group's number */
export function groupNumber(text: string, name: string): number {
  if (/^\d{1,9}$/.test(text)) return Number(text)
  throw new Error(
    `Invalid ${name} "${text}": expected the number of a group, or 0 for the root group`,
  )
}

function translated(error: ZooKeeperError, type: keyof AdminCalls): DataToolError {
  if (error.code === 'Unimplemented') {
    const message =
      'This ensemble is not partitioned. To partition it, set quorate.partitions on every server.'
    return new DataToolError('PARTITION_NOT_ENABLED', message, error)
  }
  if (error.code === 'NoAuth') {
    const permission = `the ${type === 'move' || type === 'unit' ? 'ADMIN' : 'READ'} permission on / and the other nodes above the units. While grants are enforced, the user also needs a write grant on /zookeeper/config.`
    const message =
      type === 'move'
        ? `A move needs an administrator. Pass --digest-user admin --digest-password-file FILE, where FILE is admin-password in a server's data directory, or its quorate.adminPasswordFile. With quorate.partitions.requireAdministrator=false, a move needs only ${permission}`
        : `Log in as a user who has ${permission}`
    return new DataToolError('PARTITION_DENIED', message, error)
  }
  return new DataToolError(
    'SERVER_UNREACHABLE',
    `The server did not answer: ${reasonOf(error)}.${type === 'move' || type === 'unit' ? ' A move that has begun continues: see "quorate partitions list".' : ''}`,
    error,
  )
}
