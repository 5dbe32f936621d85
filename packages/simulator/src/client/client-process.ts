/** The interface through which the run and its faults control a client process. */
import type { Host } from '../host.ts'

export interface ClientProcess {
  readonly host: Host
  /** While true, the client starts no new operations but keeps its session alive. */
  isResting: boolean
  /** Whether the client has no outstanding requests. */
  readonly isIdle: boolean
  /** Starts the process. A client that was killed restarts with no state. */
  start(): void
  /** Starts the workload's next operation now, if the client is free to. */
  prompt?(): void
  /** Stops the client from starting new operations. */
  stop(): void
  /** Kills the process without closing its session, which is left to expire. */
  kill(losesPower: boolean): void
}

export interface ClientSettings {
  readonly servers: readonly string[]
  readonly sessionTimeoutMs: number
  /** Whether the client accepts a read-only server that is partitioned from its ensemble. */
  readonly acceptsReadOnly: boolean
  /** Whether it restores each kind of watch in a request of its own, as the Java client splits long lists. */
  readonly splitsSetWatches?: boolean
  /** Whether a simulated client announces outcome queries, and asks about the writes whose replies were lost. */
  readonly usesExtensions?: boolean
  /** The maximum number of operations in flight. */
  readonly depthMax: number
  /** The probability that the next operation follows without a pause. */
  readonly burstChance: number
  /** The maximum pause between two operations. */
  readonly thinkMostMs: number
}
