/** Metrics that Apache ZooKeeper does not have. They follow Prometheus's naming rules. */
import { buildVersion, dataStates } from '@quorate/server/internal'
import { counter, gauge, type MetricGroup, secondsOf } from '../metric.ts'
import type { Reading } from '../reading.ts'

const stallCodes = ['DISK_STALLED', 'LAGGING', 'COMMITS_STALLED'] as const

const roles = [
  'starting',
  'looking',
  'leader',
  'follower',
  'observer',
  'standalone',
  'read-only',
  'stopped',
] as const
const releaseReasons = [
  'timeout',
  'unreachable',
  'history',
  'moved',
  'session',
  'handshake',
  'output',
  'leader',
  'role',
  'replica',
] as const
const requestKinds = ['read', 'write', 'sync', 'ping'] as const

function roleOf({ inspection, config }: Reading): (typeof roles)[number] {
  if (inspection === undefined) return 'starting'
  if (inspection.isServing) return inspection.mode
  return config.ensemble === undefined ? 'stopped' : 'looking'
}

export const quorateMetrics: MetricGroup = {
  title: 'Quorate',
  intro: 'These metrics are the same for every consensus engine.',
  metrics: [
    {
      name: 'quorate_build_info',
      type: 'gauge',
      labels: ['version', 'commit', 'engine', 'server_id'],
      help: 'Always 1. The ID of a standalone server is 0.',
      read: ({ config: { ensemble } }) => {
        const engine = ensemble === undefined ? 'standalone' : (ensemble.consensus ?? 'zab')
        const [version = '', commit = ''] = buildVersion.split('+')
        return [[{ version, commit, engine, server_id: ensemble?.serverId ?? 0 }, 1]]
      },
    },
    {
      name: 'quorate_role',
      type: 'gauge',
      labels: ['role'],
      help: `1 for the current role and 0 for the others: ${roles.join(', ')}. A member is looking until it has synchronized with a leader.`,
      read: (reading) => roles.map((role) => [{ role }, Number(role === roleOf(reading))]),
    },
    gauge(
      'quorate_has_quorum',
      '1 while the server serves as a leader, follower, observer or writable standalone server, otherwise 0.',
      ({ inspection }) => Number(inspection?.isServing === true && inspection.mode !== 'read-only'),
    ),
    gauge(
      'quorate_ready',
      '1 while `/readyz` succeeds, otherwise 0.',
      (reading) => reading.figure('quorate_ready') ?? 0,
    ),
    {
      name: 'quorate_stalled',
      type: 'gauge',
      labels: ['code'],
      help: '1 while `/readyz` fails with this code, otherwise 0. The codes are DISK_STALLED, LAGGING and COMMITS_STALLED.',
      read: ({ inspection }) =>
        stallCodes.map((code) => [{ code }, Number(inspection?.health.notReady === code)]),
    },
    {
      name: 'quorate_data_problems',
      type: 'gauge',
      labels: ['state'],
      help: "The number of this server's replicas in each state: damaged (awaits a repair), outvoted (a majority has another tree digest), verifying (waits for peers to confirm its digest), disputed (no majority has settled a digest mismatch) or unsaved (could not replace files that a restart needs).",
      read: ({ inspection }) => {
        const problems = inspection?.health.dataProblems ?? []
        return dataStates.map((state) => [
          { state },
          problems.filter((it) => it.state === state).length,
        ])
      },
    },
    gauge(
      'quorate_disk_low',
      '1 while the server is low on disk space (see the log event `DISK_LOW`).',
      ({ inspection }) => inspection && Number(inspection.health.disk === 'low'),
    ),
    gauge(
      'quorate_data_repairs',
      'How many times the server has set damaged files aside for a repair. The count survives restarts. With partitions, the highest count of any replica.',
      ({ inspection }) => inspection?.health.repairCount,
    ),
    gauge(
      'quorate_failure_tolerance',
      'How many more servers can fail before the ensemble or one of its partition groups loses its quorum, or -1 if a group has lost it. Only the leader reports this, and not with weighted quorums.',
      (reading) => reading.figure('quorate_failure_tolerance'),
    ),
    gauge(
      'quorate_epoch',
      'The Zab epoch, Raft term or Paxos ballot in which this member serves.',
      ({ serving, ensemble }) => ensemble && serving?.epoch,
    ),
    gauge(
      'quorate_last_zxid',
      'The last applied transaction, while the server serves.',
      ({ serving }) => serving?.lastZxid,
    ),
    counter(
      'quorate_applied_transactions_total',
      'Transactions applied while serving, in any role.',
      (reading) => reading.figure('applied_txn_count'),
    ),
    {
      name: 'quorate_request_duration_seconds',
      type: 'histogram',
      labels: ['kind'],
      help: `Time from reading a request to queuing its reply, by kind: ${requestKinds.join(', ')}. The resolution is 1 ms. Delays caused by rate limits are left out.`,
      read: ({ metrics }) =>
        requestKinds.map((kind) => [{ kind }, metrics?.requestLatencies[kind]]),
    },
    {
      name: 'quorate_fsync_duration_seconds',
      type: 'histogram',
      help: 'Duration of each fsync of the transaction log.',
      read: ({ metrics }) => metrics?.fsyncDurations,
    },
    {
      name: 'quorate_event_loop_delay_seconds',
      type: 'histogram',
      help: 'Event-loop delay, sampled every 100 ms after the first scrape. Requests wait about as long before they are read.',
      read: ({ eventLoopDelays }) => eventLoopDelays,
    },
    {
      name: 'quorate_follower_lag_transactions',
      type: 'gauge',
      labels: ['follower'],
      help: 'On the leader: committed transactions that a connected follower or observer has not acknowledged. Absent for Zab observers that send no acknowledgements, and during an initial synchronization.',
      read: ({ serving }) =>
        serving?.learnerLags.map(({ serverId, txnCount }) => [{ follower: serverId }, txnCount]),
    },
    {
      name: 'quorate_follower_last_contact_seconds',
      type: 'gauge',
      labels: ['follower'],
      help: 'On the leader: time since the last message from a connected follower or observer.',
      read: ({ serving }) =>
        serving?.learnerLags.map((lag) => [{ follower: lag.serverId }, secondsOf(lag.silentMs)]),
    },
    {
      name: 'quorate_certificate_expiry_timestamp_seconds',
      type: 'gauge',
      labels: ['port'],
      help: 'When the certificate of a TLS port (client, quorum or admin) expires, in seconds since 1970.',
      read: ({ metrics, httpsExpiresAtMs }) =>
        Object.entries({ ...metrics?.certificateExpiries, admin: httpsExpiresAtMs }).map(
          ([port, expiresAtMs]) => [{ port }, secondsOf(expiresAtMs)],
        ),
    },
    gauge(
      'quorate_disk_full',
      '1 while the server runs from memory because its disk is full, otherwise 0.',
      (reading) => reading.figure('serving_without_disk'),
    ),
    gauge(
      'quorate_file_check_timestamp_seconds',
      'When the background check last completed a pass over the data files without finding damage, in seconds since 1970. It is 0 before the first pass. With partitions, the earliest of all groups.',
      (reading) => reading.figure('quorate_file_check_timestamp_seconds'),
    ),
    gauge(
      'quorate_nodes_near_limit',
      'Nodes written since startup whose value or child list has reached 80% of `jute.maxbuffer`. At most 64 are counted per group. The log event `NODE_NEAR_LIMIT` names them.',
      (reading) => reading.figure('quorate_nodes_near_limit'),
    ),
    counter(
      'quorate_connections_resumed_total',
      'Client connections that were kept through a leader change.',
      (reading) => reading.figure('connections_resumed'),
    ),
    {
      name: 'quorate_connections_released_total',
      type: 'counter',
      labels: ['reason'],
      help: 'Client connections that were closed because of a leader change, by [reason](diagnostics.md#released-connections).',
      read: (reading) =>
        releaseReasons.map((reason) => [
          { reason },
          reading.figure(`connections_released_${reason}`),
        ]),
    },
    counter(
      'quorate_watches_refused_total',
      'Watches refused because of `quorate.longWatchPathBytes`.',
      (reading) => reading.figure('watches_refused'),
    ),
    gauge(
      'quorate_long_watch_path_bytes',
      'Memory used by watch paths over 1,024 bytes.',
      (reading) => reading.figure('long_watch_path_bytes'),
    ),
    gauge(
      'quorate_change_streams_waiting',
      'Change streams that are waiting for their next batch of changes.',
      (reading) => reading.figure('change_streams_waiting'),
    ),
    counter('quorate_changes_delivered_total', 'Events sent to change streams.', (reading) =>
      reading.figure('changes_delivered'),
    ),
  ],
}
