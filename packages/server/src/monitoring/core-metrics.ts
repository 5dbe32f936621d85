/** Collects the metrics of a server's core, and declares those about the server as a whole. */
import { partitionMetrics } from '@quorate/partition/hosting/partition-metrics'
import type { ServerReplica } from '@quorate/replica/composition/server-replica'
import { accessMetrics } from '@quorate/replica/access/access-metrics'
import { frontMetrics } from '@quorate/replica/front/front-stats'
import { gauge, metricSet, MetricSet, secondsOf } from '@quorate/replica/monitoring/metric-set'
import { replicaCounts } from '@quorate/replica/monitoring/replica-stats'
import { electionMetrics, type MemberMeters } from '../ensemble/member-meters.ts'
import type { InspectedServer } from '../four-letter-words/inspected-server.ts'
import { servingEnsembleOf } from '../four-letter-words/view-metrics.ts'
import type { ClientPort, ServedConnection } from '../network/client-port/client-port.ts'
import type { ConnectionShedding } from '../network/client-port/connection-shedding.ts'
import { portMetrics, sheddingMetrics } from '../network/client-port/port-metrics.ts'
import type { PartitionHost } from '../partitions/partition-host.ts'
import { descriptorCounts } from './environment.ts'
import type { ReportedGroup } from './group-figures.ts'
import { groupMetrics } from './group-metrics.ts'
import { figureMetrics, type ReplicaFigures } from './replica-figures.ts'
import type { ServerHealth } from './server-health.ts'
import { type ServingMetrics, servingMetricsOf } from './server-metrics.ts'

export interface MeasuredCore {
  readonly server: InspectedServer
  readonly replica: ServerReplica
  readonly health: ServerHealth
  readonly port: ClientPort<ServedConnection>
  readonly shedding: ConnectionShedding
  readonly elections: MemberMeters
  readonly uptimeMs: number
  readonly isDiskless: boolean
  /** The sums over the server's replicas. */
  readonly figures: ReplicaFigures
  /** Undefined unless the server is partitioned. */
  readonly partitions?: PartitionHost | undefined
  readonly groups: readonly ReportedGroup[] | undefined
}

const healthMetrics: MetricSet<MeasuredCore> = metricSet([
  gauge(
    'quorate_has_quorum',
    '1 while the server serves as a leader, follower, observer or writable standalone server, otherwise 0.',
    ({ server }) => Number(server.isServing && server.mode !== 'read-only'),
    { mntr: false, whileLoading: 0 },
  ),
  gauge(
    'quorate_ready',
    '1 while `/readyz` succeeds, otherwise 0.',
    ({ health }) => Number(health.notReady === undefined),
    { whileLoading: 0 },
  ),
  gauge(
    'quorate_disk_low',
    '1 while the server is low on disk space (see the log event `DISK_LOW`).',
    ({ health }) => Number(health.disk === 'low'),
    { mntr: false },
  ),
  gauge(
    'quorate_disk_full',
    '1 while the server runs from memory because its disk is full, otherwise 0.',
    ({ isDiskless }) => Number(isDiskless),
    { mntr: 'serving_without_disk' },
  ),
  gauge(
    'quorate_data_repairs',
    'How many times the server has set damaged files aside for a repair. The count survives restarts. With partitions, the highest count of any replica.',
    ({ health }) => health.repairCount,
    { mntr: false },
  ),
  gauge(
    'quorate_failure_tolerance',
    'How many more servers can fail before the ensemble or one of its partition groups loses its quorum, or -1 if a group has lost it. Only the leader reports this.',
    ({ health }) => health.failureTolerance,
  ),
  gauge(
    'uptime',
    'Time since the server began to serve in its current role, in ms.',
    ({ uptimeMs }) => uptimeMs,
  ),
])

const replicationMetrics: MetricSet<ServingMetrics & MeasuredCore> = metricSet([
  gauge(
    'quorate_epoch',
    'The Zab epoch, Raft term or Paxos ballot in which this member serves.',
    ({ server, epoch }) => servingEnsembleOf(server) && epoch,
    { mntr: false },
  ),
  gauge(
    'quorate_last_zxid',
    'The last applied transaction, while the server serves.',
    ({ replica }) => replica.tree.lastZxid,
    { mntr: false },
  ),
  gauge(
    'quorate_follower_lag_transactions',
    'On the leader: committed transactions that a connected follower or observer has not acknowledged. Absent for Zab observers that send no acknowledgements, and during an initial synchronization.',
    ({ learnerLags }) => learnerLags.map((lag) => [{ follower: lag.serverId }, lag.txnCount]),
    { labels: ['follower'], mntr: false },
  ),
  gauge(
    'quorate_follower_last_contact_seconds',
    'On the leader: time since the last message from a connected follower or observer.',
    ({ learnerLags }) =>
      learnerLags.map((lag) => [{ follower: lag.serverId }, secondsOf(lag.silentMs)]),
    { labels: ['follower'], mntr: false },
  ),
])

const descriptorMetrics: MetricSet<{ readonly open: number; readonly max: number }> = metricSet([
  gauge('open_file_descriptor_count', 'Open file descriptors.', ({ open }) => open),
  gauge('max_file_descriptor_count', 'The limit on open file descriptors.', ({ max }) => max),
  gauge('process_open_fds', 'Open file descriptors.', ({ open }) => open, { mntr: false }),
  gauge('process_max_fds', 'The limit on open file descriptors.', ({ max }) => max, {
    mntr: false,
  }),
])

/** A client's stream on a partitioned server waits in several groups, so the gateway's count replaces the sum over the replicas. */
const gatewayStreams = new MetricSet<PartitionHost>([], ({ node }, into) => {
  into.set(replicaCounts.change_streams_waiting, node.gateway.waitingStreamCount)
})

export const coreMetrics: MetricSet<MeasuredCore> = metricSet([
  healthMetrics,
  replicationMetrics.from((core) =>
    core.server.isServing ? { ...core, ...servingMetricsOf(core.replica) } : undefined,
  ),
  descriptorMetrics.from(descriptorCounts),
  portMetrics.from(({ port }) => port),
  sheddingMetrics.from(({ shedding }) => shedding),
  electionMetrics.from(({ elections }) => elections),
  figureMetrics.from(({ figures }) => figures),
  frontMetrics.from(
    ({ partitions, replica }) => partitions?.node.gateway.traffic ?? replica.inspection.traffic,
  ),
  accessMetrics.from(({ replica }) => replica.inspection.access),
  partitionMetrics.from(({ partitions }) => partitions?.node),
  groupMetrics.from(({ groups }) => groups),
  gatewayStreams.from(({ partitions }) => partitions),
])
