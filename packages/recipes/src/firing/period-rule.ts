/**
 * Decides whether a job with a period is due, by the generic cell rate algorithm (ITU-T I.371) with a tolerance of half a period.
 *
 * 1. Two firings are at least half a period apart, so the timers of one firing run it once.
 * 2. Each firing moves the due time by at least a period, so n periods hold at most n + 1 firings, however often the timers fire.
 * 3. The due time is never left in the past, so no burst follows an outage.
 */
import { type Decision, roughly, type Situation } from './claim-decision.ts'
import { type ClaimedFiring, mayBeForgotten, withReplaced } from './firing-record.ts'
import { dateOf, timeOfKey } from './key-time.ts'

export function decideByPeriod(situation: Situation, everyMs: number): Decision {
  const { record, nowMs } = situation
  const last = record.firings.at(-1)
  const dueMs = last === undefined ? nowMs : dueAfter(last, everyMs)
  if (last === undefined || nowMs >= dueMs - everyMs / 2) {
    const key = continuedKey(situation, everyMs) ?? generatedKey(situation)
    return { free: { key, everyMs, dueMs: Math.max(nowMs, dueMs) + everyMs } }
  }
  // With a clock that only advances, this is at most half a period.
  const aheadMs = dueMs - everyMs - nowMs
  if (aheadMs <= everyMs) return { taken: last }
  // The firing may have been claimed a moment ago, so the next one is due in a period, and not now.
  const taken = { ...last, startedAtMs: nowMs, everyMs, dueMs: nowMs + everyMs }
  const text = `was last claimed ${roughly(aheadMs)} ahead of the servers' clock. That claim now counts as made at present, so the job runs again within a period. Check the clocks of the servers.`
  return {
    corrected: withReplaced(record, last, taken),
    taken,
    problem: { code: 'FiringClockMoved', text },
  }
}

/** Whether the key is one that no caller derives. */
export function isGenerated(key: string): boolean {
  return /^[\d-]+T[\d:.]+Z_\d+$/.test(key)
}

/** After a firing with a key or with another period, the schedule starts again from that firing. */
function dueAfter(last: ClaimedFiring, everyMs: number): number {
  return (last.everyMs === everyMs ? last.dueMs : undefined) ?? last.startedAtMs! + everyMs
}

/** The node's version keeps the key unique if the clock moves back. */
function generatedKey({ nowMs, version }: Situation): string {
  return `${dateOf(nowMs).toISOString()}_${version}`
}

/**
 * While a job changes from keys to a period, replicas of release 0.9.0 leave a firing alone only if it has their key. This returns the key
 * that they presumably derive now.
 */
function continuedKey({ record, nowMs }: Situation, everyMs: number): string | undefined {
  const { firings } = record
  if (firings.every((it) => it.everyMs !== undefined)) return undefined
  const last = firings.at(-1)!
  const time = isGenerated(last.key) ? undefined : timeOfKey(last.key, nowMs)
  if (time === undefined) return undefined
  const periodCount = Math.max(1, Math.round((nowMs - last.startedAtMs!) / everyMs))
  const key = time.keyAt(time.startMs + periodCount * everyMs + time.spanMs / 2)
  return firings.some((it) => it.key === key) || mayBeForgotten(record, key) ? undefined : key
}
