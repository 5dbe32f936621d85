/** Sends the parts of a composite request. Each part follows a barrier, so it sees everything that was committed before. */
import { refused } from '../../channel/call-codec.ts'
import type { CallName, Calls, Outcome } from '../../model/commands.ts'
import { ownerOf } from '../../model/owners.ts'
import { type GroupId, rootGroup } from '../../model/records.ts'
import type { ClientSession } from '../connection/client-session.ts'
import type { Task } from '../connection/tasks.ts'
import { errorOf, isLaneError } from '../routing/frames.ts'
import type { Watch } from '../watches/lane-watches.ts'

/**
 * @param watches those that the request sets. Their events may precede its reply.
 * @returns undefined if the group has refused the request or is unavailable
 */
export function* tryAsk(
  session: ClientSession,
  group: GroupId,
  request: Uint8Array,
  watches: readonly Watch[] = [],
): Task<Uint8Array | undefined> {
  const { lanes, tasks, shared } = session
  yield* tasks.until(() => session.isServed)
  const lane = lanes.open(group)
  if (!(yield* lanes.barrier(group))) return undefined
  const added = watches.filter((watch) => lane.watches.add(watch))
  const reply = yield* lane.ask(request)
  if (reply === undefined || !isLaneError(errorOf(reply))) return reply
  for (const watch of added) lane.watches.remove(watch)
  lane.port.reset()
  shared.counters.retries++
  return undefined
}

/** Repeats the request until the unit's owner answers it. @param unit undefined for the root group */
export function* askOwner(
  session: ClientSession,
  unit: string | undefined,
  request: Uint8Array,
): Task<Uint8Array> {
  for (let failureCount = 0; ; failureCount++) {
    const reply = yield* tryAsk(session, ownerOf(session.shared.placement, unit), request)
    if (reply !== undefined) return reply
    yield* session.tasks.backOff(failureCount)
    yield* session.lanes.catchUp(rootGroup)
  }
}

/** Makes one attempt at a query. */
export function* tryQuery<Name extends CallName>(
  { lanes, tasks, shared }: ClientSession,
  group: GroupId,
  name: Name,
  args: Calls[Name]['args'],
): Task<Outcome<Name>> {
  if (!(yield* lanes.barrier(group))) return refused('unavailable', 'The group has no leader.')
  return yield* tasks.wait<Outcome<Name>>((done) => shared.groups.call(group, name, args, done))
}

/** Repeats a query until the group that serves its path answers it. The only refusal is `invalid`, for malformed arguments. */
export function* queryOwner<Name extends 'permits' | 'planDelete'>(
  session: ClientSession,
  name: Name,
  args: Calls[Name]['args'],
): Task<{ readonly group: GroupId; readonly outcome: Outcome<Name> }> {
  const { placement, patterns } = session.shared
  for (let failureCount = 0; ; failureCount++) {
    const group = ownerOf(placement, patterns.unitOf(args.path))
    const outcome = yield* tryQuery(session, group, name, args)
    if (outcome.ok || outcome.refusal === 'invalid') return { group, outcome }
    yield* session.tasks.backOff(failureCount)
    yield* session.lanes.catchUp(rootGroup)
  }
}
