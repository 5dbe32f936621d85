/** Combines what this server knows of the members with the results of probes. Its own knowledge comes first. */
import { formatHostPort } from '@quorate/protocol/peer/host-port'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { shownAddressOf } from '@quorate/consensus/quorum/server-label'
import { weakPointsOf } from '@quorate/consensus/quorum/weak-points'
import type { ServerParts } from '@quorate/server/features/index'
import { isStorageCode } from '@quorate/server/four-letter-words/answer'
import { describeDataProblem, describeRepairs } from '@quorate/server/monitoring/data-problems'
import { ledgerReportOf } from '@quorate/server/monitoring/two-ledgers'
import type { AdminContext } from '../../admin-context.ts'
import {
  isServing,
  judgeEnsemble,
  type ObservedMember,
  resourceWarningsOf,
} from '../../health/ensemble-health.ts'
import type { Ensemble, EnsembleMember } from '../contract/ensemble.ts'
import { memberIdsOf } from './member-poll.ts'
import { clientAddressOf, type MemberProbes, type ProbeResult } from './member-probes.ts'

/** The zxids of other members are up to a few seconds old, so only the leader's report of a slow member counts as lagging. */
const lagMax = Infinity

export function ensembleView(
  context: AdminContext,
  parts: ServerParts,
  probes: MemberProbes,
): Ensemble {
  const diagnosis = parts.views.diagnosis.records
  const { inspection } = parts.core
  const { serverId, membership, health } = inspection
  const { leadership } = diagnosis.events
  const observed = observeMembers(parts, probes)
  const judgement = judgeEnsemble(observed, lagMax)
  const slowIds = observed.flatMap(({ laggingIds = [] }) => laggingIds)

  const memberOf = (observation: Observation, at: number): EnsembleMember => {
    const { id, role, zxid } = observation
    const isSelf = id === serverId
    const member = membership?.memberById.get(id)
    const probe = probes.resultOf(id)
    const server = isSelf ? context.server() : undefined
    const address =
      (member && clientAddressOf(member)) ?? (server && { host: server.address, port: server.port })
    const code = observation.notReady ?? (slowIds.includes(id) ? 'LAGGING' : null)
    const resourceWarnings = resourceWarningsOf(observation, `${id}`)
    return {
      id,
      isSelf,
      isVoter: member?.isVoter ?? membership === undefined,
      role,
      clientAddress: address === undefined ? null : formatHostPort(address),
      address: shownAddressOf(member),
      consoleUrl: context.admin.memberUrls?.get(id) ?? null,
      zxid: zxid === undefined ? null : `0x${formatZxid(zxid)}`,
      lag: leadership === undefined ? null : (judgement.members[at]!.lag ?? null),
      connections: isSelf ? inspection.connectionCount : (probe?.connectionCount ?? null),
      notReady: isServing(role) || isStorageCode(code) ? code : null,
      ...dataWarningsOf(id, isSelf ? health : probe),
      ...(resourceWarnings.length > 0 && { resourceWarnings }),
      problem: probe?.problem ?? null,
    }
  }

  const weakPoints = weakPointsOf(membership)
  const hasQuorum =
    leadership !== undefined || diagnosis.knownRoles().get(serverId) === 'standalone'
  return {
    serverId,
    engine: membership === undefined ? 'standalone' : (context.config.ensemble?.consensus ?? 'zab'),
    health: judgement.health,
    hasQuorum,
    leaderId: leadership?.leaderId ?? null,
    epoch: leadership?.epoch ?? null,
    failureTolerance: judgement.failureTolerance ?? null,
    ...(weakPoints.isAvoidable && { quorumWarnings: [...weakPoints.sentences] }),
    unavailableGroups: judgement.unavailableGroupCount,
    degradedGroups: judgement.degradedGroupCount ?? null,
    members: observed.map(memberOf),
  }
}

type Observation = ObservedMember & { readonly id: number }

function observeMembers(parts: ServerParts, probes: MemberProbes): Observation[] {
  const diagnosis = parts.views.diagnosis.records
  const { inspection } = parts.core
  const { serverId, replica, health } = inspection
  const leaderId = diagnosis.events.leadership?.leaderId
  const known = diagnosis.knownRoles()
  const status = replica.engineStatus()
  const isLeader = leaderId === serverId
  const leaderProbe = leaderId === undefined || isLeader ? undefined : probes.resultOf(leaderId)
  const confirmed = leaderProbe?.role === 'leader' ? leaderProbe : undefined

  const zxidOf = (id: number): Zxid | undefined => {
    if (id === serverId) return status && (confirmed?.ownZxid ?? replica.lastZxid)
    if (id === leaderId) return confirmed?.zxid
    const learner = isLeader ? status?.learners.find((it) => it.serverId === id) : undefined
    // A follower acknowledges a transaction before it is committed.
    if (learner?.isFed === true && !learner.isObserver && learner.ackedZxid > 0)
      return Math.min(learner.ackedZxid, replica.lastZxid)
    return probes.resultOf(id)?.zxid
  }

  return memberIdsOf(parts).map((id) => {
    const isSelf = id === serverId
    const role = known.get(id) ?? diagnosis.roles.roleOf(id, performance.now())
    const report = isSelf ? health : probes.resultOf(id)
    // Only this server and its own leader speak for the ensemble.
    const figures = isSelf ? health : id === leaderId ? confirmed : undefined
    return {
      id,
      role,
      zxid: isSelf || isServing(role) || role === 'read-only' ? zxidOf(id) : undefined,
      notReady: report?.notReady,
      dataProblems: report?.dataProblems,
      memory: report?.memory,
      disk: report?.disk,
      laggingIds: id === leaderId ? figures?.laggingIds : undefined,
      failureTolerance: figures?.failureTolerance,
      degradedGroupCount: figures?.degradedGroupCount,
      unavailableGroupCount: isSelf ? inspection.unavailableGroupCount : undefined,
    }
  })
}

function dataWarningsOf(
  id: number,
  { dataProblems = [], repairCount }: Pick<ProbeResult, 'dataProblems' | 'repairCount'> = {},
): Pick<EnsembleMember, 'dataWarnings' | 'historyConflicts' | 'repairWarning'> {
  const own = dataProblems.filter(({ serverId }) => serverId === id)
  const [repairWarning] = describeRepairs(id, repairCount)
  const historyConflicts = own.flatMap(({ group, ledgers }) =>
    ledgers
      ? { group, own: ledgerReportOf(ledgers.own), other: ledgerReportOf(ledgers.other) }
      : [],
  )
  return {
    ...(historyConflicts.length > 0 && { historyConflicts }),
    ...(own.length > 0 && { dataWarnings: own.map(describeDataProblem) }),
    ...(repairWarning !== undefined && { repairWarning }),
  }
}
