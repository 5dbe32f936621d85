/** The settings of an engine. Each engine ignores those that concern only another one. */

export interface EngineOptions {
  readonly serverId: number
  /** This server's disk takes nothing: see disklessIdOf for what it may do. */
  readonly isDiskless: boolean
  readonly tickTimeMs: number
  /** Ticks. */
  readonly initLimit: number
  readonly syncLimit: number
  /**
   * A leader that pings steadily is given up when nothing was heard of it for so many ticks, 1 at least; 0: only after syncLimit. It pings
   * each half tick: by default the third ping is due, and the first one a whole tick late.
   */
  readonly silentLeaderLimit: number
  /**
   * A leader hands over when its own log has lacked for so long, in ms, what the others have made durable and it has committed; 0:
   * never.
   */
  readonly leaderDiskLagMs: number
  /** Committed transactions kept in memory for learners that come back, at least 500. */
  readonly commitLogCount: number
  /** Log on disk that may be sent instead of a snapshot, as a part of the snapshot's size; negative: none (`snapshotSizeFactor`). */
  readonly snapshotSizeFactor: number
  readonly forceSnapshotSync: boolean
  readonly reconfigEnabled: boolean
  readonly standaloneEnabled: boolean
  readonly minNotificationIntervalMs: number
  readonly maxNotificationIntervalMs: number
  readonly finalizeWaitMs: number
  /**
   * How long a leader may wait for its epoch before it gives up as soon as a voter that had elected it looks for a leader again;
   * negative: it goes on waiting, up to initLimit (`leader.maxTimeToWaitForEpoch`).
   */
  readonly maxTimeToWaitForEpochMs: number
  /** Whether followers serve observers in their leader's place, and observers let them (`observerMasterPort`). */
  readonly hasObserverMasters: boolean
  /** Observers of a fleet that dial the leader do so spread over this time (`observer.reconnectDelayMs`). */
  readonly observerReconnectDelayMs: number
  /** Observers of a fleet whose leader or master is lost look for a leader spread over this time (`observer.election.DelayMs`). */
  readonly observerElectionDelayMs: number
  /** Bytes that may wait for one learner, or in a learner for its disk, before its connection is closed. */
  readonly learnerQueueBytesMax: number
  /** The last counter of an epoch that a transaction gets; smaller in tests of the roll-over. */
  readonly zxidCounterMax: number
  /** How long a peer on the election port may take to identify itself. */
  readonly electionHandshakeTimeoutMs: number
  /** Zab only: whether peers are told all addresses of this server, and not just the first (`multiAddress.enabled`). */
  readonly saysAllAddresses: boolean
}

export const engineDefaults: Omit<EngineOptions, 'serverId'> = {
  isDiskless: false,
  tickTimeMs: 2_000,
  initLimit: 10,
  syncLimit: 5,
  silentLeaderLimit: 1.5,
  leaderDiskLagMs: 2_000,
  commitLogCount: 500,
  snapshotSizeFactor: 0.33,
  forceSnapshotSync: false,
  reconfigEnabled: false,
  standaloneEnabled: true,
  minNotificationIntervalMs: 200,
  maxNotificationIntervalMs: 60_000,
  finalizeWaitMs: 200,
  maxTimeToWaitForEpochMs: -1,
  hasObserverMasters: false,
  observerReconnectDelayMs: 0,
  observerElectionDelayMs: 0,
  learnerQueueBytesMax: 512 * 1_048_576,
  zxidCounterMax: 0xffff_fffe,
  electionHandshakeTimeoutMs: 10_000,
  saysAllAddresses: false,
}
