/** The input and output of the checks in this folder: what a run recorded, and what a check found in it. */
import type { CommittedTree } from '@quorate/simulator/history/committed-tree'
import type { TxnChronicle } from '@quorate/simulator/history/txn-chronicle'
import type { JournalEntry } from '../events.ts'
import type { Pause } from '../worker-process.ts'

/** What the checks know about a worker. */
export interface WorkerRecord {
  readonly name: string
  /** Whether the worker was killed, so that its journal may be incomplete. */
  readonly wasKilled: boolean
  /** The time of the kill on the machine's monotonic clock. */
  readonly killedAtUs: number | undefined
  /** The periods in which the worker was paused. */
  readonly pauses: readonly Pause[]
  readonly journal: { readonly entries: readonly JournalEntry[] }
}

export interface Evidence {
  readonly chronicle: TxnChronicle
  readonly workers: readonly WorkerRecord[]
  readonly storeFile: string
  readonly sessionTimeoutMs: number
  /** The clock of the transactions minus the clock of the journals. */
  readonly wallClockAheadMs: number
  /** How often the leader looks for nodes that are due. */
  readonly containerCheckMs: number
}

/** One journal entry, with the name of its worker. */
export interface WorkerEntry extends JournalEntry {
  readonly by: string
}

export interface CheckInput extends Evidence {
  readonly committed: CommittedTree
  /** The journal entries of all workers, in time order. */
  readonly workerEntries: readonly WorkerEntry[]
}

/** The result of one check. */
export interface Findings {
  readonly problems: readonly string[]
  readonly figures: readonly (readonly [name: string, count: number])[]
}
