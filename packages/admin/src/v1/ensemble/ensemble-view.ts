/** Combines what this server knows of the members with the results of probes. Its own knowledge comes first. */
import { formatHostPort } from '@quorate/protocol/peer/host-port'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { zxidLag } from '@quorate/server/four-letter-words/probe-member'
import type { ServerOperations } from '@quorate/server/server-operations'
import { shownAddressOf } from '@quorate/consensus/quorum/server-label'
import { weakPointsOf } from '@quorate/consensus/quorum/weak-points'
import { isStorageCode } from '@quorate/server/four-letter-words/answer'
import { describeDataProblem, describeRepairs } from '@quorate/server/monitoring/data-problems'
import { historyReportOf } from '@quorate/server/monitoring/two-histories'
import type { AdminContext } from '../../admin-context.ts'
import type { Ensemble, EnsembleMember } from '../contract/ensemble.ts'
import { memberIdsOf } from './member-poll.ts'
import { clientAddressOf, type MemberProbes, type ProbeResult } from './member-probes.ts'

export function ensembleView(
  context: AdminContext,
  operations: ServerOperations,
  probes: MemberProbes,
): Ensemble {
  const { diagnosis, inspection } = operations
  const { serverId, membership, replica } = inspection
  const { leadership } = diagnosis.events
  const { health } = inspection
  const known = diagnosis.knownRoles()
  const status = replica.engineStatus()
  const isLeader = leadership?.leaderId === serverId
  const leaderProbe = leadership && !isLeader ? probes.resultOf(leadership.leaderId) : undefined
  const confirmed = leaderProbe?.role === 'leader' ? leaderProbe : undefined
  const leaderZxid = isLeader ? replica.lastZxid : confirmed?.zxid

  const zxidOf = (id: number): Zxid | undefined => {
    if (id === serverId) return status && (confirmed?.ownZxid ?? replica.lastZxid)
    const learner = isLeader ? status?.learners.find((it) => it.serverId === id) : undefined
    // A follower acknowledges a transaction before it is committed.
    if (learner?.isFed === true && !learner.isObserver && learner.ackedZxid > 0)
      return Math.min(learner.ackedZxid, replica.lastZxid)
    return probes.resultOf(id)?.zxid
  }

  const memberOf = (id: number): EnsembleMember => {
    const isSelf = id === serverId
    const member = membership?.memberById.get(id)
    const probe = probes.resultOf(id)
    const role = known.get(id) ?? diagnosis.roles.roleOf(id, performance.now())
    const isInQuorum = role === 'leader' || role === 'follower' || role === 'observer'
    const zxid = isSelf || isInQuorum || role === 'read-only' ? zxidOf(id) : undefined
    const server = isSelf ? context.server() : undefined
    const address =
      (member && clientAddressOf(member)) ?? (server && { host: server.address, port: server.port })
    const isLagging = (isLeader ? health : confirmed)?.laggingIds?.includes(id) === true
    const code = (isSelf ? health : probe)?.notReady ?? (isLagging ? 'LAGGING' : null)
    const hasLag = isInQuorum && zxid !== undefined && leaderZxid !== undefined
    return {
      id,
      isSelf,
      isVoter: member?.isVoter ?? membership === undefined,
      role,
      clientAddress: address === undefined ? null : formatHostPort(address),
      address: shownAddressOf(member),
      consoleUrl: context.admin.memberUrls?.get(id) ?? null,
      zxid: zxid === undefined ? null : `0x${formatZxid(zxid)}`,
      lag: hasLag ? zxidLag(leaderZxid, zxid) : null,
      connections: isSelf ? inspection.connectionCount : (probe?.connectionCount ?? null),
      notReady: isInQuorum || role === 'standalone' || isStorageCode(code) ? code : null,
      ...dataWarningsOf(id, isSelf ? health : probe),
      problem: probe?.problem ?? null,
    }
  }

  const weakPoints = weakPointsOf(membership)
  return {
    serverId,
    engine: membership === undefined ? 'standalone' : (context.config.ensemble?.consensus ?? 'zab'),
    hasQuorum: leadership !== undefined || known.get(serverId) === 'standalone',
    leaderId: leadership?.leaderId ?? null,
    epoch: leadership?.epoch ?? null,
    failureTolerance: health.failureTolerance ?? confirmed?.failureTolerance ?? null,
    ...(weakPoints.isAvoidable && { quorumWarnings: [...weakPoints.sentences] }),
    unavailableGroups: inspection.unavailableGroupCount ?? 0,
    degradedGroups: health.degradedGroupCount ?? confirmed?.degradedGroupCount ?? null,
    members: memberIdsOf(operations).map(memberOf),
  }
}

function dataWarningsOf(
  id: number,
  { dataProblems = [], repairCount }: Pick<ProbeResult, 'dataProblems' | 'repairCount'> = {},
): Pick<EnsembleMember, 'dataWarnings' | 'historyConflicts' | 'repairWarning'> {
  const own = dataProblems.filter(({ serverId }) => serverId === id)
  const [repairWarning] = describeRepairs(id, repairCount)
  const historyConflicts = own.flatMap(({ group, histories }) =>
    histories
      ? { group, own: historyReportOf(histories.own), other: historyReportOf(histories.other) }
      : [],
  )
  return {
    ...(historyConflicts.length > 0 && { historyConflicts }),
    ...(own.length > 0 && { dataWarnings: own.map(describeDataProblem) }),
    ...(repairWarning !== undefined && { repairWarning }),
  }
}
