/**
 * The zxids of a ledger. They are consecutive within an epoch, so a ledger of any length is a few ranges.
 *
 * The ranges are in ascending order and have gaps between them.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'

interface ZxidRange {
  readonly first: Zxid
  last: Zxid
}

export class ZxidRanges {
  readonly #ranges: ZxidRange[] = []

  static upTo(last: Zxid): ZxidRanges {
    const all = new ZxidRanges()
    all.add(last, 0)
    return all
  }

  /** Adds the zxids from `first` to `last`, inclusive. Zxids must be added in ascending order. */
  add(last: Zxid, first: Zxid = last): void {
    const before = this.#ranges.at(-1)
    if (before !== undefined && first <= before.last + 1) before.last = Math.max(before.last, last)
    else this.#ranges.push({ first, last })
  }

  /** The largest zxid in the ledger that is at most `zxid`. */
  lastUpTo(zxid: Zxid): Zxid | undefined {
    const range = this.#ranges.findLast(({ first }) => first <= zxid)
    return range === undefined ? undefined : Math.min(range.last, zxid)
  }
}

/** The largest zxid that is in every ledger; undefined when there is none. */
export function lastCommonZxid(ledgers: readonly ZxidRanges[]): Zxid | undefined {
  let common: Zxid | undefined = Number.MAX_SAFE_INTEGER
  for (let settled = 0; settled < ledgers.length && common !== undefined;) {
    settled = 0
    for (const ledger of ledgers) {
      if (common === undefined) break
      const found: Zxid | undefined = ledger.lastUpTo(common)
      if (found === common) settled++
      common = found
    }
  }
  return common
}
