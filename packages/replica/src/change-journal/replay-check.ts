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
  /** One buffer serves all chunks. Otherwise a load would turn the whole journal into garbage. */
  #buffer = new Uint8Array(0)

  constructor(chunks: ChunkList) {
    this.#chunks = chunks
  }

  /** Whether the journal has the transaction, has expired it, or cannot record it. If not, recording resumes before it. */
  skips({ before, wasExact, after, timeMs, hasEntry }: ReplayedTxn): boolean {
    if (this.#reader === undefined) {
      if (!this.#chunks.has(before)) return !wasExact || after.zxid <= this.#chunks.begin.zxid
      this.#reader = new JournalReader(this.#chunks, before.zxid, 1)
      this.#reader.scratch = (length) => this.#bufferFor(length)
      this.#hasExpected = this.#reader.nextEntry()
    }
    const reader = this.#reader
    if (!this.#hasExpected) return false
    if (!hasEntry) return after.zxid < reader.zxid
    if (!isSamePosition(reader.position, after) || reader.timeMs !== timeMs) return false
    this.#hasExpected = reader.nextEntry()
    return true
  }

  #bufferFor(length: number): Uint8Array {
    if (length > this.#buffer.length) this.#buffer = new Uint8Array(2 * length)
    return this.#buffer
  }
}
