/** The metrics of each replica on a partitioned server. `mntr` leaves them out. */
import {
  counter,
  gauge,
  type Labels,
  type Measured,
  type Metric,
  type MetricOptions,
  metricSet,
  type MetricSet,
  secondsOf,
  summary,
  type Totals,
} from '@quorate/replica/monitoring/metric-set'
import { replicaCounts } from '@quorate/replica/monitoring/replica-stats'
import { storeDiskBytes, storeWriteStalls } from '@quorate/replica/persistence/stored/store-metrics'
import type { ReportedGroup } from './group-figures.ts'
import { figureOf } from './replica-figures.ts'
import { serverCounts } from './server-meters.ts'

type Groups = readonly ReportedGroup[]
type Read<Value> = (group: ReportedGroup) => Measured<Value>

const options: MetricOptions = { labels: ['group'], mntr: false }

function perGroup<Value>(read: Read<Value>): (groups: Groups) => [Labels, Measured<Value>][] {
  return (groups) => groups.map((each) => [{ group: each.group }, read(each)])
}

function level(name: string, help: string, read: Read<number>): Metric<Groups> {
  return gauge(`quorate_group_${name}`, help, perGroup(read), options)
}

function total(name: string, help: string, read: Read<number>): Metric<Groups> {
  return counter(`quorate_group_${name}_total`, help, perGroup(read), options)
}

/** @param read returns milliseconds */
function durations(name: string, help: string, read: Read<Totals>): Metric<Groups> {
  const inSeconds: Read<Totals> = (group) => {
    const totals = read(group)
    return totals && { count: totals.count, sum: totals.sum / 1_000 }
  }
  return summary(`quorate_group_${name}_seconds`, help, perGroup(inSeconds), options)
}

export const groupMetrics: MetricSet<Groups> = metricSet([
  level('has_quorum', '1 while the replica serves under a leader, otherwise 0.', ({ serving }) =>
    Number(serving !== undefined),
  ),
  level('is_leader', '1 while the replica leads its group, otherwise 0.', ({ serving }) =>
    Number(serving?.isLeader === true),
  ),
  level(
    'has_data_problem',
    '1 while the replica is damaged, has an unresolved digest mismatch or has another history than its peers, otherwise 0.',
    ({ dataState, ledgers }) => Number((dataState ?? ledgers) !== undefined),
  ),
  level('epoch', 'The epoch in which the replica serves.', ({ serving }) => serving?.epoch),
  level(
    'last_zxid',
    "The last applied transaction of the group's log.",
    ({ serving }) => serving?.lastZxid,
  ),
  level('znodes', "Nodes in the replica's tree.", ({ serving }) => serving?.nodeCount),
  total('applied_transactions', 'Transactions applied while serving.', ({ summable }) =>
    figureOf(summable, replicaCounts.commit_count),
  ),
  total(
    'digest_mismatches',
    'Transactions after which the tree had an unexpected digest.',
    ({ summable }) => figureOf(summable, serverCounts.digest_mismatches),
  ),
  durations(
    'election_duration',
    "Elections, including the balancer's transfers of the leadership.",
    ({ electionTime }) => electionTime,
  ),
  durations(
    'unavailable_duration',
    'Periods in which the replica did not serve, as during elections.',
    ({ unavailableTime }) => unavailableTime,
  ),
  durations('fsync_duration', "Fsyncs of the group's log.", ({ summable }) => summable.syncTime),
  {
    name: 'quorate_group_follower_lag_transactions',
    type: 'gauge',
    labels: ['group', 'follower'],
    mntr: false,
    help: "On the group's leader: as `quorate_follower_lag_transactions`.",
    read: (groups) =>
      groups.flatMap(({ group, serving }) =>
        (serving?.learnerLags ?? []).map(
          ({ serverId, txnCount }) => [{ group, follower: serverId }, txnCount] as const,
        ),
      ),
  },
  level(
    'max_proposal_bytes',
    'The largest proposal of this replica as leader, or -1. `srst` resets it only for group 0.',
    ({ proposalBytesMax }) => proposalBytesMax,
  ),
  level(
    'store_disk_bytes',
    "Size of the replica's RocksDB store, without checkpoints.",
    ({ summable }) => figureOf(summable, storeDiskBytes),
  ),
  total(
    'write_stalls',
    "Times that writes waited for the replica's RocksDB store.",
    ({ summable }) => figureOf(summable, storeWriteStalls),
  ),
  total(
    'event_loop_busy_seconds',
    "Time that the group's own thread has spent working. Absent for a group on the main thread.",
    ({ thread }) => secondsOf(thread?.busyMs),
  ),
  level(
    'heap_used_bytes',
    "JavaScript heap in use on the group's own thread.",
    ({ thread }) => thread?.heapBytes,
  ),
  level(
    'report_age_seconds',
    'Time since the replica last reported its metrics. More than half of `tickTime` means that the replica is stalled.',
    ({ ageMs }) => secondsOf(ageMs),
  ),
])
