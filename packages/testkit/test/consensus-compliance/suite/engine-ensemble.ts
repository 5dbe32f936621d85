/**
 * What the compliance suite asks of an engine's adapter: servers that run the engine, and a network and disks around them, all in
 * virtual time.
 *
 * 1. Nothing happens except in {@link EngineEnsemble.step} and in the calls that the suite makes.
 * 2. The same plan and the same calls give the same run: all randomness comes from the plan.
 */
import type { ConsensusHost, Proposal } from '@quorate/consensus/engine/terms'
import type { Zxid } from '@quorate/protocol/txn/zxid'

/**
 * The suite's side of one server. The adapter forwards the engine's host calls to it, and
 * implements `requestTurnEnd` itself.
 */
export type EngineHost = Pick<
  ConsensusHost,
  'leadingStarted' | 'learningStarted' | 'termEnded' | 'membershipChanged'
>

/** The ensemble that a case asks the adapter to create. */
export interface EnsemblePlan {
  readonly voters: readonly number[]
  readonly observers: readonly number[]
  /**
   * Returns a number in [0, 1). Use it for all randomness, such as message and disk delays, so that
   * runs are repeatable.
   */
  readonly random: () => number
  readonly hostOf: (serverId: number) => EngineHost
}

/**
 * Servers that run the engine in virtual time. They make progress only in `step()` and in calls
 * from the suite.
 */
export interface EngineEnsemble {
  readonly nowMs: number
  /** Starts a stopped server from the data on its disk. */
  start(serverId: number): void
  /**
   * Stops a running server at once. Data not yet fsynced is lost, and its host receives no more
   * calls.
   */
  crash(serverId: number): void
  /** Closes all connections between two servers and prevents new ones. */
  cut(a: number, b: number): void
  /** Lets two servers connect again. */
  heal(a: number, b: number): void
  /** Stalls all operations on the server's disk until `releaseDisk`. */
  holdDisk(serverId: number): void
  /** Resumes a stalled disk. */
  releaseDisk(serverId: number): void
  /** Runs the next event. Returns false if there is none. */
  step(): boolean
  /**
   * Returns copies of all transactions that the server has applied, in order: recovered, received
   * from a leader, or delivered.
   */
  ledger(serverId: number): readonly Proposal[]
  /** Whether the transaction would survive a crash of the server now. */
  isDurable(serverId: number, zxid: Zxid): boolean
}

/** The adapter between a consensus engine and the compliance suite. */
export interface EngineUnderTest {
  readonly name: string
  /**
   * The largest supported ensemble, or 1 for a standalone engine. Cases that need more servers do
   * not apply.
   */
  readonly serverCountMax: number
  /**
   * The virtual time within which an ensemble must recover after faults end, and a leader without a
   * quorum must step down.
   */
  readonly patienceMs: number
  createEnsemble(plan: EnsemblePlan): EngineEnsemble
}
