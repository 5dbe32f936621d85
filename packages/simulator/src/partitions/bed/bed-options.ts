/** What a partitioned test bed is built from. */
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import { partitionDefaults, type PartitionSettings } from '@quorate/partition/model/settings'
import { UnitPatterns } from '@quorate/partition/model/unit-patterns'
import type { Checker } from '../../checkers/checker.ts'
import type { DiskConditions } from '../../disk/simulated-disk.ts'
import type { LineSink } from '../../event-log.ts'
import type { Prng } from '../../prng.ts'
import type { EnsembleSettings } from '../../server/ensemble-settings.ts'
import type { StorageChoice } from '../../store/storage-choice.ts'
import type { Topology } from '../../topology.ts'
import { unitPatternTexts } from '../model/units.ts'

export interface BedOptions {
  readonly seed: number
  readonly voterCount: number
  readonly observerCount: number
  /** Servers that a reconfiguration may add. */
  readonly spareCount?: number
  readonly isStandalone: boolean
  /** The number of data groups. */
  readonly groups: number | 'auto'
  readonly consensus: ConsensusName
  readonly storage: StorageChoice
  /** No faults will be injected, so a client may lose its connection only when a replica that it uses starts, stops or reloads. */
  readonly isQuiet: boolean
  /** Partitioning settings. The movable subtrees (units) are fixed: `/units/*`, and `shard-*` in each child of `/apps`. */
  readonly partitions: Partial<Omit<PartitionSettings, 'patterns' | 'groups'>>
  /** Settings that the seed does not choose. */
  readonly settings: Partial<EnsembleSettings>
  /** Applies to every group's disk on every server. */
  readonly disk: Partial<DiskConditions>
  /** Creates further checkers for one group. */
  readonly createGroupCheckers?: () => readonly Checker[]
  readonly trace: LineSink | undefined
}

export const bedDefaults: BedOptions = {
  seed: 1,
  voterCount: 3,
  observerCount: 0,
  isStandalone: false,
  groups: 2,
  consensus: 'zab',
  storage: 'memory',
  isQuiet: false,
  partitions: {},
  settings: {},
  disk: {},
  trace: undefined,
}

export function topologyOf(options: BedOptions): Topology {
  const { isStandalone, voterCount, observerCount, spareCount = 0, groups } = options
  return isStandalone
    ? { isStandalone, voterCount: 1, observerCount: 0, spareCount: 0, groups }
    : { isStandalone, voterCount, observerCount, spareCount, groups }
}

export function partitionSettingsOf({ groups, partitions }: BedOptions): PartitionSettings {
  const patterns = new UnitPatterns(unitPatternTexts)
  return { ...partitionDefaults, checkpointIntervalMs: 300, ...partitions, patterns, groups }
}

/** The settings that are fixed rather than drawn from the seed. Most of them turn off features that partitioning does not support. */
export function fixedSettingsOf(options: BedOptions, random: Prng): Partial<EnsembleSettings> {
  return {
    isReadOnlyModeEnabled: false,
    localSessions: 'none',
    hasGroups: false,
    hasObserverMasters: false,
    holdsConnections: true,
    snapCount: random.pick([40, 150, 300, 1_000]),
    ...(options.isQuiet && { leaderDiskLagMs: 0, zxidCounterMax: 0xffff_fffe }),
    ...options.settings,
  }
}
