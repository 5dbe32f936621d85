/**
 * Merges the members' records of events into one account, which does not depend on the member that merges them.
 *
 * A member records each period in which it had no leader. Only some of these periods are elections: a member that starts or reconnects may
 * find a leader that was elected long ago.
 */
import type {
  ElectionEvent,
  MembershipEvent,
} from '@quorate/server/features/diagnosis/server-events'
import type { MemberRecord } from './member-records.ts'

export interface MergedElection extends ElectionEvent {
  /** Set if only this member was without a leader. */
  readonly serverId: number | undefined
}

/** One member's period without a leader. */
interface Search extends ElectionEvent {
  readonly serverId: number
}

/** A member that serves more than this after the first one has missed the election. */
const lateMs = 2_000

/** Oldest first. A member's start is left out, unless it led to an election. */
export function mergedElections(records: readonly MemberRecord[]): MergedElection[] {
  const searches = records.flatMap(
    ({ serverId, events }) => events?.elections.map((it) => ({ ...it, serverId })) ?? [],
  )
  const ended = searches.filter(({ result }) => result !== undefined)
  const open = searches.filter(({ result }) => result === undefined)
  const byTerm = Map.groupBy(ended, ({ result }) => `${result!.epoch} ${result!.leaderId}`)
  const hasLeader = records.some(
    ({ events, problem }) => !problem && events?.elections.at(-1)?.result !== undefined,
  )
  return [
    ...[...byTerm.values()].flatMap((all) => eventsOfTerm(all, records.length)),
    ...(hasLeader || open.length === 0 ? open : [electionOf(open)]),
  ].toSorted((a, b) => a.startedAtMs - b.startedAtMs)
}

/** The election of one leader, if anyone recorded it, and the members that returned to this leader later. */
function eventsOfTerm(all: readonly Search[], memberCount: number): MergedElection[] {
  const endMs = Math.min(...all.map(({ result }) => result!.atMs))
  const voters = all.filter(
    ({ previous, result }) => previous?.epoch !== result!.epoch && result!.atMs <= endMs + lateMs,
  )
  const returns = all.filter((it) => it.previous !== undefined && !voters.includes(it))
  // Followers that have just started prove an election only if the rest would not have been a majority.
  const isElection =
    voters.some((it) => it.previous !== undefined || it.serverId === it.result!.leaderId) ||
    2 * voters.length >= memberCount
  return isElection ? [electionOf(voters), ...returns] : returns
}

/** Takes all times from one member, so that the duration does not depend on the errors between clocks. */
function electionOf(searches: readonly Search[]): MergedElection {
  const lastEpoch = Math.max(...searches.map(({ previous }) => previous?.epoch ?? -1))
  const witnesses = searches.filter(({ previous }) => (previous?.epoch ?? -1) === lastEpoch)
  // A member with a longer search may have lost its connection before the leader failed.
  const timed =
    witnesses.find(({ serverId, result }) => serverId === result?.leaderId) ??
    witnesses.reduce((a, b) => (lengthOf(b) < lengthOf(a) ? b : a))
  // The previous leader knows best why it stopped. A follower may miss its announcement.
  const { cause, reason } =
    witnesses.find(({ serverId, previous }) => serverId === previous?.leaderId) ??
    witnesses.find((it) => it.cause === 'LEADER_HANDED_OVER') ??
    timed
  return { ...timed, cause, reason, serverId: undefined }
}

function lengthOf({ startedAtMs, result }: Search): number {
  return (result?.atMs ?? Infinity) - startedAtMs
}

/** Oldest first. A member that catches up sees a change late, and may see several as one. */
export function mergedMembershipChanges(records: readonly MemberRecord[]): MembershipEvent[] {
  const changes = records.flatMap(({ events }) => events?.membershipChanges ?? [])
  return [...Map.groupBy(changes, ({ version }) => version).values()]
    .map((all) => all.toSorted((a, b) => sizeOf(a) - sizeOf(b) || a.atMs - b.atMs)[0]!)
    .toSorted((a, b) => a.atMs - b.atMs)
}

function sizeOf({ added, removed, changed }: MembershipEvent): number {
  return added.length + removed.length + changed.length
}
