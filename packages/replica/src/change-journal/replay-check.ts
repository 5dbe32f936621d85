/**
 * Finds the point at which recording resumes after a load. The journal usually has the replayed transactions already, with notes that
 * the log lacks, so they are compared with its entries and not recorded again.
 */
import { isSamePosition, type JournalPosition } from './chunk.ts'
import type { ChunkList } from './chunk-list.ts'
import { JournalReader } from './journal-reader.ts'

export interface ReplayedTxn {
  readonly before: JournalPosition
  /** False if the tree before the transaction may have had effects of later ones, from a fuzzy snapshot. */
  readonly wasExact: boolean
  readonly after: JournalPosition
  readonly timeMs: number
  readonly hasEntry: boolean
}

export class ReplayCheck {
  readonly #chunks: ChunkList
  /** Stands at the next expected entry. Undefined until the tree has reached a position of the journal. */
  #reader: JournalReader | undefined
  #hasExpected = false

  constructor(chunks: ChunkList) {
    this.#chunks = chunks
  }

  /** Whether the journal has the transaction, has expired it, or cannot record it. If not, recording resumes before it. */
  skips({ before, wasExact, after, timeMs, hasEntry }: ReplayedTxn): boolean {
    if (this.#reader === undefined) {
      if (!this.#chunks.has(before)) return !wasExact || after.zxid <= this.#chunks.begin.zxid
      this.#reader = new JournalReader(this.#chunks, before.zxid, 1)
      this.#hasExpected = this.#reader.nextEntry()
    }
    const reader = this.#reader
    if (!this.#hasExpected) return false
    if (!hasEntry) return after.zxid < reader.zxid
    if (!isSamePosition(reader.position, after) || reader.timeMs !== timeMs) return false
    this.#hasExpected = reader.nextEntry()
    return true
  }
}
