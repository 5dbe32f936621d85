/** How servers retain changes and serve them. Sizes are far below the defaults, so that short runs have many chunks and pages. */
import type { DiskStorage } from '@quorate/replica/composition/disk-storage'
import type { ReplicaOptions } from '@quorate/replica/replica-options'
import type { World } from '../world.ts'

export interface StreamSettings {
  readonly journal: NonNullable<DiskStorage['journal']>
  readonly limits: NonNullable<ReplicaOptions['changeLimits']>
}

/** A run makes about 10 kB of ledger per second. No run reaches the default limits. */
const retentions: readonly StreamSettings['journal'][] = [
  { bytesMax: 8_192 },
  { bytesMax: 65_536 },
  { ageMsMax: 3_000 },
  {},
  {},
  {},
  {},
]

/** Simulated values are short, and no simulated load is heavy. */
const loans: readonly StreamSettings['journal'][] = [
  {},
  { referredBytesMin: 1, heavyBytesPerSecond: 0, logHoldMs: 500 },
  { referredBytesMin: 1, heavyBytesPerSecond: 0, logHoldMs: 5_000 },
]

export function drawStreamSettings(world: World): StreamSettings {
  if (world.isJournalOff === true) return { journal: { bytesMax: 0 }, limits: {} }
  const random = world.random.fork('streams')
  return {
    journal: {
      ...random.pick(retentions),
      chunkBytes: random.pick([512, 2_048, 4_096]),
      cacheBytes: random.pick([0, 8_192, 1_048_576]),
      syncIntervalMs: random.pick([0, 10_000]),
      ...world.random.fork('log loan').pick(loans),
    },
    limits: {
      pageBytes: random.pick([100, 500, 4_096, 262_144]),
      scanBytes: random.pick([2_048, 16_384, 1_048_576]),
      listedNodes: random.pick([2, 8, 2_048]),
      turnBytes: random.pick([1, 4_194_304, 4_194_304]),
      progressMs: random.pick([100, 1_000, 5_000]),
    },
  }
}

export function isRetentionBounded({ journal }: StreamSettings): boolean {
  return journal.bytesMax !== undefined || journal.ageMsMax !== undefined
}
