/** Brings a unit back to the root group, which alone can delete its top node. */
import { Perms } from '@quorate/protocol/client/acl'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { isAllowed } from '@quorate/tree/acl/acl-check'
import { rootGroup } from '../../model/records.ts'
import type { ClientSession } from '../connection/client-session.ts'
import type { RequestQueue } from '../connection/request-queue.ts'
import type { Task } from '../connection/tasks.ts'
import { emptyReply, failedMultiReply } from '../routing/frames.ts'
import { isDelete } from '../routing/multi-operations.ts'
import type { Request } from '../routing/request.ts'

/** How long the unit stays in the root group if the delete fails there after all. */
const restMs = 5_000

/** @returns the reply if the client may not delete the top node; otherwise the request is to be sent again */
export function* recallUnit(
  requests: RequestQueue,
  session: ClientSession,
  request: Request,
): Task<Uint8Array | undefined> {
  const { unit } = request
  if (unit === undefined || (yield* recall(session, unit))) return undefined
  return refusal(requests, request)
}

/** @returns false, without moving the unit, if the client may not delete its top node */
export function* recall(session: ClientSession, unit: string): Task<boolean> {
  const { shared, lanes, tasks } = session
  yield* lanes.catchUp(rootGroup)
  if (!mayDelete(session, unit)) return false
  const reason = 'A client is deleting its top node.'
  yield* session.call(rootGroup, 'beginMove', { unit, to: rootGroup, reason, restMs })
  const isReturning = (): boolean => {
    const move = shared.placement.units.get(unit)?.move
    return move?.to === rootGroup && move.phase === 'copying'
  }
  for (let pollCount = 0; isReturning(); pollCount++) yield* tasks.backOff(pollCount >> 1)
  return true
}

/** In a data group, the parent is only a placeholder without an ACL. */
function mayDelete({ shared, identities }: ClientSession, unit: string): boolean {
  const { skipAcl, anySaslUserId } = shared.options
  const acl = shared.placement.aclOf(unit.slice(0, unit.lastIndexOf('/')) || '/')
  return skipAcl || acl === undefined || isAllowed(acl, Perms.delete, identities, anySaslUserId)
}

function refusal(requests: RequestQueue, request: Request): Uint8Array {
  if (request.type !== OpCode.multi) return emptyReply(ErrorCode.NoAuth)
  const operations = requests.operationsOf(request)
  const index = operations.findIndex(({ type, isTopNode }) => isDelete(type) && isTopNode)
  return failedMultiReply({ count: operations.length, index: Math.max(0, index) }, ErrorCode.NoAuth)
}
