/** The configuration shared by all servers of an ensemble. It is drawn from the seed, so every option is exercised in some runs. */
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type { Prng } from '../prng.ts'
import type { StreamSettings } from './stream-settings.ts'

export interface EnsembleSettings {
  /** The number of committed transactions that a leader keeps in memory. Older ones are read from its disk. */
  readonly commitLogCount: number
  /** How much on-disk log may be sent instead of a snapshot, as a fraction of the snapshot's size. Negative means none, 0 no limit. */
  readonly snapshotSizeFactor: number
  readonly forceSnapshotSync: boolean
  /** The highest zxid counter in an epoch. After it a new epoch must start, under the same leader or another. */
  readonly zxidCounterMax: number
  /** Whether a server that is partitioned from its ensemble answers reads. */
  readonly isReadOnlyModeEnabled: boolean
  /** Whether new sessions are local, and what happens when a local session creates an ephemeral node. */
  readonly localSessions: 'none' | 'refused-ephemerals' | 'upgraded'
  /** Whether quorums are hierarchical, with groups and weights. */
  readonly hasGroups: boolean
  /** Whether followers serve the observers in their leader's place. */
  readonly hasObserverMasters: boolean
  /** The maximum number of transactions between two snapshots. */
  readonly snapCount: number
  /** Whether snapshots record the outcomes of earlier writes. Apache ZooKeeper's do not (`serializeLastProcessedZxid.enabled`). */
  readonly snapshotsHaveOutcomes: boolean
  /** The size of the slices in which a snapshot is written. */
  readonly snapshotSliceBytes: number
  /** The virtual time between two slices. */
  readonly snapshotPauseUs: number
  /** The interval between checks for empty containers and expired TTL nodes. */
  readonly containerCheckIntervalMs: number
  /** A leader hands over when its own log lags by this much. 0 disables the handover. */
  readonly leaderDiskLagMs: number
  /** A server loads its state in slices of this size, so that faults can interrupt a load. */
  readonly loadSliceBytes: number
  /** See `ReplicaOptions.expirySliceCost`. */
  readonly expirySliceCost?: number
  /** Whether client connections stay open between terms. */
  readonly holdsConnections: boolean
  /** Whether the servers have the default timeouts of production instead of short ones. */
  readonly hasDefaultTiming?: boolean
  /** The servers in `quorate.leaderZone`. Default: it is not set. */
  readonly preferredIds?: readonly number[] | undefined
  readonly keeperApi?: boolean | undefined
  /** Whether the servers now and then disallow bursts, as they do beside a member of an earlier release. */
  readonly withdrawsBursts?: boolean | undefined
  readonly streams: StreamSettings
}

const commitLogCounts = [5, 10, 20, 40, 500]
const snapshotSizeFactors = [-1, 0, 0, 0.33, 1, 4, 20]
/** With the smallest value, a server takes snapshots as often as it can, including of transactions that are never committed. */
const snapCounts = [5, 12, 40, 150, 300]
/** Most snapshots have 10 to 100 kB. */
const snapshotSlicesBytes = [2_048, 8_192, 32_768]
const snapshotPausesUs = [2_000, 8_000, 30_000]
const containerCheckIntervalsMs = [100, 500]
const loadSlicesBytes = [500, 2_000, 1_048_576, 1_048_576]
const leaderDiskLagsMs = [0, 50, 150]

/** A seed draws the same settings for every engine, except that only Zab has groups and observer masters. */
export function drawSettings(
  random: Prng,
  consensus: ConsensusName = 'zab',
): Omit<EnsembleSettings, 'streams'> {
  const isZab = consensus === 'zab'
  return {
    commitLogCount: random.pick(commitLogCounts),
    snapshotSizeFactor: random.pick(snapshotSizeFactors),
    forceSnapshotSync: random.chance(0.1),
    zxidCounterMax: random.chance(0.1) ? random.between(150, 1_500) : 0xffff_fffe,
    isReadOnlyModeEnabled: random.chance(0.5),
    localSessions: random.pick([
      ...Array.from({ length: 8 }, () => 'none' as const),
      'refused-ephemerals',
      'upgraded',
      'upgraded',
    ]),
    hasGroups: random.chance(0.15) && isZab,
    snapCount: random.pick(snapCounts),
    snapshotSliceBytes: random.pick(snapshotSlicesBytes),
    snapshotPauseUs: random.pick(snapshotPausesUs),
    containerCheckIntervalMs: random.pick(containerCheckIntervalsMs),
    leaderDiskLagMs: random.pick(leaderDiskLagsMs),
    hasObserverMasters: random.fork('observer masters').chance(0.4) && isZab,
    snapshotsHaveOutcomes: random.fork('outcomes in snapshots').chance(0.7),
    loadSliceBytes: random.fork('load slices').pick(loadSlicesBytes),
    expirySliceCost: random.fork('expiry slices').pick([1, 10, 500]),
    holdsConnections: random.fork('hold').chance(0.85),
  }
}
