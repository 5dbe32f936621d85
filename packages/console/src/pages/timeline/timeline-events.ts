/** Turns a timeline into one list of events with a description each. */
import type {
  ForgottenSubtree,
  LargeDelete,
  MembershipChange,
  RoleSpan,
  Stall,
  Timeline,
  TimelineElection,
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
export function eventsOf(timeline: Timeline, isStandalone = false): readonly TimelineEvent[] {
  const { members = [] } = timeline
  const labelAt = (at: number) => (id: number) => {
    const address = addressAt(timeline, id, at)
    return address === undefined ? `${id}` : `${id} (${address})`
  }
  const serverAt = (id: number, at: number) =>
    isStandalone ? 'This server' : `Server ${labelAt(at)(id)}`
  return [
    ...timeline.elections.map((it, index) => electionEvent(it, index, labelAt(it.startedAt))),
    ...timeline.membershipChanges.map((it) => membershipEvent(it, labelAt(it.at))),
    ...timeline.roles.flatMap((it) => absenceEvent(it, timeline.now, labelAt(it.from))),
    ...members.flatMap(({ id, startedAt: at }) =>
      at === null ? [] : startEvent(id, at, serverAt(id, at)),
    ),
    ...members.flatMap(({ id, stalls }) =>
      stalls.map((it) => stallEvent(it, serverAt(id, it.startedAt))),
    ),
    ...(timeline.deletes ?? []).map(deleteEvent),
    ...(timeline.forgotten ?? []).map(forgetEvent),
  ].toSorted((a, b) => b.at - a.at)
}

function electionEvent(election: TimelineElection, index: number, label: Label): TimelineEvent {
  return {
    key: `election ${election.startedAt} ${index}`,
    at: election.startedAt,
    durationMs: election.durationMs,
    kind: election.serverId === undefined ? 'Election' : 'Reconnect',
    tone: election.durationMs === null ? 'warning' : 'accent',
    title: electionTitle(election, label),
    detail: election.reason.charAt(0).toUpperCase() + election.reason.slice(1),
    code: election.cause,
  }
}

function electionTitle(election: TimelineElection, label: Label): string {
  const { serverId, leaderId, epoch, previousLeaderId } = election
  const server = serverId === undefined ? undefined : `Server ${label(serverId)}`
  if (leaderId === null)
    return server ? `${server} is looking for a leader` : 'Looking for a leader'
  const inEpoch = ` in epoch ${epoch}`
  if (server) return `${server} rejoined server ${label(leaderId)}${inEpoch}`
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

function absenceEvent(span: RoleSpan, now: number, label: Label): TimelineEvent | [] {
  const { serverId, role, from, to, isBeforeStart = false } = span
  if (role !== 'unreachable') return []
  const server = `Server ${label(serverId)}`
  const event = {
    key: `outage ${from} ${serverId}`,
    at: from,
    durationMs: to === null ? null : to - from,
  }
  if (!isBeforeStart) {
    const title = `${server} ${to === null ? 'is' : 'was'} unreachable`
    return { ...event, kind: 'Outage', tone: 'danger', title }
  }
  if (to !== null || now - from <= startupMsMax) return []
  return { ...event, kind: 'Waiting', tone: 'warning', title: `${server} has not been seen yet` }
}

function startEvent(id: number, at: number, server: string): TimelineEvent {
  return { key: `start ${id}`, at, kind: 'Start', tone: 'neutral', title: `${server} started` }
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

function stallEvent({ kind, startedAt, durationMs }: Stall, server: string): TimelineEvent {
  return {
    key: `stall ${startedAt} ${kind} ${server}`,
    at: startedAt,
    durationMs,
    kind: 'Stall',
    tone: 'warning',
    title:
      kind === 'fsync'
        ? `${server} had a slow fsync of its transaction log`
        : `${server} had a stall of its event loop`,
  }
}
