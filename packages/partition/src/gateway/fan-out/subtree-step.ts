/**
 * One step of a recursive delete. The group that serves the path plans a multi, and the gateway sends it there as the client's own write.
 *
 * 1. At most one multi is executed per request. It has the request's xid, so an outcome query finds it.
 * 2. Above the units, the root group deletes what it serves. When it reaches a unit of another group, that group empties the unit. The
 *    top node then returns to the root group, which alone can delete it.
 * 3. A multi that does not delete the requested path starts with a check, from which the client knows that it must continue.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import {
  type DeleteSubtreeRequest,
  deleteSubtreeResponse,
} from '@quorate/protocol/client/large-tree-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { type StepRefusal, stepRefusalBody } from '@quorate/replica/requests/subtree-plan'
import { LaneError } from '../../model/commands.ts'
import { type GroupId, rootGroup } from '../../model/records.ts'
import type { ClientSession } from '../connection/client-session.ts'
import type { Task } from '../connection/tasks.ts'
import { emptyReply, errorOf, isLaneError, replyFrame } from '../routing/frames.ts'
import { queryOwner } from './group-requests.ts'
import { recall } from './unit-recall.ts'

interface Step extends DeleteSubtreeRequest {
  readonly xid: number
  /** Whether the path is a unit below the requested path. */
  readonly keepsRoot: boolean
}

/** The path at which each connection's last step stopped. */
const lastPathBySession = new WeakMap<ClientSession, string>()

/** @returns the reply */
export function* deleteSubtreeStep(
  session: ClientSession,
  xid: number,
  request: DeleteSubtreeRequest,
): Task<Uint8Array> {
  // A lane would mistake the reply to a reserved xid for an event or for the reply to a ping.
  const step = { ...request, xid: Math.max(0, xid), keepsRoot: false }
  for (let failureCount = 0; ; failureCount++) {
    const reply = yield* tryStep(session, step)
    if (reply !== undefined) return reply
    yield* session.tasks.backOff(failureCount)
    yield* session.lanes.catchUp(rootGroup)
  }
}

/** @returns undefined if nothing was deleted, and the step is to be planned again */
function* tryStep(session: ClientSession, step: Step): Task<Uint8Array | undefined> {
  const { identities } = session
  const resumeAt = lastPathBySession.get(session) ?? ''
  const args = { ...step, resumeAt, identities }
  const { group, outcome } = yield* queryOwner(session, 'planDelete', args)
  // The client then lists the subtree itself.
  if (!outcome.ok) return emptyReply(ErrorCode.Unimplemented)
  const plan = outcome.value
  if ('err' in plan)
    return step.keepsRoot && plan.err === ErrorCode.NoNode ? undefined : refusalReply(plan)
  if ('boundary' in plan) {
    if (step.keepsRoot) return yield* recallTop(session, step.path)
    return yield* tryStep(session, { ...step, path: plan.boundary, version: -1, keepsRoot: true })
  }
  lastPathBySession.set(session, plan.lastPath)
  const reply = yield* write(session, group, outcome.payload!)
  if (reply === undefined || !isLaneError(errorOf(reply))) return reply
  return errorOf(reply) === LaneError.mustReturn ? yield* recallTop(session, step.path) : undefined
}

/** @returns undefined if the multi could not be sent */
function* write(
  session: ClientSession,
  group: GroupId,
  multi: Uint8Array,
): Task<Uint8Array | undefined> {
  const { lanes, tasks, shared } = session
  if (!session.isAttachedTo(group)) yield* session.attach(group)
  yield* tasks.until(() => session.isServed)
  const lane = lanes.open(group)
  if (lane.syncedAt === 0) yield* lanes.barrier(group)
  const isReady = lane.isOpen && lane.syncedAt > 0 && session.isAttachedTo(group)
  if (!isReady || !session.isServed) return undefined
  const reply = yield* lane.ask(multi)
  if (reply === undefined)
    session.release('replica', `Group ${group} became unavailable during a recursive delete`)
  else if (errorOf(reply) === ErrorCode.SessionMoved) session.close()
  else if (isLaneError(errorOf(reply))) {
    lane.port.reset()
    shared.counters.retries++
  }
  return reply
}

/** @returns the reply if the client may not delete the top node */
function* recallTop(session: ClientSession, path: string): Task<Uint8Array | undefined> {
  if (yield* recall(session, path)) return undefined
  return refusalReply({ err: ErrorCode.NoAuth, at: { type: OpCode.delete, path } })
}

function refusalReply({ err, at }: StepRefusal): Uint8Array {
  return at === undefined
    ? emptyReply(err)
    : replyFrame(deleteSubtreeResponse, stepRefusalBody(err, at))
}
