/** The autopilot section of `quorate status`. */
import type {
  Autopilot,
  AutopilotDecision,
  AutopilotMember,
} from '@quorate/admin/v1/contract/autopilot'
import { printableText } from '@quorate/log/tools/printable-text'
import { formatAge } from '@quorate/protocol/platform/message-parts'
import { alignedLines, type Cell } from './columns.ts'

const decisionsShown = 5

/** Each block ends with an empty line. */
export function autopilotLines(autopilot: Autopilot): readonly string[] {
  const { members, decisions } = autopilot
  const shown = decisions.slice(0, decisionsShown)
  const tables = [
    [['ID', 'TYPE', 'ZONE', 'STATE', 'SEEN BY LEADER'], ...members.map(memberCells)],
    [['TIME', 'DECISION', 'ID', 'REASON'], ...shown.map(decisionCells)],
  ].filter((rows) => rows.length > 1)
  return [summary(autopilot), ...tables.map(alignedLines)].flatMap((block) => [...block, ''])
}

function summary(autopilot: Autopilot): readonly string[] {
  const { enabled, state, reason, members, targetVoters, failureTolerance, wantedObservers } =
    autopilot
  const isIdle = !enabled && (state === 'disabled' || state === 'standby')
  const heading = isIdle ? 'Autopilot: off.' : printableText(`Autopilot: ${state}. ${reason}`)
  if (members.length === 0) return [heading]
  const voters = members.filter(({ isVoter }) => isVoter).length
  const counts = [
    `Voters: ${voters}${targetVoters === null ? '' : ` (target ${targetVoters})`}.`,
    `Observers: ${members.length - voters}${wantedObservers === null ? '' : ` (wanted ${wantedObservers})`}.`,
    `Failure tolerance: ${failureTolerance ?? 'unknown'}.`,
  ]
  return [heading, counts.join(' ')]
}

function memberCells({ id, isVoter, zone, state, isHealthy, forMs }: AutopilotMember): Cell[] {
  const duration = forMs === null ? '' : ` for ${formatAge(forMs)}`
  const health = isHealthy === null ? null : `${isHealthy ? 'healthy' : 'unhealthy'}${duration}`
  return [id, isVoter ? 'voter' : 'observer', zone, state, health]
}

function decisionCells({ time, action, serverId, reason }: AutopilotDecision): Cell[] {
  return [new Date(time).toISOString().replace(/\.\d+/, ''), action, serverId, reason]
}
