/**
 * The commands on a group's copy of a unit.
 *
 *     source   active ⇄ frozen → released → no record (the root group keeps its record)
 *     target   no record → staged ⇄ sealed → active, or → released if the move is abandoned
 *
 * 1. A copy's attempt never falls. When a record is removed, the group's attempt floor takes over its fencing.
 * 2. A repeated command changes nothing, even if it arrives after later steps of the same attempt.
 * 3. Only `release` ends the service of a copy, and only `activate` begins it. The controller sends both after the commit.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { CopyCommands } from '../../model/commands.ts'
import { type CopyRecord, isServed, rootGroup } from '../../model/records.ts'
import { unitSize } from '../../transfer/unit-size.ts'
import { attemptFloorKey, copyKey } from '../control-keys.ts'
import { type Deciders, type Draft, Refused } from './draft.ts'
import { currentIn, staleAttempt } from './move-commands.ts'

const purgeCountMax = 2_000
const createdInRoot: CopyRecord = { state: 'active', attempt: 0 }

export const copyCommands: Deciders<keyof CopyCommands> = {
  stage(draft, args) {
    const { unit, attempt } = args
    const copy = copyIn(draft, unit)
    if (copy === undefined) {
      if (attempt <= (draft.get(attemptFloorKey) ?? 0)) return staleAttempt(args)
      setCopy(draft, unit, { state: 'staged', attempt, pageCount: 0 })
      return { isStaged: true }
    }
    if (copy.attempt > attempt || isServed(copy.state)) return staleAttempt(args)
    if (copy.attempt === attempt) {
      if (copy.state === 'released') return staleAttempt(args)
      if (copy.pageCount !== undefined) return { isStaged: true }
    }
    const isStaged = purgeSlice(draft, unit)
    if (isStaged) setCopy(draft, unit, { state: 'staged', attempt, pageCount: 0 })
    else if (copy.attempt < attempt) setCopy(draft, unit, { state: 'staged', attempt })
    return { isStaged }
  },

  importPage(draft, args) {
    const { unit, attempt, page } = args
    const copy = copyIn(draft, unit)
    if (copy?.attempt !== attempt || copy.pageCount === undefined) return staleAttempt(args)
    if (page < copy.pageCount) return {}
    if (copy.state !== 'staged') return staleAttempt(args)
    if (page > copy.pageCount) return new Refused('busy', `Page ${copy.pageCount} is missing.`)
    if (draft.payload === undefined) return new Refused('invalid', 'The page is missing.')
    draft.effects = { page: { unit, bytes: draft.payload } }
    setCopy(draft, unit, { ...copy, pageCount: page + 1 })
    return {}
  },

  freeze(draft, args) {
    const { unit, attempt } = args
    const { group, leader } = draft.term
    const copy = copyIn(draft, unit)
    if (copy === undefined || !isServed(copy.state) || copy.attempt > attempt)
      return staleAttempt(args)
    if (group === rootGroup) {
      if (currentIn(draft, args, 'copying') === undefined) return staleAttempt(args)
      if (leader.preparer.peek(utf8Encode(unit))?.ownerKind !== 'none')
        return new Refused('invalid', 'Its top node has been deleted.')
    }
    setCopy(draft, unit, { ...copy, state: 'frozen', attempt })
    return { frozenAt: draft.position }
  },

  thaw(draft, { unit, attempt }) {
    // The root group fences an earlier freeze by the unit's record, so it needs no copy record for that.
    const copy = draft.get(copyKey(unit))
    if (copy !== undefined && isServed(copy.state) && copy.attempt < attempt)
      setCopy(draft, unit, { ...copy, state: 'active', attempt })
    return {}
  },

  seal(draft, args) {
    const copy = copyIn(draft, args.unit)
    if (copy?.attempt !== args.attempt || copy.pageCount !== args.pageCount)
      return staleAttempt(args)
    setCopy(draft, args.unit, { ...copy, state: 'sealed' })
    return {}
  },

  unseal(draft, args) {
    const { unit, attempt, previous } = args
    const copy = copyIn(draft, unit)
    if (copy?.pageCount === undefined) return staleAttempt(args)
    if (copy.attempt === attempt) return {}
    if (copy.attempt !== previous || previous > attempt) return staleAttempt(args)
    setCopy(draft, unit, { state: 'staged', attempt, pageCount: 0 })
    return {}
  },

  release(draft, args) {
    const { unit, attempt, to } = args
    const copy = copyIn(draft, unit)
    if (copy === undefined && attempt <= (draft.get(attemptFloorKey) ?? 0)) return {}
    if (copy?.attempt !== attempt) return staleAttempt(args)
    if (copy.destination !== undefined) return { releasedAt: copy.destination.releasedAt }
    if (copy.state !== 'frozen') return staleAttempt(args)
    const releasedAt = draft.position
    setCopy(draft, unit, { state: 'released', attempt, destination: { group: to, releasedAt } })
    return { releasedAt }
  },

  activate(draft, args) {
    const { unit, attempt, from, releasedAt, changedAt } = args
    const copy = copyIn(draft, unit)
    if (copy?.attempt !== attempt) return staleAttempt(args)
    if (copy.state === 'active') return {}
    if (copy.state !== 'sealed') return staleAttempt(args)
    draft.effects = { zxidOffset: Math.max(0, releasedAt + 1 - draft.zxid) }
    const origin = { group: from, releasedAt, ...(changedAt !== undefined && { changedAt }) }
    setCopy(draft, unit, { state: 'active', attempt, origin })
    return {}
  },

  purge(draft, args) {
    const { unit, attempt } = args
    const copy = copyIn(draft, unit)
    if (copy !== undefined) {
      if (isServed(copy.state) || copy.attempt > attempt) return staleAttempt(args)
      const isDone = purgeSlice(draft, unit)
      if (!isDone || draft.term.group === rootGroup) {
        if (copy.state !== 'released') setCopy(draft, unit, { state: 'released', attempt })
        else if (copy.attempt < attempt) setCopy(draft, unit, { ...copy, attempt })
        if (isDone) setCopy(draft, unit, { ...draft.get(copyKey(unit))!, isPurged: true })
        return { isDone }
      }
    }
    draft.delete(copyKey(unit))
    draft.raise(attemptFloorKey, attempt)
    return { isDone: true }
  },
}

function copyIn(draft: Draft, unit: string): CopyRecord | undefined {
  return draft.get(copyKey(unit)) ?? (draft.term.group === rootGroup ? createdInRoot : undefined)
}

function setCopy(draft: Draft, unit: string, next: CopyRecord): void {
  const { state = 'released', attempt = 0 } = copyIn(draft, unit) ?? {}
  assertInvariant(next.attempt >= attempt, "a copy's attempt never falls", attempt, next.attempt)
  const isRelease = state === 'frozen' && next.state === 'released'
  const isActivation = state === 'sealed' && next.state === 'active'
  assertInvariant(
    isServed(state) === isServed(next.state) || isRelease || isActivation,
    'only a release ends the service of a copy, and only an activation begins it',
    state,
    next.state,
  )
  draft.set(copyKey(unit), next)
}

/** Returns whether the slice is certain to be the last. Every proposal that can add to the copy also changes its record. */
function purgeSlice(draft: Draft, unit: string): boolean {
  const { group, leader, table } = draft.term
  draft.effects = { purge: { unit, keepsTop: group === rootGroup, countMax: purgeCountMax } }
  return !table.isChanging(copyKey(unit)) && unitSize(leader.tree, unit).nodeCount < purgeCountMax
}
