/** What a run reports. */
import type { FaultKind } from './faults/fault-counts.ts'
import type { Topology } from './topology.ts'

/** What a checker found, and when. */
export interface Violation {
  readonly checker: string
  readonly message: string
  readonly step: number
  readonly atUs: number
  /** The last lines of the event log. */
  readonly tail: readonly string[]
  /** The recovery drill that failed, if any. `--faults` with this name replays it alone. */
  readonly drill?: string
}

export interface SimulationResult {
  readonly seed: number
  readonly topology: Topology
  /** The hash of the event log, which must be equal for two runs of one seed. */
  readonly hash: string
  readonly steps: number
  readonly virtualMs: number
  /** Operations that were answered. */
  readonly replyCount: number
  readonly recoveryCount: number
  /** Terms in which a leader has served. */
  readonly leaderCount: number
  readonly faultHits: ReadonlyMap<FaultKind, number>
  /** How often the servers logged each code. */
  readonly reports: ReadonlyMap<string, number>
  /** How often the servers reported each outcome for writes whose replies were lost. */
  readonly outcomes: ReadonlyMap<string, number>
  readonly violation: Violation | undefined
}
