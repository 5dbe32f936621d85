/**
 * What a server draws each time it starts: the product's internal thresholds, and the settings on which an ensemble need not agree. Most
 * thresholds are far below those of production, which no simulated load would reach.
 */
import type { EngineOptions } from '@quorate/consensus/engine/engine-options'
import { LogPlaces } from '@quorate/log/txn-log/log-places'
import type { ReplicaOptions } from '@quorate/replica/replica-options'
import { thresholdDefaults, type Thresholds } from '@quorate/replica/front/thresholds'
import type { RetentionSettings } from '../directory/file-view.ts'
import type { Host } from '../host.ts'
import type { Prng } from '../prng.ts'
import type { World } from '../world.ts'
import { drawSettings } from './ensemble-settings.ts'
import type { EnsembleMemberOptions } from './ensemble-member-options.ts'

export interface ServerTuning {
  readonly replica?: Partial<ReplicaOptions>
  readonly engine?: Partial<EngineOptions>
  /** The distance between the entries of the log's index. */
  readonly indexDistanceBytes?: number
}

/** The chance that a server keeps the thresholds of production. */
const untunedChance = 0.15
/** The chance that a server replaces settings of its ensemble. Each run picks one. */
const ownSettingsChances = [0, 0.3, 1]
/** The share of runs in which the servers disagree on the bounds of session timeouts, as during a rolling change. */
const ownBoundsChance = 0.5
/** Clients ask for 600 to 3,000 ms. */
const timeoutBounds: readonly Partial<ReplicaOptions>[] = [
  {},
  { maxSessionTimeoutMs: 500 },
  { maxSessionTimeoutMs: 800 },
  { minSessionTimeoutMs: 2_000 },
  { minSessionTimeoutMs: 3_000 },
]
/** Calm round trips take up to 4 ms, so the followers of a leader with 1 stop committing early after a while. */
const distantRoundTripsMs = [0, 0, 0, 0, 1, 5]

export function drawTuning(world: World, host: Host): ServerTuning {
  if (world.variesServers !== true) return {}
  const random = world.random.fork(`tuning of ${host.name} ${host.life}`)
  if (random.chance(untunedChance)) return {}
  const ownChance = world.random.fork('own settings').pick(ownSettingsChances)
  const own = random.chance(ownChance) ? drawOwnSettings(random) : {}
  const hasOwnBounds = world.random.fork('timeout bounds').chance(ownBoundsChance)
  const bounds = hasOwnBounds ? random.fork('timeout bounds').pick(timeoutBounds) : {}
  const distantRoundTripMs = random.fork('distance').pick(distantRoundTripsMs)
  const tuning = {
    replica: { ...own.replica, ...bounds, ...drawClientService(random) },
    engine: { ...own.engine, ...drawCatchUp(random), distantRoundTripMs },
    indexDistanceBytes: random.pick([1, 1_000, 1_048_576]),
  }
  host.note('is tuned with %', JSON.stringify(tuning))
  return tuning
}

export const promptPurges: RetentionSettings = {
  snapRetainCount: 3,
  purgeIntervalMs: 3_600_000,
  purgeSizeBytes: 1,
}

/** Purging stays on where snapshots are so frequent that their files would slow the run down. A run with bursts is too short for that. */
export function drawRetention(
  random: Prng,
  snapCount: number,
  { hasBursts, isCrowded }: World,
): RetentionSettings {
  const withBurstsMs = isCrowded === true ? [0, 1_000, 60_000, 60_000] : [0, 1_000, 60_000]
  const intervalsMs = snapCount < 40 ? [1_000, 3_000] : [0, 1_000, 3_000, 60_000, 60_000]
  return {
    snapRetainCount: random.pick([1, 3, 3, 5, 8]),
    purgeIntervalMs: random.pick(hasBursts === true ? withBurstsMs : intervalsMs),
    purgeSizeBytes: random.pick([0, 1, 1, 200_000, 1_000_000]),
  }
}

/** Lowers a number of transactions, so that a run with bursts reaches it about as often as a steady run. */
export function scaled({ hasBursts, isCrowded }: World, txnCount: number): number {
  if (isCrowded === true) return 4
  return hasBursts === true ? Math.max(4, Math.ceil(txnCount / 6)) : txnCount
}

export function tuned(options: EnsembleMemberOptions, tuning: ServerTuning): EnsembleMemberOptions {
  const { replica, zab, ledger } = options
  const places = new LogPlaces(tuning.indexDistanceBytes)
  return {
    ...options,
    replica: { ...replica, ...tuning.replica },
    zab: { ...zab, ...tuning.engine },
    ledger: { ...ledger, logOptions: { ...ledger.logOptions, places } },
  }
}

function drawOwnSettings(random: Prng): ServerTuning {
  const drawn = drawSettings(random)
  const { snapCount, expirySliceCost, containerCheckIntervalMs } = drawn
  const { commitLogCount, snapshotSizeFactor, forceSnapshotSync } = drawn
  return {
    replica: { snapCount, expirySliceCost, containerCheckIntervalMs },
    engine: { commitLogCount, snapshotSizeFactor, forceSnapshotSync },
  }
}

function drawThresholds(random: Prng): Thresholds {
  const draw = (name: keyof Thresholds, others: readonly number[]): number =>
    random.pick([thresholdDefaults[name], ...others])
  const flushCountMax = draw('flushCountMax', [1, 1, 1, 1, 2])
  return {
    sharedBytesMin: draw('sharedBytesMin', [1, 10, 100]),
    sharedChildCountMin: draw('sharedChildCountMin', [1, 4]),
    flushCountMax,
    promptFlushCountMax: flushCountMax - 1,
    gatheredBytesMax: draw('gatheredBytesMax', [200]),
    crowdedBytesMax: draw('crowdedBytesMax', [100]),
    readCostMin: draw('readCostMin', [60, 1_000]),
    writeCostMin: draw('writeCostMin', [300, 2_000]),
    reclaimedBytesMin: draw('reclaimedBytesMin', [1, 500]),
  }
}

/** Lowers the bounds that delay clients. Those that refuse or disconnect them stay, because the checkers expect neither. */
function drawClientService(random: Prng): Partial<ReplicaOptions> {
  const thresholds = drawThresholds(random)
  const { gatheredBytesMax } = thresholdDefaults
  return {
    thresholds,
    ...(random.chance(0.2) && { globalOutstandingLimit: random.between(4, 20) }),
    ...(random.chance(0.2) && { outstandingBytesMax: random.between(500, 4_000) }),
    ...(random.chance(0.2) && {
      queuedReplyBytesMax: random.between(500, 4_000),
      // An early flush would disconnect a held connection that exceeds this bound.
      thresholds: { ...thresholds, gatheredBytesMax, crowdedBytesMax: gatheredBytesMax },
    }),
  }
}

function drawCatchUp(random: Prng): Partial<EngineOptions> {
  const sliceBytes = random.pick([1_024, 4_096, 65_536])
  return {
    commitLogBytesMax: random.chance(0.3) ? 8_192 : undefined,
    transferLimits: {
      sliceBytes,
      inFlightBytesMax: sliceBytes * random.pick([4, 16]),
      unwrittenSnapshotBytesMax: random.pick([1_000, 1_048_576]),
      unwrittenLogBytesMax: random.pick([2_000, 1_048_576]),
    },
  }
}
