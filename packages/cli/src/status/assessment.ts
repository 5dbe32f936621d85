/** Judges the health of each member and of the ensemble. */
import { formatHostPort } from '@quorate/protocol/peer/host-port'
import { type ServingMember, zxidLag } from '@quorate/server/four-letter-words/probe-member'
import { weakPointsOf } from '@quorate/consensus/quorum/weak-points'
import { dataNotes, dataProblemsOf } from './data-notes.ts'
import { conflictsOf, historyNotes } from './history-notes.ts'
import { leaderZxidOf, type Survey, type SurveyedMember } from './survey.ts'

export type Health = 'healthy' | 'degraded' | 'no-quorum' | 'unreachable'

export type MemberHealth =
  | 'ok'
  | 'lagging'
  | 'read-only'
  /** It serves, but its `/readyz` fails. */
  | 'not-ready'
  /** It serves, but no majority has settled a digest mismatch. */
  | 'disputed'
  /** It serves, but its files would not survive a restart. */
  | 'unsaved'
  | 'not-serving'
  | 'unreachable'
  /** Its client address is not known. */
  | 'unknown'

export interface AssessedMember extends SurveyedMember {
  readonly health: MemberHealth
  readonly serving?: ServingMember
  /** Transactions behind the leader. Undefined unless the member replicates from a leader that answered. */
  readonly lag?: number | undefined
  readonly problem?: string | undefined
}

export interface Assessment {
  readonly health: Health
  /** Weights or groups make the ensemble depend on one voter. That is not `degraded`, because scripts wait for that state to end. */
  readonly isAtRisk?: boolean
  readonly members: readonly AssessedMember[]
  /** As the leader reports it. */
  readonly failureTolerance?: number | undefined
  /** Sentences about the ensemble as a whole. */
  readonly notes: readonly string[]
}

export function assess(survey: Survey, lagMax: number): Assessment {
  const leaderZxid = leaderZxidOf(survey.members)
  const laggingIds = new Set<number | undefined>(
    survey.members.flatMap(({ probe }) => (probe?.state === 'serving' && probe.laggingIds) || []),
  )
  const members = survey.members
    .map((member) => assessMember(member, leaderZxid, lagMax))
    .map((it): AssessedMember =>
      it.health === 'ok' && laggingIds.has(it.id) ? { ...it, health: 'lagging' } : it,
    )
  const has = (...healths: readonly MemberHealth[]): boolean =>
    members.some(({ health }) => healths.includes(health))
  const conflicts = conflictsOf(members)
  const weakPoints = weakPointsOf(survey.discovery?.membership)
  const notes = [
    ...historyNotes(conflicts),
    ...dataNotes(members),
    ...stallNotes(members),
    ...weakPoints.sentences,
    ...zoneNotes(members),
  ]
  if (survey.discoveryProblem !== undefined)
    notes.push(
      `Cannot read the list of members (${survey.discoveryProblem}), so only the given addresses were checked. List every member, or add conf to 4lw.commands.whitelist.`,
    )
  if (has('unreachable', 'unknown') && members.some((it) => it.sharers))
    notes.push(
      'Several members share an address. One that is not ready, or is Apache ZooKeeper or Quorate up to 0.7.0, may be visible only at its own.',
    )
  if (has('unknown'))
    notes.push('The configuration lacks the client address of some members. List every member.')
  if (members.some(({ serving }) => serving?.notReady === 'DRAINING'))
    notes.push(
      'A draining server accepts no clients. Unless it is stopping or leaving, restart it or run "quorate drain --undo --server ADDRESS --id ID".',
    )
  // A follower or observer serves only while it has a leader.
  if (!has('ok', 'lagging', 'not-ready', 'disputed', 'unsaved'))
    return { health: has('not-serving', 'read-only') ? 'no-quorum' : 'unreachable', members, notes }
  const doubts = [
    ...ensembleDoubts(members, survey),
    ...groupDoubts(members),
    ...memoryDoubts(members),
    ...diskDoubts(members),
  ]
  const isAlone = survey.discoveryProblem !== undefined && members.length === 1
  const isHealthy = members.every(({ health }) => health === 'ok') && doubts.length === 0
  return {
    health: isHealthy && !isAlone && conflicts.length === 0 ? 'healthy' : 'degraded',
    ...(weakPoints.isAvoidable && { isAtRisk: true }),
    members,
    failureTolerance: members.find(
      ({ serving }) => serving?.role === 'leader' && serving.zxid === leaderZxid,
    )?.serving?.failureTolerance,
    notes: [...doubts, ...notes],
  }
}

function zoneNotes(members: readonly AssessedMember[]): string[] {
  const voters = members.filter(({ serving }) => serving && serving.role !== 'observer')
  const [zone, ...others] = new Set(voters.map(({ serving }) => serving!.leaderZone?.name))
  if (others.length > 0) return ['The voters differ in quorate.leaderZone, so it has no effect.']
  const ids = voters.filter(({ serving }) => serving!.leaderZone?.isOwn).map(({ id }) => id ?? '?')
  const servers = ids.map((id) => `server ${id}`).join(' or ') || 'no serving voter is'
  return zone === undefined ? [] : [`Preferred leader: ${servers} in zone ${zone}.`]
}

function assessMember(
  member: SurveyedMember,
  leaderZxid: number | undefined,
  lagMax: number,
): AssessedMember {
  const { probe } = member
  if (probe === undefined) return { ...member, health: 'unknown' }
  if (probe.state === 'unreachable')
    return { ...member, health: 'unreachable', problem: probe.reason }
  if (probe.state === 'not-serving')
    return { ...member, health: 'not-serving', problem: probe.notReady }
  if (probe.role === 'read-only') return { ...member, serving: probe, health: 'read-only' }
  const hasLeader = leaderZxid !== undefined && probe.role !== 'standalone'
  const lag = hasLeader ? zxidLag(leaderZxid, probe.zxid) : undefined
  if (probe.notReady !== undefined)
    return { ...member, serving: probe, lag, health: 'not-ready', problem: probe.notReady }
  for (const { state: health } of dataProblemsOf(member))
    if (health === 'disputed' || health === 'unsaved')
      return { ...member, serving: probe, lag, health }
  return { ...member, serving: probe, lag, health: (lag ?? 0) > lagMax ? 'lagging' : 'ok' }
}

/** Names the disks and links that hold the ensemble up. */
function stallNotes(members: readonly AssessedMember[]): string[] {
  const notes = members.flatMap(({ id, address, problem }) => {
    const name = `server ${id ?? (address && formatHostPort(address))}`
    if (problem === 'DISK_STALLED')
      return `The transaction log of ${name} is stalled. Check the disk of its dataLogDir.`
    const source = members.find(({ serving }) => serving?.laggingIds?.some((it) => it === id))?.id
    if (source === undefined && problem !== 'LAGGING') return []
    return `Replication from ${source === undefined ? 'the leader' : `server ${source}`} to ${name} is too slow. Check that link, and the load of ${name}.`
  })
  if (
    members.some(
      ({ problem, serving }) => problem === 'COMMITS_STALLED' && serving?.role === 'leader',
    )
  )
    notes.unshift('No write is being committed, because no quorum of disks acknowledges it.')
  return notes
}

function memoryDoubts(members: readonly AssessedMember[]): readonly string[] {
  return members.flatMap(({ id, address, serving }) => {
    if (serving?.memory === undefined) return []
    const state =
      serving.memory === 'full' ? 'refuses new load for lack of memory' : 'is low on memory'
    return `Server ${id ?? (address && formatHostPort(address))} ${state}. Delete nodes, move clients to other servers, or add memory.`
  })
}

function diskDoubts(members: readonly AssessedMember[]): readonly string[] {
  return members.flatMap(({ id, address, serving }) =>
    serving?.disk === undefined
      ? []
      : `Server ${id ?? (address && formatHostPort(address))} is low on disk space. Look for DISK_LOW in its log.`,
  )
}

function groupDoubts(members: readonly AssessedMember[]): readonly string[] {
  const doubt = (name: 'unavailableGroupCount' | 'degradedGroupCount', state: string): string[] => {
    const count = Math.max(0, ...members.map(({ serving }) => serving?.[name] ?? 0))
    const groups = count === 1 ? '1 data group is' : `${count} data groups are`
    return count === 0 ? [] : [`${groups} ${state}. Run "quorate partitions list".`]
  }
  const areWritesStopped = members.some(({ serving }) => serving?.notReady === 'WRITES_STOPPED')
  return [
    ...(areWritesStopped
      ? [
          'All writes fail, because a merge has stopped them. Finish it, or run "quorate partitions merge --cancel".',
        ]
      : []),
    ...doubt('unavailableGroupCount', 'unavailable on at least one member'),
    ...doubt('degradedGroupCount', 'short of replicas that are in sync'),
  ]
}

function ensembleDoubts(members: readonly AssessedMember[], survey: Survey): readonly string[] {
  const count = (role: string): number =>
    members.filter(({ serving }) => serving?.role === role).length
  const servingCount = members.filter(({ serving }) => serving !== undefined).length
  if (count('standalone') > 0)
    return servingCount === 1
      ? []
      : ['A standalone server is listed with other servers. They do not share their data.']
  if (count('leader') > 1)
    return [
      'Several servers report that they lead. Either the leader is changing, or the addresses belong to different ensembles.',
    ]
  if (count('leader') === 0 && !survey.isListOnly)
    return ['The leader is not among the servers that answered, so the lag is unknown.']
  return []
}
