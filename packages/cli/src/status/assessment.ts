/** Applies the common judgement of health to a survey, and explains the result in notes. */
import {
  type JudgedMember,
  judgeEnsemble,
  type Judgement,
  type MemberHealth,
  resourceWarningsOf,
} from '@quorate/admin/health/ensemble-health'
import { formatHostPort } from '@quorate/protocol/peer/host-port'
import type { ServingMember } from '@quorate/server/four-letter-words/probe-member'
import { weakPointsOf } from '@quorate/consensus/quorum/weak-points'
import { dataNotes } from './data-notes.ts'
import { conflictsOf, ledgerNotes } from './ledger-notes.ts'
import { observationOf, type Survey, type SurveyedMember } from './survey.ts'

export type Health = 'healthy' | 'degraded' | 'no-quorum' | 'unreachable'

export interface AssessedMember extends SurveyedMember, JudgedMember {
  readonly serving?: ServingMember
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
  const judgement = judgeEnsemble(survey.members.map(observationOf), lagMax)
  const members = survey.members.map((member, at) => assessed(member, judgement.members[at]!))
  const has = (...healths: readonly MemberHealth[]): boolean =>
    members.some(({ health }) => healths.includes(health))
  const weakPoints = weakPointsOf(survey.discovery?.membership)
  const notes = [
    ...ledgerNotes(conflictsOf(members)),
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
      'Several members share an address. One that is not ready, or is Apache ZooKeeper, may be visible only at its own.',
    )
  if (has('unknown'))
    notes.push('The configuration lacks the client address of some members. List every member.')
  if (members.some(({ serving }) => serving?.notReady === 'DRAINING'))
    notes.push(
      'A draining server accepts no clients. Unless it is stopping or leaving, restart it or run "quorate drain --undo --server ADDRESS --id ID".',
    )
  if (judgement.health === 'no-quorum')
    return { health: has('not-serving', 'read-only') ? 'no-quorum' : 'unreachable', members, notes }
  const surveyDoubts = doubtsAbout(survey, members)
  const isAlone = survey.discoveryProblem !== undefined && members.length === 1
  const isHealthy = judgement.health === 'healthy' && surveyDoubts.length === 0 && !isAlone
  return {
    health: isHealthy ? 'healthy' : 'degraded',
    ...(weakPoints.isAvoidable && { isAtRisk: true }),
    members,
    failureTolerance: judgement.failureTolerance,
    notes: [
      ...surveyDoubts,
      ...groupNotes(judgement, members),
      ...resourceNotes(members),
      ...notes,
    ],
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

function assessed(member: SurveyedMember, judged: JudgedMember): AssessedMember {
  const { probe } = member
  if (probe?.state === 'unreachable') return { ...member, ...judged, problem: probe.reason }
  if (probe?.state !== 'serving') return { ...member, ...judged, problem: probe?.notReady }
  const problem = judged.health === 'not-ready' ? probe.notReady : undefined
  return { ...member, ...judged, serving: probe, problem }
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

function resourceNotes(members: readonly AssessedMember[]): readonly string[] {
  return members.flatMap(({ id, address, serving }) =>
    serving ? resourceWarningsOf(serving, `${id ?? (address && formatHostPort(address))}`) : [],
  )
}

function groupsNote(count: number, state: string): readonly string[] {
  const groups = count === 1 ? '1 data group is' : `${count} data groups are`
  return count === 0 ? [] : [`${groups} ${state}. Run "quorate partitions list".`]
}

function groupNotes(judgement: Judgement, members: readonly AssessedMember[]): readonly string[] {
  const areWritesStopped = members.some(({ serving }) => serving?.notReady === 'WRITES_STOPPED')
  return [
    ...(areWritesStopped
      ? [
          'All writes fail, because a merge has stopped them. Finish it, or run "quorate partitions merge --cancel".',
        ]
      : []),
    ...groupsNote(judgement.unavailableGroupCount, 'unavailable on at least one member'),
    ...groupsNote(judgement.degradedGroupCount ?? 0, 'short of replicas that are in sync'),
  ]
}

/** Why the servers that answered may not be one whole ensemble. */
function doubtsAbout(survey: Survey, members: readonly AssessedMember[]): readonly string[] {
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
