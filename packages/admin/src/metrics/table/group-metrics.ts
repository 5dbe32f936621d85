/** Metrics of each replica on a partitioned server. */
import {
  type Labels,
  type Measured,
  type Metric,
  type MetricGroup,
  secondsOf,
  type Totals,
} from '../metric.ts'
import type { Reading } from '../reading.ts'

type Group = Reading['groups'][number]
type Read<Value> = (group: Group) => Measured<Value>

function perGroup<Value>(name: string, help: string, read: Read<Value>) {
  return {
    name: `quorate_group_${name}`,
    labels: ['group'],
    help,
    read: ({ groups }: Reading): [Labels, Measured<Value>][] =>
      groups.map((each) => [{ group: each.group }, read(each)]),
  }
}

function level(name: string, help: string, read: Read<number>): Metric {
  return { ...perGroup(name, help, read), type: 'gauge' }
}

function total(name: string, help: string, read: Read<number>): Metric {
  return { ...perGroup(`${name}_total`, help, read), type: 'counter' }
}

/** @param read returns milliseconds */
function durations(name: string, help: string, read: Read<Totals>): Metric {
  const inSeconds: Read<Totals> = (group) => {
    const totals = read(group)
    return totals && { count: totals.count, sum: totals.sum / 1_000 }
  }
  return { ...perGroup(`${name}_seconds`, help, inSeconds), type: 'summary' }
}

export const groupMetrics: MetricGroup = {
  title: 'Partition groups',
  intro:
    'A partitioned server exports these metrics for each replica that it runs, but not in `mntr`. Group 0 is the root group.',
  metrics: [
    level('has_quorum', '1 while the replica serves under a leader, otherwise 0.', ({ serving }) =>
      Number(serving !== undefined),
    ),
    level('is_leader', '1 while the replica leads its group, otherwise 0.', ({ serving }) =>
      Number(serving?.isLeader === true),
    ),
    level(
      'has_data_problem',
      '1 while the replica is damaged or has an unresolved digest mismatch, otherwise 0.',
      ({ dataState }) => Number(dataState !== undefined),
    ),
    level('epoch', 'The epoch in which the replica serves.', ({ serving }) => serving?.epoch),
    level(
      'last_zxid',
      "The last applied transaction of the group's log.",
      ({ serving }) => serving?.lastZxid,
    ),
    level('znodes', "Nodes in the replica's tree.", ({ serving }) => serving?.nodeCount),
    total(
      'applied_transactions',
      'Transactions applied while serving.',
      ({ summable }) => summable.counters['applied_txn_count'],
    ),
    total(
      'digest_mismatches',
      'Transactions after which the tree had an unexpected digest.',
      ({ summable }) => summable.counters['digest_mismatches_count'],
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
      help: "On the group's leader: as `quorate_follower_lag_transactions`.",
      read: ({ groups }) =>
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
      ({ summable }) => summable.gauges['quorate_storage_store_disk_bytes'],
    ),
    total(
      'write_stalls',
      "Times that writes waited for the replica's RocksDB store.",
      ({ summable }) => summable.counters['quorate_storage_write_stalls'],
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
  ],
}
