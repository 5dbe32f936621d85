/** The metrics of autopilot and autoscaling. */
import type { LoadAgent } from '@quorate/cluster/load/load-agent'
import { gauge, metricSet, type MetricSet, secondsOf } from '@quorate/replica/monitoring/metric-set'
import { type AutopilotReport, autopilotReport } from '../../four-letter-words/autopilot-word.ts'
import type { AutopilotView } from './feature.ts'

const leaderMetrics: MetricSet<AutopilotReport> = metricSet([
  gauge(
    'quorate_autopilot_state',
    'Always 1. The state is steady, changing, disabled, failed, or what autopilot waits for, such as no-spare.',
    ({ state }) => [[{ state }, 1]],
    { labels: ['state'], mntr: false },
  ),
  gauge(
    'quorate_autopilot_target_voters',
    'The number of voters that autopilot keeps.',
    ({ targetVoters }) => targetVoters ?? undefined,
    { mntr: false },
  ),
  gauge(
    'quorate_autopilot_failure_tolerance',
    'The same as `quorate_failure_tolerance`.',
    ({ failureTolerance }) => failureTolerance ?? undefined,
    { mntr: false },
  ),
  gauge(
    'quorate_autopilot_member_healthy',
    '1 if a member is connected to the leader and caught up, otherwise 0. The type is voter or observer.',
    ({ members }) =>
      members.map(({ id, isVoter, zone, isHealthy }) => [
        { member: id, type: isVoter ? 'voter' : 'observer', zone: zone ?? '' },
        isHealthy === null ? undefined : Number(isHealthy),
      ]),
    { labels: ['member', 'type', 'zone'], mntr: false },
  ),
  gauge(
    'quorate_autopilot_last_decision_timestamp_seconds',
    'When autopilot last decided on each kind of action, in seconds since 1970.',
    ({ decisions }) => {
      const oldestFirst = decisions.toReversed()
      const timeByAction = new Map(oldestFirst.map(({ action, time }) => [action, time]))
      return Array.from(timeByAction, ([action, time]) => [{ action }, secondsOf(time)])
    },
    { labels: ['action'], mntr: false },
  ),
])

const reportMetrics: MetricSet<AutopilotReport> = metricSet([
  gauge(
    'quorate_autopilot_enabled',
    '1 if autopilot is on, otherwise 0.',
    ({ enabled }) => Number(enabled),
    { mntr: false, whileLoading: 0 },
  ),
  leaderMetrics.from((report) => (report.isFromLeader ? report : undefined)),
])

const loadMetrics: MetricSet<ReturnType<LoadAgent['status']>> = metricSet([
  gauge(
    'quorate_autoscale_wanted_observers',
    'The number of observers that the load needs, as published by the leader. Every serving member reports it.',
    (status) => status.wantedObservers,
    { mntr: false },
  ),
  gauge(
    'quorate_autoscale_read_utilization',
    "The estimated share of this server's event-loop time that reads use, from 0 to 1.",
    (status) => status.readUtilization,
    { mntr: false },
  ),
])

export const autopilotMetrics: MetricSet<AutopilotView> = metricSet([
  reportMetrics.from(autopilotReport),
  loadMetrics.from(({ load }) => load?.status()),
])
