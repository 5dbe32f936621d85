/**
 * Decides whether a client may set a quota in a unit. A quota moves its unit to the root group and keeps it there.
 *
 * Compatibility: such a quota needs the ADMIN permission on the unit's top node. Apache ZooKeeper checks only the ACLs of the quota nodes.
 */
import { aclList, Perms } from '@quorate/protocol/client/acl'
import { pathRecord } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { isAllowed } from '@quorate/tree/acl/acl-check'
import { isSuper } from '@quorate/tree/acl/identity'
import type { ClientSession } from '../connection/client-session.ts'
import type { Task } from '../connection/tasks.ts'
import {
  emptyReply,
  errorOf,
  failedMultiReply,
  replyBody,
  requestFrame,
} from '../routing/frames.ts'
import type { Request } from '../routing/request.ts'
import { askOwner } from './group-requests.ts'

/**
 * @param limitedUnits for each operation of the request, the unit in which it sets a quota
 * @returns the reply if the client may not
 */
export function* refuseQuota(
  session: ClientSession,
  { type }: Request,
  limitedUnits: readonly (string | undefined)[],
): Task<Uint8Array | undefined> {
  for (const unit of new Set(limitedUnits)) {
    if (unit === undefined || (yield* mayPin(session, unit))) continue
    if (type !== OpCode.multi) return emptyReply(ErrorCode.NoAuth)
    const failed = { count: limitedUnits.length, index: limitedUnits.indexOf(unit) }
    return failedMultiReply(failed, ErrorCode.NoAuth)
  }
  return undefined
}

function* mayPin(session: ClientSession, unit: string): Task<boolean> {
  const { identities } = session
  const { requiresAdministrator = false, options } = session.shared
  if (isSuper(identities)) return true
  if (requiresAdministrator) return false
  if (options.skipAcl) return true
  // Only the unit's group has the current ACL of the top node.
  const request = requestFrame(OpCode.getACL, pathRecord, { path: unit })
  const reply = yield* askOwner(session, unit, request)
  if (errorOf(reply) !== ErrorCode.Ok) return errorOf(reply) === ErrorCode.NoNode
  return isAllowed(replyBody(aclList, reply), Perms.admin, identities, options.anySaslUserId)
}
