/**
 * Serialises the outcome table as it was at one moment, in slices, while it keeps changing, as {@link SnapshotWalk} does for the tree. A
 * session that is about to change before the walk reaches it is serialised early, into a buffer.
 */
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { OutcomeRings } from './outcome-rings.ts'
import { type OutcomeSessions, SessionField } from './outcome-sessions.ts'

/** The table's state other than its entries. */
export interface OutcomeBounds {
  /** The table is complete only for transactions after this zxid. */
  readonly floor: Zxid
  readonly clockMs: number
  readonly stampMs: number
}

/** What a stored tree keeps of its table besides the entries. */
export interface OutcomeHead extends OutcomeBounds {
  /** False while a replay may still produce results that differ from the leader's. */
  readonly isExact: boolean
}

/** A table as it was at one moment. */
export interface OutcomeImage extends OutcomeBounds {
  readonly count: number
  readonly bodyBytes: number
  /**
   * Appends the next sessions, of roughly `lengthTarget` bytes, each with all its entries, the oldest first:
   *
   *     long session · int cxid · long zxid · int err · int seconds · long zxid of the session's write before, or 0 · buffer body, null: not kept
   *
   * Returns whether there is more.
   */
  writeNext(writer: JuteWriter, lengthTarget: number): boolean
  close(): void
}

export interface WalkedTable {
  readonly sessions: OutcomeSessions
  readonly rings: OutcomeRings
  readonly bounds: OutcomeBounds
  /** Identifies the walk. The first walk is 1. */
  readonly number: number
  readonly closed: () => void
}

export class OutcomeWalk implements OutcomeImage {
  readonly floor: Zxid
  readonly clockMs: number
  readonly stampMs: number
  readonly count: number
  readonly bodyBytes: number
  readonly #table: WalkedTable
  /** Buffers the sessions that were serialised early because they were about to change, until `writeNext` returns them. */
  readonly #ahead = new JuteWriter()
  readonly #end: number
  #next = 0

  constructor(table: WalkedTable) {
    const { bounds, rings, sessions } = table
    this.#table = table
    this.floor = bounds.floor
    this.clockMs = bounds.clockMs
    this.stampMs = bounds.stampMs
    this.count = rings.count
    this.bodyBytes = rings.bodyBytes
    this.#end = sessions.end
  }

  writeNext(writer: JuteWriter, lengthTarget: number): boolean {
    const end = writer.position + lengthTarget
    const ahead = this.#ahead
    writer.writeBytes(ahead.bytes, 0, ahead.position)
    ahead.clear()
    while (this.#next < this.#end && writer.position < end) this.#writeOnce(writer, this.#next++)
    return this.#next < this.#end
  }

  /** Called by the table before the session changes. */
  writeAhead(session: number): void {
    this.#writeOnce(this.#ahead, session)
  }

  close(): void {
    this.#table.closed()
  }

  #writeOnce(writer: JuteWriter, session: number): void {
    const { sessions, number } = this.#table
    if (sessions.get(session, SessionField.writtenTo) === number) return
    sessions.set(session, SessionField.writtenTo, number)
    this.#table.rings.write(writer, session)
  }
}
