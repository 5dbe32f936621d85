/** Turns a timeline into one list of events with a description each. */
import type {
  Election,
  ForgottenSubtree,
  LargeDelete,
  MembershipChange,
  RoleSpan,
  Stall,
  Timeline,
} from '@quorate/admin/v1/contract/timeline'
import type { Tone } from '../../components/badge.tsx'
import { formatPlural } from '../../format/format.ts'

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

/** The address that a server had at that time, or else its last one. A replacement on another host can have the same ID. */
export function addressAt(
  { addresses = [] }: Timeline,
  id: number,
  at: number,
): string | undefined {
  const own = addresses.filter(({ serverId }) => serverId === id)
  return (own.find(({ to }) => at <= (to ?? Infinity)) ?? own.at(-1))?.address
}

/** Such as `3 (zk3:2181)`. */
type Label = (id: number) => string

/** @returns the events, newest first */
export function eventsOf(timeline: Timeline): readonly TimelineEvent[] {
  const labelAt = (at: number) => (id: number) => {
    const address = addressAt(timeline, id, at)
    return address === undefined ? `${id}` : `${id} (${address})`
  }
  return [
    ...timeline.elections.map((it, index) => electionEvent(it, index, labelAt(it.startedAt))),
    ...timeline.membershipChanges.map((it) => membershipEvent(it, labelAt(it.at))),
    ...timeline.roles.filter(isOutage).map((it) => outageEvent(it, labelAt(it.from))),
    ...timeline.stalls.map(stallEvent),
    ...(timeline.deletes ?? []).map(deleteEvent),
    ...(timeline.forgotten ?? []).map(forgetEvent),
  ].toSorted((a, b) => b.at - a.at)
}

function electionEvent(election: Election, index: number, label: Label): TimelineEvent {
  return {
    key: `election ${election.startedAt} ${index}`,
    at: election.startedAt,
    durationMs: election.durationMs,
    kind: 'Election',
    tone: election.durationMs === null ? 'warning' : 'accent',
    title: electionTitle(election, label),
    detail: election.reason.charAt(0).toUpperCase() + election.reason.slice(1),
    code: election.cause,
  }
}

function electionTitle(election: Election, label: Label): string {
  const { durationMs, leaderId, epoch, previousLeaderId, previousEpoch } = election
  if (durationMs === null) return 'Looking for a leader'
  if (leaderId === null) return 'This server is serving again'
  const inEpoch = epoch === null ? '' : ` in epoch ${epoch}`
  if (epoch !== null && epoch === previousEpoch)
    return `This server rejoined server ${label(leaderId)}${inEpoch}`
  if (previousLeaderId === null) return `Server ${label(leaderId)} leads${inEpoch}`
  return previousLeaderId === leaderId
    ? `Server ${label(leaderId)} was elected again${inEpoch}`
    : `Server ${label(leaderId)} took over from server ${label(previousLeaderId)}${inEpoch}`
}

function membershipEvent(
  { at, version, added, removed, changed }: MembershipChange,
  label: Label,
): TimelineEvent {
  const parts = [
    ...added.map((id) => `Server ${label(id)} was added`),
    ...removed.map((id) => `Server ${label(id)} was removed`),
    ...changed.map((id) => `Server ${label(id)} has a new role or address`),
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

function outageEvent({ serverId, from, to }: RoleSpan, label: Label): TimelineEvent {
  return {
    key: `outage ${from} ${serverId}`,
    at: from,
    durationMs: to === null ? null : to - from,
    kind: 'Outage',
    tone: 'danger',
    title: `Server ${label(serverId)} ${to === null ? 'is' : 'was'} unreachable`,
  }
}

function deleteEvent(deleted: LargeDelete): TimelineEvent {
  const { path, count, startedAt: at, durationMs, session } = deleted
  const title = `${formatPlural(count, 'node')} were deleted in ${path}`
  const event = { key: `delete ${at} ${session} ${path}`, at, durationMs, title, deleted }
  return { ...event, kind: 'Delete', tone: 'danger', detail: session ? `Session ${session}` : '' }
}

function forgetEvent({ at, zxid, path, isExact }: ForgottenSubtree, index: number): TimelineEvent {
  const subtree = isExact ? `${path} and all nodes below it` : `a subtree below ${path}`
  const point = zxid === null ? 'this time' : `zxid ${zxid}`
  return {
    key: `forget ${at} ${index}`,
    at,
    kind: 'Forget',
    tone: 'warning',
    title: `The earlier values of ${subtree} were forgotten`,
    detail: `Undo and history can no longer use the values that were replaced or deleted there up to ${point}.`,
  }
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
