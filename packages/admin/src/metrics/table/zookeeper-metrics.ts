/** Metrics with the names, types and units of Apache ZooKeeper 3.9's Prometheus provider. */
import type { RequestKind } from '@quorate/replica'
import { counter, gauge, type Metric, type MetricGroup } from '../metric.ts'

function mntrGauge(name: string, help: string): Metric {
  return gauge(name, help, (reading) => reading.serving && reading.figure(name))
}

function mntrCounter(name: string, help: string): Metric {
  return counter(name, help, (reading) => reading.figure(name))
}

function mntrSummary(name: string, help: string): Metric {
  return {
    name,
    type: 'summary',
    help,
    read: (reading) => {
      const count = reading.figure(`cnt_${name}`)
      const sum = reading.figure(`sum_${name}`)
      return count === undefined || sum === undefined ? undefined : { count, sum }
    },
  }
}

function latencySummary(name: string, help: string, kinds: readonly RequestKind[]): Metric {
  return {
    name,
    type: 'summary',
    help,
    read: ({ metrics }) => {
      if (metrics === undefined) return undefined
      const histograms = kinds.map((kind) => metrics.requestLatencies[kind])
      return {
        count: histograms.reduce((total, { count }) => total + count, 0),
        sum: histograms.reduce((total, { sumMs }) => total + sumMs, 0),
      }
    },
  }
}

export const servingGauges: MetricGroup = {
  title: 'ZooKeeper gauges',
  intro:
    'As in Apache ZooKeeper, these are absent while the server does not serve clients. "The last reset" means the last use of the four-letter word `srst`.',
  metrics: [
    gauge(
      'znode_count',
      'Nodes in the tree. The root counts twice.',
      ({ serving }) => serving?.nodeCount,
    ),
    gauge(
      'approximate_data_size',
      'Bytes of all paths and values.',
      ({ serving }) => serving?.approximateDataSize,
    ),
    gauge('ephemerals_count', 'Ephemeral nodes.', ({ serving }) => serving?.ephemeralCount),
    gauge('watch_count', 'Watches on this server.', ({ serving }) => serving?.watchCount),
    gauge(
      'global_sessions',
      'Sessions of the ensemble, without local sessions.',
      ({ serving }) => serving?.globalSessionCount,
    ),
    gauge(
      'local_sessions',
      'Sessions that only this server knows.',
      ({ serving }) => serving?.localSessionCount,
    ),
    gauge(
      'num_alive_connections',
      'Client connections.',
      ({ serving }) => serving?.connectionCount,
    ),
    gauge(
      'outstanding_requests',
      'Requests that await their reply.',
      ({ serving }) => serving?.outstandingCount,
    ),
    gauge(
      'packets_received',
      'Packets received from clients since the last reset.',
      ({ serving }) => serving?.receivedCount,
    ),
    gauge(
      'packets_sent',
      'Packets sent to clients since the last reset.',
      ({ serving }) => serving?.sentCount,
    ),
    gauge(
      'avg_latency',
      'Mean request latency since the last reset, in ms.',
      ({ serving }) => serving?.latency.averageMs,
    ),
    gauge(
      'min_latency',
      'Lowest request latency since the last reset, in ms.',
      ({ serving }) => serving?.latency.minMs,
    ),
    gauge(
      'max_latency',
      'Highest request latency since the last reset, in ms.',
      ({ serving }) => serving?.latency.maxMs,
    ),
    gauge(
      'last_client_response_size',
      'Bytes of the last reply, or -1.',
      ({ serving }) => serving?.lastReplyBytes,
    ),
    gauge(
      'min_client_response_size',
      'Bytes of the smallest reply since the last reset, or -1.',
      ({ serving }) => serving?.minReplyBytes,
    ),
    gauge(
      'max_client_response_size',
      'Bytes of the largest reply since the last reset, or -1.',
      ({ serving }) => serving?.maxReplyBytes,
    ),
    mntrGauge('uptime', 'Time since the server began to serve in its current role, in ms.'),
    mntrGauge('open_file_descriptor_count', 'Open file descriptors.'),
    mntrGauge('max_file_descriptor_count', 'The limit on open file descriptors.'),
    mntrGauge('outstanding_tls_handshake', 'TLS handshakes in progress on the client port.'),
    mntrGauge(
      'connection_drop_probability',
      'The share of session requests that the connection throttle refuses at random.',
    ),
    mntrGauge(
      'auth_failed_count',
      'Clients that failed the TLS handshake. Failed SASL logins are not included.',
    ),
    gauge(
      'quorum_size',
      'Voters in the active configuration. Absent on a standalone server.',
      ({ ensemble }) => ensemble?.voterCount,
    ),
    gauge(
      'synced_observers',
      'Observers that this leader or observer master serves.',
      ({ ensemble }) => ensemble?.leading?.observerCount ?? ensemble?.servedObserverCount,
    ),
    gauge(
      'observer_master_id',
      'On an observer: the server that it is connected to.',
      ({ ensemble }) => ensemble?.observerMasterId,
    ),
  ],
}

export const leaderGauges: MetricGroup = {
  title: 'ZooKeeper gauges of the leader',
  intro: 'Only the leader of an ensemble reports these.',
  metrics: [
    gauge(
      'learners',
      'Connected followers and observers.',
      ({ ensemble }) => ensemble?.leading?.learnerCount,
    ),
    gauge(
      'synced_followers',
      'Followers that receive proposals.',
      ({ ensemble }) => ensemble?.leading?.followerCount,
    ),
    gauge(
      'synced_non_voting_followers',
      'Followers that receive proposals but have no vote.',
      ({ ensemble }) => ensemble?.leading?.nonVoterCount,
    ),
    gauge(
      'pending_syncs',
      'Calls of sync that await their reply.',
      ({ ensemble }) => ensemble?.leading?.pendingSyncCount,
    ),
    gauge(
      'leader_uptime',
      'Time since the server began to lead, in ms.',
      ({ ensemble }) => ensemble?.leading?.leadingForMs,
    ),
    gauge(
      'last_proposal_size',
      'Bytes of the last proposal, or -1.',
      ({ ensemble }) => ensemble?.leading?.proposalBytes.last,
    ),
    gauge(
      'min_proposal_size',
      'Bytes of the smallest proposal since the last reset, or -1.',
      ({ ensemble }) => ensemble?.leading?.proposalBytes.min,
    ),
    gauge(
      'max_proposal_size',
      'Bytes of the largest proposal since the last reset, or -1.',
      ({ ensemble }) => ensemble?.leading?.proposalBytes.max,
    ),
  ],
}

export const zookeeperCounters: MetricGroup = {
  title: 'ZooKeeper counters and summaries',
  intro:
    'A summary has `_count` and `_sum`, but no quantiles. For quantiles, use the `quorate_` histograms.',
  metrics: [
    mntrCounter('commit_count', 'Transactions committed as the leader of an ensemble.'),
    mntrCounter('proposal_count', 'Transactions proposed as the leader of an ensemble.'),
    mntrCounter('learner_proposal_received_count', 'Proposals received as a follower.'),
    mntrCounter(
      'learner_commit_received_count',
      'Transactions committed as a follower or observer.',
    ),
    mntrCounter('looking_count', 'Times that the server began to look for a leader.'),
    mntrCounter('snap_count', 'Learners synchronized with a snapshot.'),
    mntrCounter('diff_count', 'Learners synchronized from the log.'),
    mntrCounter('bytes_received_count', 'Bytes received from clients.'),
    mntrCounter('response_bytes', 'Bytes of replies to clients.'),
    mntrCounter('watch_bytes', 'Bytes of watch events sent.'),
    mntrCounter(
      'connection_rejected',
      'Connections refused by a limit or by the connection throttle.',
    ),
    mntrCounter(
      'connection_request_count',
      'Requests to open or resume a session that the connection throttle admitted.',
    ),
    mntrCounter(
      'connection_drop_count',
      'Connections that the client or the network ended before the server did.',
    ),
    mntrCounter('connection_revalidate_count', 'Requests to resume a session.'),
    mntrCounter(
      'revalidate_count',
      'Requests to resume a session that this leader received from learners.',
    ),
    mntrCounter('ensemble_auth_success', 'Auth packets that named this ensemble.'),
    mntrCounter('ensemble_auth_fail', 'Auth packets that named another ensemble.'),
    mntrCounter(
      'ensemble_auth_skip',
      'Auth packets of the scheme `ensemble` that were accepted because the packet or the server has no ensemble name.',
    ),
    mntrCounter(
      'sessionless_connections_expired',
      'Connections closed because they opened no session in time.',
    ),
    mntrCounter('stale_sessions_expired', 'Sessions that this server has expired.'),
    mntrCounter(
      'request_throttle_wait_count',
      'Requests delayed by the request throttle. The count restarts after each election.',
    ),
    mntrCounter(
      'throttled_ops',
      'Requests refused because they waited too long. The count restarts after each election.',
    ),
    mntrCounter(
      'outstanding_changes_queued',
      'Node changes that a standalone server has queued for commit.',
    ),
    mntrCounter(
      'outstanding_changes_removed',
      'Queued node changes that a standalone server has applied.',
    ),
    mntrCounter(
      'digest_mismatches_count',
      'Transactions after which the tree had an unexpected digest.',
    ),
    mntrCounter('tls_handshake_exceeded', 'Connections refused by the limit on TLS handshakes.'),
    mntrCounter('unsuccessful_handshake', 'Failed TLS handshakes on the client port.'),
    latencySummary('readlatency', 'Latency of reads, syncs and pings, in ms.', [
      'read',
      'sync',
      'ping',
    ]),
    latencySummary(
      'updatelatency',
      'Latency of writes, in ms. The creation of a session is not included.',
      ['write'],
    ),
    mntrSummary('fsynctime', 'Duration of each fsync of the transaction log, in ms.'),
    mntrSummary('snapshottime', 'Time to write a snapshot, in ms.'),
    mntrSummary('election_time', 'Duration of elections, in ms.'),
    mntrSummary(
      'unavailable_time',
      'Time for which the server did not serve, as during an election, in ms.',
    ),
    mntrSummary(
      'leader_unavailable_time',
      'Time for which the server did not serve before it became the leader, in ms.',
    ),
  ],
}
