/** Keys of ensembles. Those without effect are listed too, so that they are not reported as unknown. */
import { consensusNames } from '@quorate/consensus/engine/engine'
import {
  choice,
  type ConfigKey,
  decimal,
  inertReason,
  integer,
  keysOf,
  milliseconds,
  onOff,
  optionalInteger,
  port,
  text,
} from './config-key.ts'

const loop = 'one event loop serves all connections'
const attempts =
  'Quorate connects to all addresses of a server at once and uses the first that answers'
const stages = 'Quorate has no chain of request processors'
const undelayed = 'TCP_NODELAY is always set'
const mastersMemory =
  'observers are served from the transactions that commitLogCount keeps in memory'
const unlimited = 'Quorate limits the bytes queued for each learner instead'

export const quorumKeys: readonly ConfigKey[] = keysOf(
  'quorum',
  [
    {
      name: 'quorate.consensus',
      kind: choice(...consensusNames),
      default: 'zab',
      doc: 'Consensus engine. All members must use the same one, and only `zab` can mix with Apache ZooKeeper servers. Use `quorate convert` to change the engine of an ensemble that has data.',
    },
    {
      name: 'quorate.clusterId',
      kind: text('16 hexadecimal digits'),
      doc: 'The expected ID of a Raft or Paxos ensemble, which `mntr` shows as `zk_quorate_cluster_id`. The server refuses to start on data with another ID.',
    },
    {
      name: 'syncEnabled',
      kind: onOff,
      default: 'true',
      property: 'zookeeper.observer.syncEnabled',
      doc: 'Whether observers write a transaction log.',
      unneeded: 'observers always write a transaction log',
    },
    {
      name: 'observerMasterPort',
      kind: port,
      default: '0',
      property: 'none',
      doc: 'Port on which voters serve observers in place of the leader, on the host of their quorum address. An observer with this key tries the voters in turn. 0 means that observers connect to the leader.',
    },
    {
      name: 'quorumListenOnAllIPs',
      kind: onOff,
      default: 'false',
      property: 'none',
      doc: 'Whether the quorum and election ports bind to all addresses, not only the one in the server line.',
    },
    {
      name: 'fastleader.minNotificationInterval',
      kind: milliseconds(1),
      default: '200',
      doc: 'Initial time to wait for votes before they are requested again.',
    },
    {
      name: 'fastleader.maxNotificationInterval',
      kind: milliseconds(1),
      // Compatibility: Apache ZooKeeper's default is a minute, for which an ensemble can stay down after the network has returned.
      default: '1000',
      doc: 'Maximum time to wait for votes before they are requested again. An election can take this long to resume after a network outage.',
    },
    {
      name: 'cnxTimeout',
      kind: milliseconds(1),
      default: '5000',
      doc: 'Timeout for opening an election connection.',
    },
    {
      name: 'quorumCnxnTimeoutMs',
      kind: optionalInteger('ms'),
      default: '-1',
      doc: 'Idle timeout of election connections.',
      unneeded: 'idle election connections stay open',
    },
    {
      name: 'electionPortBindRetry',
      kind: integer(0),
      default: '3',
      doc: 'Number of attempts to bind the election port. 0 means no limit.',
    },
    {
      name: 'tcpKeepAlive',
      kind: onOff,
      default: 'false',
      doc: 'Whether connections between servers use TCP keep-alive.',
      unneeded: 'connections between servers always use TCP keep-alive',
    },
    {
      name: 'leader.nodelay',
      kind: onOff,
      default: 'true',
      property: 'leader.nodelay',
      doc: 'Whether the leader sets TCP_NODELAY.',
      unneeded: undelayed,
    },
    {
      name: 'follower.nodelay',
      kind: onOff,
      default: 'true',
      property: 'follower.nodelay',
      doc: 'Whether learners set TCP_NODELAY.',
      unneeded: undelayed,
    },
    {
      name: 'quorate.silentLeaderLimit',
      kind: decimal(-1, 1_000),
      default: '-1',
      doc: 'Ticks without a message from a Quorate leader after which a learner starts an election. The effective value is between 1 and `syncLimit`; 0 means `syncLimit`. With -1, [heartbeats](../internals/consensus.md#heartbeats) detect a silent leader or a lost quorum, after 900 ms at the default `tickTime`.',
    },
    {
      name: 'quorate.holdConnections',
      kind: onOff,
      default: 'true',
      doc: 'Whether client connections [survive a leader change](../concepts/sessions.md#leader-changes). If not, every election closes them, as in Apache ZooKeeper.',
    },
    {
      name: 'quorate.leaderDiskLag',
      kind: milliseconds(0),
      default: '2000',
      doc: "How long the leader's log may lag behind a quorum of followers before one of them takes over as leader. Persistent shorter lags have the same effect. 0 disables this check.",
    },
    {
      name: 'leader.maxTimeToWaitForEpoch',
      kind: optionalInteger('ms'),
      default: '-1',
      doc: 'Once a new leader has waited this long for a quorum to connect, it steps down if a voter that elected it starts a new election. With -1, it waits up to `initLimit`.',
    },
    {
      name: 'leader.maxConcurrentSnapSyncs',
      kind: integer(1),
      default: '10',
      doc: 'Maximum number of learners that receive a snapshot at once.',
      unneeded: unlimited,
    },
    {
      name: 'leader.maxConcurrentDiffSyncs',
      kind: integer(1),
      default: '100',
      doc: 'Maximum number of learners that receive missing transactions at once.',
      unneeded: unlimited,
    },
    {
      name: 'leader.ackLoggingFrequency',
      kind: integer(1),
      default: '1000',
      doc: 'Number of acknowledgements between latency samples.',
      unneeded: 'acknowledgement latencies are not logged',
    },
    {
      name: 'leader.closeSocketAsync',
      kind: onOff,
      default: 'false',
      doc: 'Whether the leader closes sockets on a separate thread.',
      unneeded: loop,
    },
    {
      name: 'learner.closeSocketAsync',
      kind: onOff,
      default: 'false',
      doc: 'Whether learners close sockets on a separate thread.',
      unneeded: loop,
    },
    {
      name: 'learner.asyncSending',
      kind: onOff,
      default: 'false',
      doc: 'Whether learners send on a separate thread.',
      unneeded: loop,
    },
    {
      name: 'leaderConnectDelayDuringRetryMs',
      kind: milliseconds(0),
      default: '100',
      doc: 'Delay between attempts to connect to the leader.',
      unneeded: 'the delay starts at 5 ms and grows to at most 100 ms',
    },
    {
      name: 'forward_learner_requests_to_commit_processor_disabled',
      kind: onOff,
      default: 'false',
      doc: 'Whether requests from learners bypass the commit processor.',
      unneeded: stages,
    },
    {
      name: 'follower.skipLearnerRequestToNextProcessor',
      kind: onOff,
      default: 'false',
      doc: "Whether requests from observers bypass the follower's next processor.",
      unneeded: stages,
    },
    {
      name: 'observer.reconnectDelayMs',
      kind: milliseconds(0),
      default: '0',
      doc: 'Period over which observers spread their connections to the leader.',
    },
    {
      name: 'observer.election.DelayMs',
      kind: milliseconds(0),
      default: '200',
      doc: 'Period over which observers spread their search for a leader after a disconnect.',
    },
    {
      name: 'observerMaster.sizeLimit',
      kind: integer(0),
      default: '33554432',
      doc: 'Bytes of transactions that a follower keeps for its observers.',
      unneeded: mastersMemory,
    },
    {
      name: 'multiAddress.enabled',
      kind: onOff,
      default: 'false',
      doc: 'Whether a server line may list several addresses.',
    },
    {
      name: 'multiAddress.reachabilityCheckEnabled',
      kind: onOff,
      default: 'true',
      doc: 'Whether addresses are probed before use.',
      unneeded: attempts,
    },
    {
      name: 'multiAddress.reachabilityCheckTimeoutMs',
      kind: milliseconds(1),
      default: '1000',
      doc: 'Timeout for probing an address.',
      unneeded: attempts,
    },
    {
      name: 'quorum.cnxn.threads.size',
      kind: integer(1),
      default: '20',
      property: 'none',
      doc: 'Number of threads that connect to peers.',
      unneeded: inertReason.threads,
    },
    {
      name: 'messageTracker.BufferSize',
      kind: integer(0),
      default: '10',
      doc: 'Number of recent packets kept for each learner.',
      unneeded: 'packets are not tracked',
    },
    {
      name: 'messageTracker.Enabled',
      kind: onOff,
      default: 'false',
      doc: 'Whether recent packets are kept for diagnosis.',
      unneeded: 'packets are not tracked',
    },
  ],
  { isOfEnsembles: true },
)
