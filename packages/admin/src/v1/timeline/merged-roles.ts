/** Merges the members' records of roles into one account, which does not depend on the member that merges them. */
import type { ObservedRole, RolePeriod } from '@quorate/server/features/diagnosis/role-periods'
import type { MembershipEvent } from '@quorate/server/features/diagnosis/server-events'
import { isServing } from '../../health/ensemble-health.ts'
import type { MemberRecord } from './member-records.ts'

interface Interval {
  readonly fromMs: number
  readonly toMs: number | undefined
}

/** A member that finds a leader within this time has taken part in an election, although it may have seemed absent. */
const electionMsMax = 3_000
/** A member that has never been seen counts as not started for this long, and then as failed. */
const startMsMax = 300_000
/** The members learn of a new member at slightly different times. */
const additionErrorMs = 1_000

/**
 * A member knows its own role best, except that it cannot know that it is unreachable. So the others' reports of that count where it has no
 * record, and where its record shows that it was paused or long without a leader.
 */
export function mergedRoles(records: readonly MemberRecord[], nowMs: number): RolePeriod[] {
  const seen = overlay(sightingsOf(records), nowMs)
  const outages = records.flatMap((record) => {
    const absences = absencesOf(record, nowMs)
    return seen
      .filter(({ serverId, role }) => serverId === record.serverId && role === 'unreachable')
      .flatMap((period) => absences.flatMap((absence) => within(period, absence)))
  })
  return overlay([...outages, ...records.flatMap(ownPeriodsOf), ...seen], nowMs)
}

interface Account {
  readonly periods: readonly RolePeriod[]
  readonly changes: readonly MembershipEvent[]
  readonly nowMs: number
  /** Whether stored data shows that the member had run before this period. */
  readonly hasRunBefore: (period: RolePeriod) => boolean
}

/** Whether the member was unreachable only because it had never started, or not since it was added. */
export function isBeforeStart(period: RolePeriod, account: Account): boolean {
  const { serverId, role, fromMs, toMs } = period
  if (role !== 'unreachable' || (toMs ?? account.nowMs) - fromMs > startMsMax) return false
  const addition = account.changes.findLast(
    ({ added, atMs }) => added.includes(serverId) && atMs <= fromMs + additionErrorMs,
  )
  if (addition === undefined && account.hasRunBefore(period)) return false
  return !account.periods.some(
    (it) =>
      it.serverId === serverId &&
      isRunning(it.role) &&
      it.fromMs < fromMs &&
      it.toMs! > (addition?.atMs ?? -Infinity),
  )
}

function isRunning(role: ObservedRole): boolean {
  return role !== 'unknown' && role !== 'unreachable'
}

function ownPeriodsOf({ serverId, periods }: MemberRecord): RolePeriod[] {
  return periods.filter((it) => it.serverId === serverId)
}

/**
 * What the members saw of each other, newest first. The reports of a member come last if it had no quorum, because it may itself have been
 * partitioned, and if it had just been paused, because it may have been replaced as the leader.
 */
function sightingsOf(records: readonly MemberRecord[]): RolePeriod[] {
  const sightings = records.flatMap((record) => {
    const terms = ownPeriodsOf(record).filter(({ role }) => isServing(role))
    const pauses = pausesOf(record).map(({ fromMs, toMs }) => ({
      fromMs,
      toMs: toMs! + electionMsMax,
    }))
    const isReliableAt = (timeMs: number): boolean =>
      terms.some((it) => covers(it, timeMs)) && !pauses.some((it) => covers(it, timeMs))
    return record.periods
      .filter(({ serverId }) => serverId !== record.serverId)
      .map((period) => ({ period, rank: isReliableAt(period.fromMs) ? 0 : 1 }))
  })
  return sightings
    .toSorted((a, b) => a.rank - b.rank || b.period.fromMs - a.period.fromMs)
    .map(({ period }) => period)
}

/** The stalls of the member's event loop, except those during its start. */
function pausesOf({ events }: MemberRecord): Interval[] {
  const firstServedMs = events?.elections[0]?.result?.atMs ?? Infinity
  return (events?.stalls ?? [])
    .filter(({ kind }) => kind === 'event-loop')
    .map(({ startedAtMs, durationMs }) => ({ fromMs: startedAtMs, toMs: startedAtMs + durationMs }))
    .filter(({ toMs }) => toMs > firstServedMs)
}

/** When the member may have been unreachable, according to its own record. */
function absencesOf(record: MemberRecord, nowMs: number): Interval[] {
  const { events } = record
  if (events === undefined) return [{ fromMs: -Infinity, toMs: undefined }]
  const searches = events.elections
    .filter(({ previous }) => previous !== undefined)
    .map(({ startedAtMs, result }) => ({ fromMs: startedAtMs, toMs: result?.atMs }))
    .filter(({ fromMs, toMs = nowMs }) => toMs - fromMs > electionMsMax)
  return [...pausesOf(record), ...searches]
}

/** The part of a period that lies in the interval, if there is one. */
function within(period: RolePeriod, interval: Interval): RolePeriod | [] {
  const fromMs = Math.max(period.fromMs, interval.fromMs)
  const toMs = Math.min(period.toMs ?? Infinity, interval.toMs ?? Infinity)
  return fromMs < toMs ? { ...period, fromMs, toMs } : []
}

function covers({ fromMs, toMs = Infinity }: Interval, timeMs: number): boolean {
  return fromMs <= timeMs && timeMs < toMs
}

/** One record without gaps for each member. Where periods overlap, the first one with a known role counts. */
function overlay(periods: readonly RolePeriod[], nowMs: number): RolePeriod[] {
  return [...Map.groupBy(periods, (it) => it.serverId)].flatMap(([serverId, all]) => {
    const times = [...new Set(all.flatMap(({ fromMs, toMs }) => [fromMs, toMs ?? fromMs]))]
      .filter((time) => time <= nowMs)
      .toSorted((a, b) => a - b)
    const indexByTime = new Map<number | undefined, number>(times.map((time, at) => [time, at]))
    const indexOf = (time: number | undefined): number => indexByTime.get(time) ?? times.length
    const roles = times.map((): ObservedRole => 'unknown')
    for (const { role, fromMs, toMs } of all.toReversed())
      if (role !== 'unknown') roles.fill(role, indexOf(fromMs), indexOf(toMs))
    const starts = times
      .map((fromMs, at) => ({ serverId, role: roles[at]!, fromMs }))
      .filter(({ role }, at, each) => role !== each[at - 1]?.role)
    return starts.map((start, at) => ({ ...start, toMs: starts[at + 1]?.fromMs }))
  })
}
