/** The settings of a run with autopilot. Its timers are short, so that a run sees several replacements. */
import type { Policy } from '@quorate/cluster/autopilot/policy'
import type { VoterChangeBounds } from '../checkers/autopilot/voter-changes.ts'
import type { Prng } from '../prng.ts'

export const autopilotTiming: Omit<Policy, 'enabled' | 'voters'> = {
  contactMs: 500,
  stableAfterMs: 1_000,
  deadAfterMs: 2_000,
  removeAfterMs: 4_000,
}

export const voterChangeBounds: VoterChangeBounds = {
  detectionMs: autopilotTiming.contactMs + 1_000,
  // The leader starts the stability timer when a synchronisation ends. The observer starts to serve a little later.
  servedMs: autopilotTiming.stableAfterMs / 2,
}

/** A light load, and pauses between faults in which an observer can become stable. */
export const autopilotRunDefaults: {
  readonly clientCount: number
  readonly realClientCount: number
  readonly loadPerSecond: number
  readonly faultPauseMostMs: number
  readonly recipeClientCount: number
  readonly dataClientCount: number
  readonly memberClientCount: number
} = {
  clientCount: 2,
  realClientCount: 0,
  loadPerSecond: 6,
  faultPauseMostMs: 3_000,
  recipeClientCount: 0,
  dataClientCount: 0,
  memberClientCount: 0,
}

export interface AutopilotSettings {
  /** Whether one server bootstraps and the others join. Otherwise the first members are configured by `server.N` lines. */
  readonly isBootstrapped: boolean
  /** The number of zones. With 0, servers have no zone. */
  readonly zoneCount: number
  /** IDs beyond the number of machines. With few, IDs are reused within a run. */
  readonly extraIdCount: number
  /** The longest pause between two actions of the operator. */
  readonly churnPauseMsMax: number
  /** Whether a second ensemble receives the addresses of machines that are down. */
  readonly reusesAddresses?: boolean
}

export function drawAutopilotSettings(random: Prng): AutopilotSettings {
  const isBootstrapped = random.chance(0.6)
  return {
    isBootstrapped,
    zoneCount: random.pick([0, 0, 2, 3]),
    // A removed server configured by `server.N` lines has no UUID, so it is indistinguishable from the next holder of its ID.
    extraIdCount: isBootstrapped ? random.pick([0, 2, 200]) : 200,
    churnPauseMsMax: random.pick([1_000, 2_500, 4_000]),
    reusesAddresses: random.chance(0.7),
  }
}
