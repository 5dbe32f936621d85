/** The context shared by all parts of a simulation: time, randomness, the fault counters and the sink for observations. */
import type { FaultCounts } from './faults/fault-counts.ts'
import type { Observation } from './history/observation.ts'
import type { Prng } from './prng.ts'
import type { Scheduler } from './scheduler.ts'
import type { StorageChoice } from './store/storage-choice.ts'

export interface World {
  readonly scheduler: Scheduler
  /** The run's root random stream. Fork it rather than drawing from it, so that components stay independent. */
  readonly random: Prng
  readonly faults: FaultCounts
  /** The default is `memory`. */
  readonly storage?: StorageChoice | undefined
  /** Whether the servers retain no changes, and so offer no streams. */
  readonly isJournalOff?: boolean | undefined
  /** Whether the servers accept the writes of ClickHouse Keeper, and clients send them. */
  readonly hasKeeperApi?: boolean | undefined
  /** Whether some clients make hundreds of writes at once. */
  readonly hasBurstClients?: boolean | undefined
  /** Whether the servers have a `dataLogDir` other than their `dataDir`. */
  readonly hasLogDirectory?: boolean | undefined
  /** Whether each server draws thresholds and settings of its own. */
  readonly variesServers?: boolean | undefined
  /** Whether every event-loop iteration ends at once, although the servers vary. */
  readonly hasFastIterations?: boolean | undefined
  /** Whether the load comes in bursts. Such a run has about a fifth of the transactions. */
  readonly hasBursts?: boolean | undefined
  /** Whether the run concentrates on full volumes. */
  readonly isCrowded?: boolean | undefined
  /** Whether the clients have been stopped. That ends slow event-loop iterations, with which heartbeats alone can overload a server. */
  readonly isSettling?: (() => boolean) | undefined
  /** Passes an observation to the checkers. */
  observe(observation: Observation): void
  /** Counts a server's log entry by its code (and its kind, if it has one). */
  reported(code: string, count?: number): void
  /** How often the servers have reached a code probe. */
  reachedCount?(probe: string): number
}

export const usPerMs = 1_000
