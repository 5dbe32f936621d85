/** Combines the placement map and a reading of the load into the replies that list groups and units. */
import { ownerOf } from '../model/owners.ts'
import { type GroupId, type GroupRecord, rootGroup } from '../model/records.ts'
import type { PartitionSettings } from '../model/settings.ts'
import type { Placement } from '../ports/placement.ts'
import {
  type AdminCalls,
  type GroupSummary,
  type MeasuredLoad,
  type PartitionOverview,
  type UnitPage,
  unitPageLengthMax,
  type UnitPlace,
  type UnitSummary,
} from './admin-messages.ts'
import type { GroupReading, Reading } from './load-probe.ts'

const busiestCount = 10
const movesMax = 100
/** A list of units ends once their paths have so many characters, which keeps a reply within the usual `jute.maxbuffer`. */
const pathsLengthMax = 100_000

const always = (_unit: string): boolean => true
const unknownLoad: MeasuredLoad = { writesPerSecond: null, nodeCount: null, dataBytes: null }

export interface Listed {
  readonly placement: Pick<Placement, 'groups' | 'units' | 'decisions'>
  readonly reading: Reading
  readonly wallMs: number
  /** Whether the client may see the unit's name. Default: it may see all. */
  readonly mayList?: (unit: string) => boolean
  /** Leaves out the sizes and loads of units, which their ACLs may forbid, and the decisions, which name deleted units. */
  readonly showsOnlyPlaces?: boolean
}

export function placeOf(unit: string, { placement, wallMs }: Omit<Listed, 'reading'>): UnitPlace {
  const { group = rootGroup, move, restUntilMs = 0 } = placement.units.get(unit) ?? {}
  return {
    unit,
    group,
    move: move ? { from: move.from, to: move.to, phase: move.phase, reason: move.reason } : null,
    restUntilMs: restUntilMs > wallMs ? restUntilMs : null,
  }
}

export function unitPageOf(request: AdminCalls['units']['args'], listed: Listed): UnitPage {
  const { after = '', limit = unitPageLengthMax, group } = request
  const rest = allUnits(listed)
    .filter(listed.mayList ?? always)
    .filter(
      (unit) => unit > after && (group === undefined || ownerOf(listed.placement, unit) === group),
    )
    .toSorted()
  const page = firstUnits(rest, limit)
  const next = page.length < rest.length ? page.at(-1)! : null
  return { units: page.map((unit) => summaryOf(unit, listed)), next }
}

export function overviewOf(settings: PartitionSettings, listed: Listed): PartitionOverview {
  const { placement, reading, mayList = always, showsOnlyPlaces = false } = listed
  const units = allUnits(listed)
  const countByGroup = new Map<GroupId, number>()
  for (const unit of units) {
    const group = ownerOf(listed.placement, unit)
    countByGroup.set(group, (countByGroup.get(group) ?? 0) + 1)
  }
  const root = reading.get(rootGroup)?.status
  const hosts = root ? [...new Set([root.serverId, ...root.voters, ...root.observers])] : []
  const records = [{ id: rootGroup, founders: [], hosts }, ...placement.groups]
  const moving = units.filter((unit) => placement.units.get(unit)?.move !== undefined)
  const busy = showsOnlyPlaces ? [] : busiest(reading).filter(mayList)
  return {
    patterns: settings.patterns.texts,
    groupsSetting: settings.groups,
    replicas: settings.replicas,
    groups: records.map((record) => ({
      ...groupSummaryOf(record, reading.get(record.id), reading.get(rootGroup)),
      unitCount: countByGroup.get(record.id) ?? 0,
    })),
    busiestUnits: firstUnits(busy, busiestCount).map((unit) => summaryOf(unit, listed)),
    moves: firstUnits(moving.filter(mayList), movesMax).map((unit) => placeOf(unit, listed)),
    moveCount: moving.length,
    // The reasons name units.
    decisions: !showsOnlyPlaces && units.every(mayList) ? placement.decisions.toReversed() : [],
  }
}

/** A unit that has never left the root group has no record. */
function allUnits({ placement, reading }: Listed): string[] {
  const inRoot = [...(reading.get(rootGroup)?.loadByUnit.keys() ?? [])]
  return [...placement.units.keys(), ...inRoot.filter((unit) => !placement.units.has(unit))]
}

function summaryOf(unit: string, listed: Listed): UnitSummary {
  const place = placeOf(unit, listed)
  if (listed.showsOnlyPlaces === true) return { ...place, ...unknownLoad }
  return { ...place, ...(listed.reading.get(place.group)?.loadByUnit.get(unit) ?? unknownLoad) }
}

function busiest(reading: Reading): string[] {
  const units = [...reading.values()]
    .flatMap(({ loadByUnit }) => [...loadByUnit])
    .filter(([, load]) => (load.writesPerSecond ?? 0) > 0)
    .toSorted(([, a], [, b]) => b.writesPerSecond! - a.writesPerSecond!)
  return [...new Set(units.map(([unit]) => unit))]
}

/** At least one unit, if there is one. */
function firstUnits(units: readonly string[], countMax: number): string[] {
  const kept: string[] = []
  let length = 0
  for (const unit of units) {
    if (kept.length === countMax || length >= pathsLengthMax) break
    kept.push(unit)
    length += unit.length
  }
  return kept
}

function groupSummaryOf(
  record: GroupRecord,
  reading: GroupReading | undefined,
  root: GroupReading | undefined,
): Omit<GroupSummary, 'unitCount'> {
  const base = { id: record.id, servers: record.hosts.toSorted((a, b) => a - b) }
  if (reading === undefined)
    return {
      ...base,
      state: 'unavailable',
      leaderId: null,
      behind: [],
      unreachable: [],
      ...unknownLoad,
    }
  const { serverId: leaderId, voters, caughtUp, connected, nodeCount, dataBytes } = reading.status
  // The root group's leader does not always know the progress of its observers.
  const tracked = record.id === rootGroup ? voters : base.servers
  const behind = tracked.filter((id) => id !== leaderId && !caughtUp.includes(id))
  // A server that is connected in the root group is running, although its new replica may not have connected yet.
  const running = connected?.concat(root?.status.connected ?? [])
  const unreachable = behind.filter((id) => running?.includes(id) === false)
  let state: GroupSummary['state'] = behind.some((id) => voters.includes(id))
    ? 'degraded'
    : 'serving'
  if (record.change !== undefined) state = 'changing'
  if (record.isRetiring === true) state = 'retiring'
  const { writesPerSecond } = reading
  return { ...base, state, leaderId, behind, unreachable, writesPerSecond, nodeCount, dataBytes }
}
