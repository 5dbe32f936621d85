import type { SubtreeRecord } from '@quorate/protocol/client/subtree-records'

/** A record of the history, whose value can be filled in later. */
export interface Change extends SubtreeRecord {
  group: number
  flags: number
  value: Uint8Array | null
  /** A server has answered that the missing value is forgotten. */
  isForgotten?: boolean
}
