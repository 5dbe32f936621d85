/**
 * Decides whether a client's cursor belongs to this server's history (ADR 50).
 *
 * 1. A cursor that passes comes back with a stamp, so no digest reaches a page.
 * 2. A stamp of an entry passes only if the journal has that entry or begins with it.
 * 3. Wrong digests are refused at a limited rate, because each refusal rules out one guess at the tree's contents.
 */
import { counterOf } from '@quorate/protocol/txn/zxid'
import type { ChangeJournal } from '../../change-journal/change-journal.ts'
import type { PositionCheck } from '../../change-journal/journal-queries.ts'
import { hasSameDigest, type JournalPosition } from '../../change-journal/chunk.ts'
import { emptyTree, type Stamp, stampedAt, stampOf } from './stamp.ts'

/** Why a cursor cannot be served now. A `gap` may still be filled from another member. */
export type CursorProblem = Exclude<PositionCheck, 'ok'> | 'throttled' | 'before-grant'

/** How far the members' clocks, and their starts after a restore, may be apart. */
const memberSkewMs = 600_000
const wrongDigestBurst = 100
const wrongDigestIntervalMs = 10_000

export class CursorCheck {
  readonly #journal: ChangeJournal
  readonly #clock: { readonly nowMs: number }
  /** When a whole burst of wrong digests is allowed again. */
  #refilledAtMs = -Infinity

  constructor(journal: ChangeJournal, clock: { readonly nowMs: number }) {
    this.#journal = journal
    this.#clock = clock
  }

  /** @param isSynced whether the server has synced with the leader since the cursor arrived */
  admit<C extends JournalPosition>(cursor: C, isSynced: boolean): C | CursorProblem {
    const journal = this.#journal
    const place = journal.locate(cursor.zxid)
    // See `ChangeJournal.check` for the counter 0.
    if (place !== 'ok' && (place !== 'ahead' || counterOf(cursor.zxid) !== 0)) return place
    const own = stampedAt(journal, cursor.zxid)
    // Reading the entry may have found damage.
    if (cursor.zxid < journal.begin.zxid) return journal.missing
    if (hasSameDigest(own, cursor)) return cursor
    if (place === 'ahead' && !isSynced) return place
    const stamp = stampOf(cursor)
    const verdict = stamp === undefined ? this.#checkDigest(cursor) : this.#checkStamp(stamp, own)
    if (verdict !== 'ok') return verdict
    return stamp?.isEntry === true ? cursor : { ...cursor, ...own }
  }

  #checkStamp(given: Stamp, position: JournalPosition): PositionCheck {
    const journal = this.#journal
    const own = stampOf(position)
    if (own === undefined) return journal.begin.zxid === 0 ? 'foreign' : journal.missing
    if (given.zxid === own.zxid && given.timeMs === own.timeMs) return 'ok'
    if (given.isEntry) return own.isEntry ? 'foreign' : journal.missing
    // The cursor's server had recorded no change yet. Its journal must have begun while this history had the cursor's state.
    const skewMs = journal.keepsGaps ? memberSkewMs : 0
    if (!own.isEntry) return Math.abs(own.timeMs - given.timeMs) <= skewMs ? 'ok' : journal.missing
    const isAfterLast =
      journal.lastEntry(position.zxid)!.zxid <= given.zxid && own.timeMs <= given.timeMs + skewMs
    const next = journal.readAfter(position.zxid)
    const isBeforeNext = !next.nextEntry() || given.timeMs <= next.timeMs + skewMs
    return isAfterLast && isBeforeNext ? 'ok' : 'foreign'
  }

  /** Earlier releases made cursors with digests. */
  #checkDigest(cursor: JournalPosition): PositionCheck | 'throttled' {
    if (hasSameDigest(cursor, emptyTree)) return this.#journal.check(cursor)
    const { nowMs } = this.#clock
    const refilledAtMs = Math.max(this.#refilledAtMs, nowMs) + wrongDigestIntervalMs
    if (refilledAtMs > nowMs + wrongDigestBurst * wrongDigestIntervalMs) return 'throttled'
    const verdict = this.#journal.check(cursor)
    if (verdict !== 'ok') this.#refilledAtMs = refilledAtMs
    return verdict
  }
}
