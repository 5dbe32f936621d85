/** The settings of an engine. Each engine ignores those that concern only another one. */
import type { TransferLimits } from './transfer-limits.ts'

export interface EngineOptions {
  readonly serverId: number
  /** This server cannot write to its disk. See disklessIdOf for what it may still do. */
  readonly isDiskless: boolean
  /** This is the root group of a partitioned server. Default: false. */
  readonly isPartitioned?: boolean
  readonly tickTimeMs: number
  /** In ticks. */
  readonly initLimit: number
  readonly syncLimit: number
  /**
   * Ticks of silence, at least 1, after which a learner abandons a leader that has promised to ping every half tick; 0: wait for syncLimit.
   * Negative: servers exchange heartbeats, and notice a failure after 900 ms at the default tick. A leader that sends none gets 1.5 ticks.
   */
  readonly silentLeaderLimit: number
  /** A leader hands over when a transaction that it has committed has been missing from its own disk for this many ms; 0: never. */
  readonly leaderDiskLagMs: number
  /** The number of committed transactions kept in memory for reconnecting learners, at least 500. */
  readonly commitLogCount: number
  /** The most bytes that those transactions may take. Default: 32 MiB. */
  readonly commitLogBytesMax?: number | undefined
  /**
   * How much of the log on disk may be sent instead of a snapshot, as a fraction of the snapshot's size; negative: none
   * (`snapshotSizeFactor`). Unless it is negative, a learner that lacks at most 400 times `commitLogCount` transactions gets the log.
   */
  readonly snapshotSizeFactor: number
  readonly forceSnapshotSync: boolean
  readonly reconfigEnabled: boolean
  readonly standaloneEnabled: boolean
  /** How long to wait for a notification before this server repeats its own. The interval doubles each time. */
  readonly minNotificationIntervalMs: number
  readonly maxNotificationIntervalMs: number
  /** How long to wait for a better vote once a quorum agrees. */
  readonly finalizeWaitMs: number
  /**
   * A leader that has waited this long for its epoch steps down as soon as a voter that elected it starts a new election; negative: it
   * keeps waiting, up to initLimit (`leader.maxTimeToWaitForEpoch`).
   */
  readonly maxTimeToWaitForEpochMs: number
  /** Whether followers serve observers on the leader's behalf, and observers connect to them (`observerMasterPort`). */
  readonly hasObserverMasters: boolean
  /** Observers spread their connections to the leader over this period (`observer.reconnectDelayMs`). */
  readonly observerReconnectDelayMs: number
  /** Observers that lose their leader or master spread their searches for a leader over this period (`observer.election.DelayMs`). */
  readonly observerElectionDelayMs: number
  /** The most bytes that may be queued for one learner, or in a learner for its disk, before the connection is closed. */
  readonly learnerQueueBytesMax: number
  /** For tests: the pace at which a learner catches up. */
  readonly transferLimits?: TransferLimits | undefined
  /** For tests: the shortest round trip at which a follower commits early. Default: 5 ms. */
  readonly distantRoundTripMs?: number | undefined
  /** The highest zxid counter that a transaction can get in an epoch. Rollover tests lower it. */
  readonly zxidCounterMax: number
  /** How long a peer on the election port may take to identify itself, or leave Zab's notifications unanswered. */
  readonly electionHandshakeTimeoutMs: number
  /** Zab only: whether this server advertises all of its addresses to peers, or only the first (`multiAddress.enabled`). */
  readonly saysAllAddresses: boolean
  /**
   * Zab only: whether an observer of the initial membership waits for a leader's ledger before it votes, even if a peer's newer
   * membership makes it a voter. Raft and Paxos always wait. Default: false, as in ZooKeeper.
   */
  readonly syncsBeforeVoting?: boolean
  /**
   * An operator has discarded this server's ledger, so it has promised nothing in the other one. With an empty disk, it then votes
   * without being admitted or synchronised first. Default: false.
   */
  readonly isNewServer?: boolean
}

export const engineDefaults: Omit<EngineOptions, 'serverId'> = {
  isDiskless: false,
  tickTimeMs: 2_000,
  initLimit: 10,
  syncLimit: 5,
  silentLeaderLimit: -1,
  leaderDiskLagMs: 2_000,
  commitLogCount: 500,
  snapshotSizeFactor: 0.33,
  forceSnapshotSync: false,
  reconfigEnabled: false,
  standaloneEnabled: true,
  minNotificationIntervalMs: 200,
  maxNotificationIntervalMs: 1_000,
  finalizeWaitMs: 200,
  maxTimeToWaitForEpochMs: -1,
  hasObserverMasters: false,
  observerReconnectDelayMs: 0,
  observerElectionDelayMs: 0,
  learnerQueueBytesMax: 512 * 1_048_576,
  zxidCounterMax: 0xffff_fffe,
  electionHandshakeTimeoutMs: 5_000,
  saysAllAddresses: false,
}
