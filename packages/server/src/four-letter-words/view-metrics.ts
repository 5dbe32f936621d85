/** Apache ZooKeeper's gauges of a serving server. They are read from an `InspectedServer`, which a program may implement itself. */
import type { ServerView } from '@quorate/replica/monitoring/inspection'
import { gauge, metricSet, type MetricSet } from '@quorate/replica/monitoring/metric-set'
import type { EnsembleView, InspectedServer } from './inspected-server.ts'

export const leaderMetrics: MetricSet<NonNullable<EnsembleView['leading']>> = metricSet([
  gauge('learners', 'Connected followers and observers.', (leading) => leading.learnerCount),
  gauge(
    'synced_followers',
    'Followers that receive proposals.',
    (leading) => leading.followerCount,
  ),
  gauge(
    'synced_non_voting_followers',
    'Followers that receive proposals but have no vote.',
    (leading) => leading.nonVoterCount,
  ),
  gauge(
    'pending_syncs',
    'Calls of sync that await their reply.',
    (leading) => leading.pendingSyncCount,
  ),
  gauge(
    'leader_uptime',
    'Time since the server began to lead, in ms.',
    (leading) => leading.leadingForMs,
  ),
  gauge(
    'last_proposal_size',
    'Bytes of the last proposal, or -1.',
    (leading) => leading.proposalBytes.last,
  ),
  gauge(
    'max_proposal_size',
    'Bytes of the largest proposal since the last reset, or -1.',
    (leading) => leading.proposalBytes.max,
  ),
  gauge(
    'min_proposal_size',
    'Bytes of the smallest proposal since the last reset, or -1.',
    (leading) => leading.proposalBytes.min,
  ),
])

const ensembleMetrics: MetricSet<EnsembleView> = metricSet([
  gauge(
    'quorum_size',
    'Voters in the active configuration. Absent on a standalone server.',
    (ensemble) => ensemble.voterCount,
  ),
  gauge(
    'observer_master_id',
    'On an observer: the server that it is connected to.',
    (ensemble) => ensemble.observerMasterId,
  ),
  gauge(
    'synced_observers',
    'Observers that this leader or observer master serves.',
    (ensemble) => ensemble.leading?.observerCount ?? ensemble.servedObserverCount,
  ),
  leaderMetrics.from((ensemble) => ensemble.leading),
])

const serverViewMetrics: MetricSet<ServerView> = metricSet([
  gauge(
    'avg_latency',
    'Mean request latency since the last reset, in ms.',
    (view) => view.latency.averageMs,
    { isFraction: true },
  ),
  gauge(
    'max_latency',
    'Highest request latency since the last reset, in ms.',
    (view) => view.latency.maxMs,
  ),
  gauge(
    'min_latency',
    'Lowest request latency since the last reset, in ms.',
    (view) => view.latency.minMs,
  ),
  gauge(
    'packets_received',
    'Packets received from clients since the last reset.',
    (view) => view.receivedCount,
  ),
  gauge('packets_sent', 'Packets sent to clients since the last reset.', (view) => view.sentCount),
  gauge(
    'outstanding_requests',
    'Requests that await their reply.',
    (view) => view.outstandingCount,
  ),
  gauge('znode_count', 'Nodes in the tree. The root counts twice.', (view) => view.nodeCount),
  gauge('watch_count', 'Watches on this server.', (view) => view.watchCount),
  gauge('ephemerals_count', 'Ephemeral nodes.', (view) => view.ephemeralCount),
  gauge(
    'approximate_data_size',
    'Bytes of all paths and values.',
    (view) => view.approximateDataSize,
  ),
  gauge(
    'global_sessions',
    'Sessions of the ensemble, without local sessions.',
    (view) => view.globalSessionCount ?? view.sessionCount,
  ),
  gauge(
    'local_sessions',
    'Sessions that only this server knows.',
    (view) => view.localSessionCount ?? 0,
  ),
  gauge(
    'last_client_response_size',
    'Bytes of the last reply, or -1.',
    (view) => view.lastReplyBytes,
  ),
  gauge(
    'max_client_response_size',
    'Bytes of the largest reply since the last reset, or -1.',
    (view) => view.maxReplyBytes,
  ),
  gauge(
    'min_client_response_size',
    'Bytes of the smallest reply since the last reset, or -1.',
    (view) => view.minReplyBytes,
  ),
])

export const viewMetrics: MetricSet<InspectedServer> = metricSet([
  ensembleMetrics.from(servingEnsembleOf),
  serverViewMetrics.from((server) => server.view()),
  gauge('num_alive_connections', 'Client connections.', (server) => server.connectionCount),
])

/** Apache ZooKeeper reports no ensemble metrics in read-only mode. */
export function servingEnsembleOf({ ensemble, mode }: InspectedServer): EnsembleView | undefined {
  return mode === 'read-only' ? undefined : ensemble
}
