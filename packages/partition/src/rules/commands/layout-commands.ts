/** The root group's commands on the layout, the data groups, checkpoints and the list of decisions. */
import { type GroupId, type GroupRecord, rootGroup, type UnitRecord } from '../../model/records.ts'
import {
  checkpointCountKey,
  checkpointKey,
  decisionsKey,
  groupKey,
  layoutKey,
  unitPrefix,
  writesStoppedKey,
} from '../control-keys.ts'
import { checkLayout } from '../layout-check.ts'
import { type Deciders, Refused } from './draft.ts'

const decisionsKept = 32

export const layoutCommands: Deciders<
  | 'initialise'
  | 'addGroup'
  | 'updateGroup'
  | 'markFounded'
  | 'retireGroup'
  | 'removeGroup'
  | 'recordDecision'
  | 'checkpoint'
> = {
  initialise(draft, { patterns }) {
    const layout = draft.get(layoutKey)
    const own = draft.term.patterns
    const problem = checkLayout(layout, own) ?? checkLayout({ version: 1, patterns }, own)
    if (problem !== undefined) return new Refused('invalid', problem.message)
    if (layout === undefined)
      draft.set(layoutKey, { version: 1, id: draft.timeMs, patterns, nextGroupId: 1 })
    return {}
  },

  addGroup(draft, { id, founders }) {
    const layout = draft.get(layoutKey)
    if (layout === undefined) return new Refused('busy', 'The layout has not been initialised yet.')
    if (draft.get(groupKey(id)) !== undefined) return {}
    if (draft.get(writesStoppedKey)) return new Refused('busy', 'Writes are stopped for a merge.')
    if (id !== layout.nextGroupId)
      return new Refused('stale', `The next group is ${layout.nextGroupId}, not ${id}.`)
    draft.set(layoutKey, { ...layout, nextGroupId: id + 1 })
    draft.set(groupKey(id), { id, founders, hosts: founders })
    return {}
  },

  updateGroup(draft, { record, previous }) {
    const key = groupKey(record.id)
    const current = draft.get(key)
    if (current === undefined) return noSuchGroup(record.id)
    if (isSameGroup(current, record)) return {}
    if (previous !== undefined && !isSameGroup(current, previous))
      return new Refused('stale', `The record of group ${record.id} has changed.`)
    if (current.founders.length > 0 && canonical(current.hosts) !== canonical(record.hosts))
      return new Refused('busy', `Group ${record.id} has not elected its first leader yet.`)
    draft.set(key, { ...record, founders: current.founders })
    return {}
  },

  markFounded(draft, { id }) {
    const current = draft.get(groupKey(id))
    if (current !== undefined && current.founders.length > 0)
      draft.set(groupKey(id), { ...current, founders: [] })
    return {}
  },

  retireGroup(draft, { id }) {
    const current = draft.get(groupKey(id))
    if (current !== undefined) draft.set(groupKey(id), { ...current, isRetiring: true })
    return {}
  },

  removeGroup(draft, { id }) {
    const current = draft.get(groupKey(id))
    if (current === undefined) return {}
    if (current.isRetiring !== true) return new Refused('invalid', `Group ${id} is not retiring.`)
    for (const { group, move } of draft.term.table.values<UnitRecord>(unitPrefix))
      if (group === id || move?.from === id || move?.to === id)
        return new Refused('busy', `Group ${id} still holds a unit.`)
    draft.delete(groupKey(id))
    return {}
  },

  recordDecision(draft, { decision }) {
    const decisions = draft.get(decisionsKey) ?? []
    if (!decisions.some((each) => canonical(each) === canonical(decision)))
      draft.set(decisionsKey, [...decisions, decision].slice(-decisionsKept))
    return {}
  },

  checkpoint(draft, { mapZxid, positions, zxids, removedGroupCount }) {
    if (mapZxid >= draft.zxid || positions[rootGroup] === undefined)
      return new Refused(
        'invalid',
        'A checkpoint needs a past zxid and position of the root group.',
      )
    const count = draft.get(checkpointCountKey) ?? 0
    const last = count === 0 ? undefined : draft.get(checkpointKey(count - 1))
    // Only a group that has been removed may lose its position.
    const isAhead = ([key, position]: [string, number]): boolean => {
      const id = Number(key)
      return position > (positions[id] ?? (draft.get(groupKey(id)) === undefined ? Infinity : 0))
    }
    if (mapZxid < (last?.mapZxid ?? 0) || Object.entries(last?.positions ?? {}).some(isAhead))
      return new Refused('stale', 'A later checkpoint has been logged.')
    const checkpoint = { zxid: draft.zxid, mapZxid, positions, zxids, removedGroupCount }
    draft.set(checkpointKey(count), checkpoint)
    draft.set(checkpointCountKey, count + 1)
    return {}
  },
}

export function noSuchGroup(id: GroupId): Refused {
  return new Refused('invalid', `There is no group ${id}. List the groups to see their numbers.`)
}

/** Ignores the founders, which only `markFounded` changes. */
function isSameGroup(a: GroupRecord, b: GroupRecord): boolean {
  return canonical({ ...a, founders: [] }) === canonical({ ...b, founders: [] })
}

/** JSON that does not depend on the order of keys. */
function canonical(value: unknown): string {
  return JSON.stringify(value, (_key, each: unknown) =>
    typeof each === 'object' && each !== null && !Array.isArray(each)
      ? Object.fromEntries(Object.entries(each).toSorted(([a], [b]) => (a < b ? -1 : 1)))
      : each,
  )
}
