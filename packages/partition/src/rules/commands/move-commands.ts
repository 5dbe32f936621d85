/**
 * The root group's commands on a unit's record.
 *
 * 1. A unit has at most one move, and a move has one current attempt. Attempts rise, also from one move to the next.
 * 2. Only the current attempt can commit, which alone changes the unit's group, and a committed move can only finish.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { Attempt } from '../../model/commands.ts'
import { type Move, rootGroup, type UnitRecord } from '../../model/records.ts'
import { copyKey, groupKey, sessionIdOfKey, sessionKey, unitKey } from '../control-keys.ts'
import { whyUnitStays } from '../unit-pins.ts'
import { type Deciders, type Draft, Refused } from './draft.ts'
import { noSuchGroup } from './layout-commands.ts'
import { addGroup, markClosing, openRecord } from './session-commands.ts'

type MovingUnit = UnitRecord & { readonly move: Move }

const inRoot: UnitRecord = { group: rootGroup, changedAt: 0 }

export const moveCommands: Deciders<
  | 'beginMove'
  | 'renewMove'
  | 'attachOwners'
  | 'commitMove'
  | 'abortMove'
  | 'finishMove'
  | 'forgetUnit'
> = {
  beginMove(draft, { unit, to, reason, restMs, ifChangedAt }) {
    const record = draft.get(unitKey(unit)) ?? inRoot
    const { group: from, move } = record
    const name = JSON.stringify(unit)
    if (ifChangedAt !== undefined && ifChangedAt !== record.changedAt)
      return new Refused('stale', `The placement of ${name} has changed.`)
    const { leader } = draft.term
    const top = leader.preparer.peek(utf8Encode(unit))
    if (top === undefined) return new Refused('invalid', `The unit ${name} does not exist.`)
    const rest = cooldownFor(draft, record, restMs)
    if (move === undefined && from === to) {
      if (restMs > 0) write(draft, unit, { ...record, ...rest })
      return {}
    }
    if (move?.to === to && move.phase !== 'aborted') {
      if (restMs > (move.restMs ?? 0))
        write(draft, unit, { ...record, ...rest, move: { ...move, restMs } })
      return {}
    }
    if (move !== undefined && (to !== rootGroup || move.phase !== 'copying'))
      return new Refused('busy', `${name} is already moving. Try again when that move has ended.`)
    if (to !== rootGroup) {
      const target = draft.get(groupKey(to))
      if (target === undefined) return noSuchGroup(to)
      if (target.isRetiring === true)
        return new Refused('invalid', `Group ${to} is retiring. Choose another group.`)
      const why = whyUnitStays(leader.tree, unit, top.ownerKind)
      if (why !== undefined)
        return new Refused('invalid', `${name} cannot leave the root group, because ${why}.`)
    }
    const attempt = draft.zxid
    const next: Move =
      move !== undefined && from === rootGroup
        ? { ...move, attempt, phase: 'aborted', restMs }
        : { from, to, attempt, phase: 'copying', reason, restMs, mayBeFrozen: move !== undefined }
    write(draft, unit, { ...record, ...rest, move: next })
    return {}
  },

  renewMove(draft, args) {
    const record = currentIn(draft, args, 'copying')
    if (record === undefined) return staleAttempt(args)
    const move = { ...record.move, attempt: draft.zxid, mayBeFrozen: true }
    write(draft, args.unit, { ...record, move })
    return { attempt: draft.zxid }
  },

  attachOwners(draft, args) {
    const record = currentIn(draft, args, 'copying')
    if (record === undefined) return staleAttempt(args)
    const { from, to } = record.move
    const closing: string[] = []
    for (const session of args.sessions) {
      if (openRecord(draft, session) !== undefined) {
        if (to !== rootGroup) addGroup(draft, session, to)
        continue
      }
      closing.push(session)
      // Without this, the ephemerals of a session that has left no record would block the unit for ever.
      const isOrphan = !draft.term.leader.hasSession(sessionIdOfKey(session))
      if (isOrphan && draft.get(sessionKey(session)) === undefined) {
        if (from !== rootGroup) addGroup(draft, session, from)
        markClosing(draft, session)
      }
    }
    return { closing }
  },

  commitMove(draft, args) {
    if (currentIn(draft, args, 'committed') !== undefined) return {}
    const record = currentIn(draft, args, 'copying')
    if (record === undefined) return staleAttempt(args)
    const { move } = record
    write(draft, args.unit, { ...record, group: move.to, move: { ...move, phase: 'committed' } })
    return {}
  },

  abortMove(draft, args) {
    const record = currentIn(draft, args, 'copying')
    if (record === undefined) return staleAttempt(args)
    const move: Move = { ...record.move, attempt: draft.zxid, phase: 'aborted' }
    write(draft, args.unit, { ...record, move })
    return {}
  },

  finishMove(draft, args) {
    if (currentIn(draft, args, 'copying') !== undefined)
      return new Refused('invalid', 'A move can finish only after its commit or its abort.')
    const record = draft.get(unitKey(args.unit))
    if (record?.move?.attempt !== args.attempt) return {}
    const { move, ...settled } = record
    write(draft, args.unit, { ...settled, ...cooldownFor(draft, record, move.restMs ?? 0) })
    return {}
  },

  forgetUnit(draft, { unit, changedAt }) {
    const record = draft.get(unitKey(unit))
    if (record === undefined) return {}
    const { leader } = draft.term
    const exists = leader.preparer.peek(utf8Encode(unit)) !== undefined
    if (exists || record.changedAt !== changedAt || record.move !== undefined)
      return new Refused('stale', `${JSON.stringify(unit)} is in use.`)
    draft.delete(unitKey(unit))
    draft.delete(copyKey(unit))
    return {}
  },
}

/** The unit's record, if this is its current attempt and the move is in this phase. */
export function currentIn(
  draft: Draft,
  { unit, attempt }: Attempt,
  phase: Move['phase'],
): MovingUnit | undefined {
  const record = draft.get(unitKey(unit))
  const isCurrent = record?.move?.attempt === attempt && record.move.phase === phase
  return isCurrent ? (record as MovingUnit) : undefined
}

export function staleAttempt({ unit, attempt }: Attempt): Refused {
  return new Refused(
    'stale',
    `Attempt 0x${attempt.toString(16)} to move ${JSON.stringify(unit)} is not at this step.`,
  )
}

function write(draft: Draft, unit: string, record: UnitRecord): void {
  const { group, move } = draft.get(unitKey(unit)) ?? inRoot
  const next = record.move
  assertInvariant(
    move?.phase !== 'committed' || next === undefined || next.attempt === move.attempt,
    'a committed move can only finish',
    unit,
  )
  assertInvariant(
    record.group === group || (next?.phase === 'committed' && next.attempt === move?.attempt),
    "only the commit of the current attempt changes a unit's group",
    unit,
  )
  draft.set(unitKey(unit), { ...record, changedAt: draft.zxid })
}

/** A unit's cooldown is never shortened. */
function cooldownFor(draft: Draft, record: UnitRecord, restMs: number): { restUntilMs?: number } {
  if (restMs === 0) return {}
  return { restUntilMs: Math.max(record.restUntilMs ?? 0, draft.timeMs + restMs) }
}
