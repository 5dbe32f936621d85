import type { ControlChange } from '@quorate/tree/partition/control-table'
import type { Tree } from '@quorate/tree/tree'

/** What a group of a partitioned ensemble decides for its change journal. */
export interface JournalHooks {
  /**
   * Whether the change journal records a deletion or a reconfiguration of the node at `bytes[start, end)`. Default true. Like
   * {@link markerOf}, it is also called during a load, and must give the same result on every replica.
   */
  isRecorded(tree: Tree, bytes: Uint8Array, start: number, end: number): boolean
  /** A short text that the change journal keeps for the partition transaction that has just been applied. */
  markerOf(tree: Tree, changes: readonly ControlChange[]): string | undefined
}
