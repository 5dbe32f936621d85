/**
 * Decides whether the firing with a key is free.
 *
 * A key that comes again is usually innocent: the timer of another replica, or a program that polls with today's date. It is an error only on
 * evidence that the caller means a new firing. Without evidence either way, it is a warning.
 */
import { type Decision, type Problem, roughly, type Situation } from './claim-decision.ts'
import { type ClaimedFiring, firingsMax, mayBeForgotten, rankOf } from './firing-record.ts'
import { isAhead, isCurrent, withoutFutureLimit } from './forgetting.ts'
import { dayMs, hasYear, hourMs, type KeyTime, minuteMs, timeOfKey } from './key-time.ts'
import { decideByPeriod } from './period-rule.ts'

/** A caller that comes this soon after a claim is another replica of the same firing. It is less than the shortest common cycle, an hour. */
const lateMsMax = 30 * minuteMs
/** More than a month, so that a job may name its firings after the next month. */
const leadMsMax = 45 * dayMs
/** With daylight saving time, a daily timer fires after 23 hours. */
const shortCycle = 22.5 / 24
const shortDayMsMax = 23.5 * hourMs
/** How much the delays of a timer differ. */
const jitterMsMax = 2 * minuteMs

const remedy = 'Use a period instead of a key, or a key with the full date and time in UTC.'

export function decideByKey(situation: Situation, key: string): Decision {
  const { record } = situation
  const taken = record.firings.find((it) => it.key === key)
  if (taken !== undefined) return { taken, problem: problemOfRepeat(situation, taken) }
  const corrected = mayBeForgotten(record, key) ? withoutFutureLimit(situation, key) : undefined
  const { forgottenUpTo } = corrected ?? record
  if (mayBeForgotten(corrected ?? record, key)) {
    const advice =
      corrected === undefined
        ? 'Check the clocks, and use a period, or keys that increase with time. To start again, delete its node "firings".'
        : 'A clock was ahead. The next firing will run.'
    const text = `remembers only the ${firingsMax} firings after ${JSON.stringify(forgottenUpTo)}, so the firing ${JSON.stringify(key)} may have run already. ${advice}`
    return { corrected, problem: { code: 'FiringTooOld', text, isError: true } }
  }
  const problem = problemOfFreeKey(situation, key)
  if (problem?.isError) return { problem }
  return coveredByPeriod(situation, key) ?? { corrected, free: { key }, problem }
}

/** While a job changes between keys and a period, a firing by period also stands for the key of the same time. */
function coveredByPeriod(situation: Situation, key: string): Decision | undefined {
  const everyMs = situation.record.firings.at(-1)?.everyMs
  if (everyMs === undefined) return undefined
  const decision = decideByPeriod(situation, everyMs)
  if (decision.free !== undefined) return undefined
  const text = `has already run by its period, so the firing ${JSON.stringify(key)} is not run. Give all replicas the period, or all a key.`
  return { ...decision, problem: decision.problem ?? { code: 'FiringKeyRepeated', text } }
}

function problemOfFreeKey({ record, nowMs }: Situation, key: string): Problem | undefined {
  const time = timeOfKey(key, nowMs)
  if (time === undefined) {
    const rank = rankOf(key)
    const earlier = record.firings.findLast((it) => nowMs - (it.startedAtMs ?? nowMs) > lateMsMax)
    if (earlier === undefined || earlier.everyMs !== undefined || rankOf(earlier.key) < rank)
      return undefined
    const text = `has the key ${JSON.stringify(key)} after the higher ${JSON.stringify(earlier.key)}. Keys that do not increase with time are refused sooner or later. ${remedy}`
    return { code: 'FiringKeyRepeated', text }
  }
  if (!isAhead(time, nowMs + leadMsMax)) return undefined
  // The evidence is that the job's keys have followed the servers' clock, which has not moved back since, and that this one leaps.
  const hasFollowed = record.firings.some(
    ({ key: other, startedAtMs = Infinity }) =>
      startedAtMs <= nowMs && isCurrent(timeOfKey(other, nowMs), startedAtMs),
  )
  const isLeap = record.firings.every(
    (it) => (timeOfKey(it.key, nowMs)?.startMs ?? 0) < time.startMs - leadMsMax,
  )
  if (!hasFollowed || !isLeap) return undefined
  const text = `does not run the firing ${JSON.stringify(key)}, which is ${roughly(time.startMs - nowMs)} ahead of the servers' clock. Check the clock of this machine, or use a period instead of a key.`
  return { code: 'FiringInFuture', text, isError: true }
}

type Verdict = 'innocent' | 'unclear' | 'repeated'

/** What is known about a key that comes again. */
interface Repeat {
  readonly claimedAtMs: number
  readonly ageMs: number
  /** Whether several other keys were claimed since. One alone may be the next release of a program that is being deployed. */
  readonly isOvertaken: boolean
}

function problemOfRepeat(situation: Situation, taken: ClaimedFiring): Problem | undefined {
  const { record, nowMs } = situation
  const since = record.firings.slice(record.firings.indexOf(taken))
  // A claim of release 0.9.0 has no time, but is older than the next one that has.
  const claimedAtMs = since.find((it) => it.startedAtMs !== undefined)!.startedAtMs!
  const repeat = { claimedAtMs, ageMs: nowMs - claimedAtMs, isOvertaken: since.length > 2 }
  if (repeat.ageMs <= lateMsMax) return undefined
  const time = timeOfKey(taken.key, nowMs)
  const verdict =
    time === undefined
      ? judgeText(situation, taken.key, repeat)
      : judgeTime(situation, time, repeat)
  if (verdict === 'innocent') return undefined
  const isError = verdict === 'repeated'
  const text = `does not run the firing ${JSON.stringify(taken.key)}, because ${JSON.stringify(taken.id)} claimed that key ${roughly(repeat.ageMs)} ago. ${isError ? 'The key repeats.' : 'If this is a new firing, the key repeats or a clock is wrong.'} ${remedy}`
  return { code: 'FiringKeyRepeated', text, isError }
}

function judgeText(situation: Situation, key: string, repeat: Repeat): Verdict {
  const { claimedAtMs, ageMs, isOvertaken } = repeat
  // A key that is read from a clock comes round after whole hours. Releases may be regular too, but not to the minute.
  const hasComeRound = isOvertaken && (ageMs + jitterMsMax) % hourMs < 2 * jitterMsMax
  if (!hasYear(key, claimedAtMs))
    return hasComeRound && isOnSchedule(situation) ? 'repeated' : 'unclear'
  return isOvertaken || ageMs > 366 * dayMs ? 'unclear' : 'innocent'
}

/** A key with a full date does not cycle. It can be old, claimed early, or the same for two firings of a timer in local time. */
function judgeTime(situation: Situation, time: KeyTime, repeat: Repeat): Verdict {
  const { nowMs, askedAtMs = 0 } = situation
  const { claimedAtMs, ageMs, isOvertaken } = repeat
  const { spanMs, zoneMs } = time
  if (isOvertaken || (isAhead(time, claimedAtMs) && ageMs > spanMs)) return 'unclear'
  // An instant may be the start of a month.
  if (zoneMs === 0) return ageMs > 32 * dayMs ? 'unclear' : 'innocent'
  if (ageMs > spanMs + 2 * zoneMs) return 'unclear'
  // A program that polls has asked in between.
  const quietMs = nowMs - Math.max(claimedAtMs, askedAtMs)
  if (spanMs > dayMs || quietMs < spanMs * shortCycle) return 'innocent'
  // After a whole period, the caller may be catching up, or may name the last working day.
  const isShortDay = spanMs === dayMs && ageMs < shortDayMsMax
  return isShortDay && isOnSchedule(situation) ? 'repeated' : 'unclear'
}

/** Whether the last firings came at regular intervals, and the next one is due. A program that goes through old keys again has no such rhythm. */
function isOnSchedule({ record, nowMs }: Situation): boolean {
  const [firstMs, secondMs, lastMs] = record.firings.slice(-3).map((it) => it.startedAtMs)
  if (firstMs === undefined || secondMs === undefined || lastMs === undefined) return false
  const gapMs = lastMs - secondMs
  const isRegular = gapMs >= minuteMs / 2 && Math.abs(secondMs - firstMs - gapMs) < gapMs / 10
  return isRegular && nowMs - lastMs > gapMs * 0.9
}
