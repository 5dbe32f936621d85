/** How roles, servers and the health of an ensemble are named and coloured on every page. */
import type { Ensemble, MemberRole } from '@quorate/admin/v1/contract/ensemble'
import type { Tone } from '../components/badge.tsx'
import type { IconName } from '../components/icon.tsx'
import { formatPlural } from './format.ts'

export interface RoleLook {
  readonly label: string
  readonly tone: Tone
  readonly icon: IconName
}

export const roleLooks: Readonly<Record<MemberRole, RoleLook>> = {
  leader: { label: 'Leader', tone: 'accent', icon: 'crown' },
  follower: { label: 'Follower', tone: 'good', icon: 'server' },
  observer: { label: 'Observer', tone: 'info', icon: 'eye' },
  standalone: { label: 'Standalone', tone: 'accent', icon: 'server' },
  'read-only': { label: 'Read-only', tone: 'warning', icon: 'lock' },
  looking: { label: 'Not serving', tone: 'warning', icon: 'search' },
  unreachable: { label: 'Unreachable', tone: 'danger', icon: 'offline' },
  unknown: { label: 'Unknown', tone: 'neutral', icon: 'server' },
}

export const engineNames: Readonly<Record<Ensemble['engine'], string>> = {
  standalone: 'Standalone',
  zab: 'Zab',
  raft: 'Raft',
  paxos: 'Multi-Paxos',
}

/** The codes of `notReady` that get a badge. */
export const notReadyLabels: ReadonlyMap<string | null, string> = new Map([
  ['DRAINING', 'Draining'],
  ['DISK_STALLED', 'Log disk stalled'],
  ['DAMAGED', 'Data damaged'],
  ['DIVERGED', 'Other history'],
  ['VERIFYING', 'Verifying data'],
  ['LAGGING', 'Lagging'],
  ['COMMITS_STALLED', 'Writes stalled'],
])

export function serverName(id: number, isStandalone = false): string {
  return isStandalone ? 'This server' : `Server ${id}`
}

export function isServing(role: MemberRole): boolean {
  return role === 'leader' || role === 'follower' || role === 'observer' || role === 'standalone'
}

export interface Health {
  readonly label: string
  readonly tone: Tone
  readonly summary: string
}

/** Puts the server's judgement into words. */
export function healthOf(ensemble: Ensemble): Health {
  const { engine, health, hasQuorum, members, failureTolerance, quorumWarnings = [] } = ensemble
  if (members.some(({ notReady }) => notReady === 'WRITES_STOPPED')) {
    const summary = 'Writes are stopped for a merge of the partition groups.'
    return { label: 'Writes stopped', tone: 'danger', summary }
  }
  const warnings = members.flatMap(({ dataWarnings = [] }) => dataWarnings.slice(0, 1))
  const shortages = members.flatMap(({ resourceWarnings = [] }) => resourceWarnings)
  const problems = [...problemsOf(ensemble), ...warnings, ...shortages, ...quorumWarnings]
  if (members.some(({ role, notReady }) => role === 'leader' && notReady === 'COMMITS_STALLED')) {
    const summary = ['No write is being committed.', ...problems].join(' ')
    return { label: 'Writes stalled', tone: 'danger', summary }
  }
  if (engine === 'standalone') {
    if (health === 'degraded')
      return { label: 'Degraded', tone: 'warning', summary: problems.join(' ') }
    return health === 'healthy'
      ? {
          label: 'Serving',
          tone: 'good',
          summary: 'A standalone server. Its data is not replicated.',
        }
      : {
          label: 'Not serving',
          tone: 'danger',
          summary: 'This standalone server is not serving clients.',
        }
  }
  if (!hasQuorum) {
    const summary =
      'This server is not part of a quorum. It accepts no writes until it has a leader.'
    return { label: 'No quorum', tone: 'danger', summary: [summary, ...warnings].join(' ') }
  }
  const serving = members.filter(({ role }) => isServing(role)).length
  const unknown = members.filter(({ role }) => role === 'unknown').length
  const counts = `${serving} of ${formatPlural(members.length, 'server')} serving`
  const summary = [
    unknown === 0 ? `${counts}.` : `${counts}, ${unknown} unknown.`,
    ...(failureTolerance === null || failureTolerance < 0
      ? []
      : [`Failure tolerance: ${failureTolerance}.`]),
    ...problems,
  ].join(' ')
  if (health === 'degraded' || quorumWarnings.length > 0)
    return { label: 'Degraded', tone: 'warning', summary }
  return { label: health === 'healthy' ? 'Healthy' : 'In quorum', tone: 'good', summary }
}

/** Sentences about what the members' roles do not show. */
function problemsOf({ members, unavailableGroups, degradedGroups }: Ensemble): string[] {
  const reasons = members.flatMap(({ notReady }) => notReady ?? [])
  const drainingCount = reasons.filter((reason) => reason === 'DRAINING').length
  const counted = [
    [drainingCount, 'server', 'draining'],
    [reasons.length - drainingCount, 'server', 'not ready'],
    [unavailableGroups, 'partition group', 'unavailable'],
    [degradedGroups ?? 0, 'partition group', 'short of replicas'],
  ] as const
  return counted.flatMap(([count, noun, state]) =>
    count === 0 ? [] : `${formatPlural(count, noun)} ${state}.`,
  )
}
