/** The state of autopilot. */
import type { AutopilotReport } from '@quorate/server'
import { gauge, type MetricGroup, secondsOf } from '../metric.ts'
import type { Reading } from '../reading.ts'

function ofLeader({ autopilot }: Reading): AutopilotReport | undefined {
  return autopilot.isFromLeader ? autopilot : undefined
}

export const autopilotMetrics: MetricGroup = {
  title: 'Autopilot',
  intro:
    'Every server exports `quorate_autopilot_enabled`. Only the leader exports the others, and only with autopilot, autoscaling or joins turned on.',
  metrics: [
    gauge('quorate_autopilot_enabled', '1 if autopilot is on, otherwise 0.', ({ autopilot }) =>
      Number(autopilot.enabled),
    ),
    {
      name: 'quorate_autopilot_state',
      type: 'gauge',
      labels: ['state'],
      help: 'Always 1. The state is steady, changing, disabled, failed, or what autopilot waits for, such as no-spare.',
      read: (reading) => ofLeader(reading) && [[{ state: reading.autopilot.state }, 1]],
    },
    gauge(
      'quorate_autopilot_target_voters',
      'The number of voters that autopilot keeps.',
      (reading) => ofLeader(reading)?.targetVoters ?? undefined,
    ),
    gauge(
      'quorate_autopilot_failure_tolerance',
      'The same as `quorate_failure_tolerance`.',
      (reading) => ofLeader(reading)?.failureTolerance ?? undefined,
    ),
    {
      name: 'quorate_autopilot_member_healthy',
      type: 'gauge',
      labels: ['member', 'type', 'zone'],
      help: '1 if a member is connected to the leader and caught up, otherwise 0. The type is voter or observer.',
      read: (reading) =>
        ofLeader(reading)?.members.map(({ id, isVoter, zone, isHealthy }) => [
          { member: id, type: isVoter ? 'voter' : 'observer', zone: zone ?? '' },
          isHealthy === null ? undefined : Number(isHealthy),
        ]),
    },
    {
      name: 'quorate_autopilot_last_decision_timestamp_seconds',
      type: 'gauge',
      labels: ['action'],
      help: 'When autopilot last decided on each kind of action, in seconds since 1970.',
      read: (reading) => {
        const oldestFirst = ofLeader(reading)?.decisions.toReversed() ?? []
        const timeByAction = new Map(oldestFirst.map(({ action, time }) => [action, time]))
        return Array.from(timeByAction, ([action, time]) => [{ action }, secondsOf(time)])
      },
    },
  ],
}
