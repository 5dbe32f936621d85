/** The reads that cover many units: getAllChildrenNumber above units, and getEphemerals. They ask the groups one by one, and are not atomic. */
import {
  getAllChildrenNumberResponse,
  getEphemeralsResponse,
  pathRecord,
} from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { isAtOrBelow } from '@quorate/protocol/client/path-relations'
import type { CallName, Calls } from '../../model/commands.ts'
import { isGroupKnown, ownerOf } from '../../model/owners.ts'
import { type GroupId, rootGroup } from '../../model/records.ts'
import type { ClientSession } from '../connection/client-session.ts'
import type { Task } from '../connection/tasks.ts'
import { errorOf, replyBody, replyFrame, requestFrame } from '../routing/frames.ts'
import { askOwner } from './group-requests.ts'

/** A sum is exact only if no unit moved during its round. If units keep moving for this many rounds, it may be off by such a unit. */
const exactCountRoundsMax = 16

/** @param request the client's own, which the root group checks and answers for its part of the tree */
export function* countAllChildren(
  session: ClientSession,
  path: string,
  request: Uint8Array,
): Task<Uint8Array> {
  return yield* repeatAfterMoves(
    session,
    (unit) => isAtOrBelow(unit, path),
    function* () {
      const reply = yield* askOwner(session, undefined, request)
      if (errorOf(reply) !== ErrorCode.Ok) return reply
      const groups = session.shared.placement.groups.map(({ id }) => id)
      const counts = yield* queryAll(session, groups, 'countBelow', { path })
      const inRoot = replyBody(getAllChildrenNumberResponse, reply).totalNumber
      const totalNumber = counts.reduce((sum, { count }) => sum + count, inRoot)
      return replyFrame(getAllChildrenNumberResponse, { totalNumber })
    },
    exactCountRoundsMax,
  )
}

/** @param request the client's own, which the root group answers for its part of the tree */
export function* listEphemerals(
  session: ClientSession,
  prefix: string,
  request: Uint8Array,
): Task<Uint8Array> {
  const { shared } = session
  const start = prefix.trim() === '' ? '' : prefix
  // A node that one round has found stays in the answer, in case its unit moves during the next.
  const found = new Set<string>()
  const sessionGroups = (): readonly GroupId[] => shared.placement.session(session.id)?.groups ?? []
  const isConcerned = (unit: string): boolean => {
    const owner = ownerOf(shared.placement, unit)
    const mayOwnNodes = owner === rootGroup || sessionGroups().includes(owner)
    return mayOwnNodes && (unit.startsWith(start) || start.startsWith(unit))
  }
  return yield* repeatAfterMoves(session, isConcerned, function* () {
    const reply = yield* askOwner(session, undefined, request)
    if (errorOf(reply) !== ErrorCode.Ok) return reply
    for (const path of replyBody(getEphemeralsResponse, reply).ephemerals) found.add(path)
    const groups = sessionGroups()
    for (const { paths } of yield* queryAll(session, groups, 'ephemeralsOf', {
      session: session.key,
    }))
      for (const path of paths) if (path.startsWith(start)) found.add(path)
    const ephemerals = [...found].filter((path) => session.connection.isGranted(path))
    return replyFrame(getEphemeralsResponse, { ephemerals })
  })
}

/**
 * A unit that changes its group during a round may be missed or counted twice. The round is repeated until every unit has stayed in
 * one group for one whole round.
 * @param strictRoundCount so many rounds are repeated unless all units have stayed during that same round
 */
function* repeatAfterMoves(
  session: ClientSession,
  isConcerned: (unit: string) => boolean,
  round: () => Task<Uint8Array>,
  strictRoundCount = 0,
): Task<Uint8Array> {
  const { lanes, tasks, shared } = session
  // The committed moves whose target is known to serve the unit. They may take long to delete the old copy.
  const activatedAt = new Map<string, Zxid>()
  let suspects: readonly string[] | undefined
  for (let roundCount = 0; ; roundCount++) {
    if (roundCount < strictRoundCount) suspects = undefined
    const startedAt = shared.placement.zxid
    const reply = yield* round()
    yield* lanes.catchUp(rootGroup)
    suspects = Array.from(suspects ?? shared.placement.units.keys()).filter((unit) => {
      const { changedAt = 0, move } = shared.placement.units.get(unit) ?? {}
      const mayBeUnserved = move?.phase === 'committed' && activatedAt.get(unit) !== changedAt
      return (changedAt > startedAt || mayBeUnserved) && isConcerned(unit)
    })
    if (suspects.length === 0) return reply
    for (const unit of suspects) {
      const record = shared.placement.units.get(unit)
      if (record?.move?.phase !== 'committed') continue
      yield* askOwner(session, unit, requestFrame(OpCode.getACL, pathRecord, { path: unit }))
      activatedAt.set(unit, record.changedAt)
    }
    yield* tasks.backOff(roundCount)
  }
}

/** Leaves out the groups that have been removed. */
function* queryAll<Name extends CallName>(
  session: ClientSession,
  groups: readonly GroupId[],
  name: Name,
  args: Calls[Name]['args'],
): Task<Calls[Name]['result'][]> {
  const { lanes, tasks, shared } = session
  function* query(group: GroupId): Task<Calls[Name]['result'][]> {
    for (let failureCount = 0; isGroupKnown(shared.placement, group); failureCount++) {
      const outcome = (yield* lanes.barrier(group))
        ? yield* session.call(group, name, args)
        : undefined
      if (outcome?.ok === true) return [outcome.value]
      yield* tasks.backOff(failureCount)
    }
    return []
  }
  return (yield* tasks.all(groups.map(query))).flat()
}
