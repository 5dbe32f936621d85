/**
 * Reads the key of a firing as a time, if it looks like one. The reading is only evidence, because a key can be any text. This file uses
 * `Date` only to convert, and reads no clock.
 */

export const minuteMs = 60_000
export const hourMs: number = 60 * minuteMs
export const dayMs: number = 24 * hourMs

/** The stretch of time that a key names. */
export interface KeyTime {
  /** A key without a zone is read as UTC. */
  readonly startMs: number
  /** The key's precision, such as a day for a date. */
  readonly spanMs: number
  /** How far `startMs` may be off because the zone is unknown. */
  readonly zoneMs: number
  /** The key of the same form for another time. */
  keyAt(timeMs: number): string
}

/** The largest offset of a time zone. */
const zoneMsMax = 14 * hourMs

/** Year, month, and optionally day, hour, minute and second. Without a separator, the day is required. */
const datePattern =
  /(?<!\d)(2\d{3})(?:[-/._]|(?=\d{4}))(\d\d)(?:[-/._]?(\d\d)(?:[-T _]?(\d\d)(?:[-:.]?(\d\d)(?:[-:.]?(\d\d)(?:\.\d+)?)?)?)?)?(?!\d)(Z)?/d
/** The span of a date that ends with the month, the day, and so on. */
const spansMs = [31 * dayMs, dayMs, hourMs, minuteMs, 1_000]

/** The units in which programs count the time since 1970. */
const unitsMs = [1, 1_000, minuteMs, hourMs, dayMs]
/** In this range of times, a number has at most one unit. */
const countedMsMin = Date.UTC(2020, 0)
const countedMsMax = Date.UTC(2200, 0)

export function dateOf(timeMs: number): Date {
  return new Date(timeMs)
}

/** @param nowMs decides between two readings of a number */
export function timeOfKey(key: string, nowMs: number): KeyTime | undefined {
  const date = readDate(key)
  const count = readCount(key)
  if (date === undefined || count === undefined) return date ?? count
  return Math.abs(date.startMs - nowMs) < Math.abs(count.startMs - nowMs) ? date : count
}

/** Whether the key has the year of that time in it, as `08.01.2027` and `2027-W01` do. */
export function hasYear(key: string, timeMs: number): boolean {
  // Weeks and zones reach into the neighbouring year.
  const years = [-7, 7].map((days) => dateOf(timeMs + days * dayMs).getUTCFullYear())
  return years.some((year) => key.includes(String(year)))
}

function readDate(key: string): KeyTime | undefined {
  const match = datePattern.exec(key)
  if (match === null) return undefined
  const fields = match.slice(1, 7).filter((it) => it !== undefined)
  const [year = 0, month = 1, day = 1, hour = 0, minute = 0, second = 0] = fields.map(Number)
  const keyAt = (timeMs: number): string => {
    const digits = dateOf(timeMs).toISOString().split(/\D/)
    return fields.reduce((text, _, at) => {
      const [start, end] = match.indices![at + 1]!
      return text.slice(0, start) + digits[at]! + text.slice(end)
    }, key)
  }
  const startMs = Date.UTC(year, month - 1, day, hour, minute, second)
  // A field that is out of range, such as month 13, gives another key.
  if (keyAt(startMs) !== key) return undefined
  const zoneMs = match[7] === undefined ? zoneMsMax : 0
  return { startMs, spanMs: spansMs[fields.length - 2]!, zoneMs, keyAt }
}

function readCount(key: string): KeyTime | undefined {
  if (!/^[1-9]\d*$/.test(key)) return undefined
  const count = Number(key)
  const spanMs = unitsMs.find((it) => count * it >= countedMsMin && count * it < countedMsMax)
  if (spanMs === undefined) return undefined
  const keyAt = (timeMs: number): string => String(Math.floor(timeMs / spanMs))
  return { startMs: count * spanMs, spanMs, zoneMs: 0, keyAt }
}
