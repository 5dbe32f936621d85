/**
 * Keeps the record of a job at {@link firingsMax} firings.
 *
 * 1. Every key that a caller has claimed is in `firings`, or is at most `forgottenUpTo`. So no key is claimed twice.
 * 2. The exception is a key from the future among keys of the present. It is dropped without a trace, because it would otherwise block
 *    every key until its time has come.
 */
import type { Situation } from './claim-decision.ts'
import {
  type ClaimedFiring,
  type FiringRecord,
  firingsMax,
  mayBeForgotten,
  rankOf,
} from './firing-record.ts'
import { dayMs, type KeyTime, minuteMs, timeOfKey } from './key-time.ts'
import { isGenerated } from './period-rule.ts'

/** Clocks that differ by less count as right. */
const skewMsMax = 5 * minuteMs

/** A coarser key is no evidence, because `2027-05` may also be a week. */
export function isAhead(time: KeyTime | undefined, nowMs: number): boolean {
  return (
    time !== undefined && time.spanMs <= dayMs && time.startMs > nowMs + time.zoneMs + skewMsMax
  )
}

/** Whether the key names about this time. */
export function isCurrent(time: KeyTime | undefined, nowMs: number): boolean {
  return (
    time !== undefined && !isAhead(time, nowMs) && nowMs < time.startMs + time.spanMs + 2 * dayMs
  )
}

/** @param firing must be neither in the record nor forgotten */
export function withFiring(
  record: FiringRecord,
  firing: ClaimedFiring,
  nowMs: number,
): FiringRecord {
  const { firings, forgottenUpTo } = record
  if (firings.length < firingsMax) return { forgottenUpTo, firings: [...firings, firing] }
  const { dropped, hasTrace } = nextToForget(firings, firing, nowMs)
  return {
    forgottenUpTo: hasTrace && !mayBeForgotten(record, dropped.key) ? dropped.key : forgottenUpTo,
    firings: [...firings.filter((it) => it !== dropped), firing],
  }
}

function nextToForget(
  firings: readonly ClaimedFiring[],
  added: ClaimedFiring,
  nowMs: number,
): { readonly dropped: ClaimedFiring; readonly hasTrace: boolean } {
  const isKeyAhead = ({ key }: ClaimedFiring): boolean => isAhead(timeOfKey(key, nowMs), nowMs)
  const oldest =
    added.everyMs === undefined ? firings.find((it) => isGenerated(it.key)) : firings[0]
  if (oldest !== undefined)
    return { dropped: oldest, hasTrace: !isGenerated(oldest.key) && !isKeyAhead(oldest) }
  const ranked = firings
    .map((firing) => ({ firing, rank: rankOf(firing.key) }))
    .toSorted((a, b) => (a.rank < b.rank ? -1 : 1))
    .map(({ firing }) => firing)
  const lowest = ranked[0]!
  const middle = ranked[firingsMax / 2]!
  const isOfPresent = ({ key }: ClaimedFiring): boolean => {
    const time = timeOfKey(key, nowMs)
    return time !== undefined && !isAhead(time, nowMs)
  }
  // If all keys are ahead, it is the servers' clock that differs.
  if (isKeyAhead(middle) && (isOfPresent(lowest) || isOfPresent(added)))
    return { dropped: ranked.find(isKeyAhead)!, hasTrace: false }
  return { dropped: lowest, hasTrace: true }
}

/**
 * Lowers a `forgottenUpTo` that a wrong clock has raised, once a key agrees with the servers' clock again. Keys up to the record's last write
 * stay forgotten, because they may have run. That can include `key`, but no later one.
 * @returns undefined if there is no such evidence
 */
export function withoutFutureLimit(
  { record, writtenAtMs, nowMs }: Situation,
  key: string,
): FiringRecord | undefined {
  const time = timeOfKey(key, nowMs)
  if (
    time === undefined ||
    !isCurrent(time, nowMs) ||
    !isAhead(timeOfKey(record.forgottenUpTo ?? '', nowMs), nowMs)
  )
    return undefined
  const forgottenUpTo = time.keyAt(Math.min(time.startMs, writtenAtMs + time.zoneMs))
  return { ...record, forgottenUpTo }
}
