/** Turns a timeline into one list of events with a description each. */
import type {
  Election,
  LargeDelete,
  MembershipChange,
  RoleSpan,
  Stall,
  Timeline,
} from '@quorate/admin/contract'
import type { Tone } from '../../components/badge.tsx'
import { formatPlural } from '../../format/format.ts'
import { serverName } from '../../format/roles.ts'

export interface TimelineEvent {
  readonly key: string
  readonly at: number
  /** Null while the event lasts; undefined if it has no duration. */
  readonly durationMs?: number | null
  readonly kind: string
  readonly tone: Tone
  readonly title: string
  readonly detail?: string
  readonly code?: string
  readonly deleted?: LargeDelete
}

/** The servers of a new ensemble do not start at the same moment. */
const startupMsMax = 10_000

/** @returns the events, newest first */
export function eventsOf(timeline: Timeline): readonly TimelineEvent[] {
  return [
    ...timeline.elections.map(electionEvent),
    ...timeline.membershipChanges.map(membershipEvent),
    ...timeline.roles.filter(isOutage).map(outageEvent),
    ...timeline.stalls.map(stallEvent),
    ...(timeline.deletes ?? []).map(deleteEvent),
  ].toSorted((a, b) => b.at - a.at)
}

function electionEvent(election: Election, index: number): TimelineEvent {
  return {
    key: `election ${election.startedAt} ${index}`,
    at: election.startedAt,
    durationMs: election.durationMs,
    kind: 'Election',
    tone: election.durationMs === null ? 'warning' : 'accent',
    title: electionTitle(election),
    detail: election.reason.charAt(0).toUpperCase() + election.reason.slice(1),
    code: election.cause,
  }
}

function electionTitle(election: Election): string {
  const { durationMs, leaderId, epoch, previousLeaderId, previousEpoch } = election
  if (durationMs === null) return 'Looking for a leader'
  if (leaderId === null) return 'This server is serving again'
  const inEpoch = epoch === null ? '' : ` in epoch ${epoch}`
  if (epoch !== null && epoch === previousEpoch)
    return `This server rejoined server ${leaderId}${inEpoch}`
  if (previousLeaderId === null) return `${serverName(leaderId)} leads${inEpoch}`
  return previousLeaderId === leaderId
    ? `${serverName(leaderId)} was elected again${inEpoch}`
    : `${serverName(leaderId)} took over from server ${previousLeaderId}${inEpoch}`
}

function membershipEvent({
  at,
  version,
  added,
  removed,
  changed,
}: MembershipChange): TimelineEvent {
  const parts = [
    ...added.map((id) => `${serverName(id)} was added`),
    ...removed.map((id) => `${serverName(id)} was removed`),
    ...changed.map((id) => `${serverName(id)} has a new role or address`),
  ]
  return {
    key: `membership ${at} ${version}`,
    at,
    kind: 'Membership',
    tone: 'info',
    title: parts.join('. ') || 'The configuration changed',
    detail: `Configuration version ${version}`,
  }
}

function isOutage(
  { serverId, role, from, to }: RoleSpan,
  _: number,
  all: readonly RoleSpan[],
): boolean {
  if (role !== 'unreachable') return false
  const hasRun = all.some(
    (it) => it.serverId === serverId && it.from < from && it.role !== 'unknown',
  )
  return hasRun || (to ?? Infinity) - from > startupMsMax
}

function outageEvent({ serverId, from, to }: RoleSpan): TimelineEvent {
  return {
    key: `outage ${from} ${serverId}`,
    at: from,
    durationMs: to === null ? null : to - from,
    kind: 'Outage',
    tone: 'danger',
    title: `${serverName(serverId)} ${to === null ? 'is' : 'was'} unreachable`,
  }
}

function deleteEvent(deleted: LargeDelete): TimelineEvent {
  const { path, count, startedAt: at, durationMs, session } = deleted
  const title = `${formatPlural(count, 'node')} were deleted in ${path}`
  const event = { key: `delete ${at} ${session} ${path}`, at, durationMs, title, deleted }
  return { ...event, kind: 'Delete', tone: 'danger', detail: session ? `Session ${session}` : '' }
}

function stallEvent({ kind, startedAt, durationMs }: Stall): TimelineEvent {
  return {
    key: `stall ${startedAt} ${kind}`,
    at: startedAt,
    durationMs,
    kind: 'Stall',
    tone: 'warning',
    title: kind === 'fsync' ? 'An fsync of the transaction log was slow' : 'The event loop stalled',
  }
}
