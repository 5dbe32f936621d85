/**
 * What a cursor holds in place of the tree's digest, which is a checksum over values that its reader may not read (ADR 50).
 *
 *     stamp  bit 1 · bit isEntry · the low 20 bits of a zxid · the low 42 bits of a time in milliseconds
 *
 * 1. A stamp depends on no path and no value. It names the journal's last entry at or before the position, or else the journal's beginning.
 * 2. The first bit tells a stamp from a digest, which is the sum of fewer than 2^31 checksums of 32 bits.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { ChangeJournal } from '../../change-journal/change-journal.ts'
import {
  type EntryMoment,
  hasSameDigest,
  type JournalPosition,
} from '../../change-journal/chunk.ts'

export interface Stamp extends EntryMoment {
  /** If not, the time is only that at which one server's journal began. */
  readonly isEntry: boolean
}

/** The digest of a tree that has never been written is the same everywhere, so it needs no stamp. */
export const emptyTree: JournalPosition = { zxid: 0, digestHigh: 0, digestLow: 1_371_985_504 }

const stampBit = 1 << 31
const entryBit = 1 << 30
const zxidMask = 0xf_ffff
const timeHighBits = 10
const timeHighMask = 0x3ff

/** The position after an entry, as a client may see it. */
export function stampedAfter(entry: EntryMoment): JournalPosition {
  return stamped(entry.zxid, entry, entryBit)
}

/** A position of the journal, as a client may see it. */
export function stampedAt(journal: ChangeJournal, zxid: Zxid = journal.end.zxid): JournalPosition {
  const entry = journal.lastEntry(zxid)
  if (entry !== undefined) return stamped(zxid, entry, entryBit)
  const { begin, beginMs } = journal
  if (begin.zxid === 0 || hasSameDigest(begin, emptyTree)) return { ...emptyTree, zxid }
  return stamped(zxid, { zxid: begin.zxid, timeMs: beginMs }, 0)
}

/** @returns undefined if the position has a digest. The zxid is the latest one that the stamp can mean. */
export function stampOf({ zxid, digestHigh, digestLow }: JournalPosition): Stamp | undefined {
  if ((digestHigh & stampBit) === 0) return undefined
  return {
    isEntry: (digestHigh & entryBit) !== 0,
    zxid: zxid - ((zxid - (digestHigh >>> timeHighBits)) & zxidMask),
    timeMs: (digestHigh & timeHighMask) * 2 ** 32 + (digestLow >>> 0),
  }
}

function stamped(zxid: Zxid, named: EntryMoment, flags: number): JournalPosition {
  const timeHigh = (named.timeMs / 2 ** 32) & timeHighMask
  const digestHigh = stampBit | flags | ((named.zxid & zxidMask) << timeHighBits) | timeHigh
  return { zxid, digestHigh, digestLow: named.timeMs | 0 }
}
