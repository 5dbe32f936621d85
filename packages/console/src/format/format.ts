/** Numbers, durations and times as text. Times are in the browser's time zone. */
import { formatAge } from '@quorate/protocol/platform/message-parts'
import bytes from 'bytes'

export { formatDuration } from '@quorate/protocol/platform/message-parts'

/** Stands for a value that the server does not know. */
export const unknownValue = '–'

const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 })
const compact = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 })

export function formatCount(count: number | null | undefined): string {
  return count === null || count === undefined ? unknownValue : whole.format(count)
}

/** At most three digits, such as `12.3K`. */
export function formatCompact(value: number): string {
  return compact.format(value)
}

/** Such as `1 session` and `2 sessions`. */
export function formatPlural(count: number, noun: string): string {
  return `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`
}

/** Such as `Server 2` and `Servers 2, 3`. */
export function formatServers(ids: readonly number[]): string {
  return `${ids.length === 1 ? 'Server' : 'Servers'} ${ids.join(', ')}`
}

/** Such as `1.5 KiB`. The library counts in units of 1,024, but calls them KB and MB. */
export function formatBytes(count: number): string {
  const options = { decimalPlaces: 1, thousandsSeparator: ',', unitSeparator: ' ' }
  return bytes(count, options)?.replace(/(?<! )B/, 'iB') ?? unknownValue
}

/** Such as `14:03:59`. */
export function formatTime(epochMs: number): string {
  const date = new Date(epochMs)
  return [date.getHours(), date.getMinutes(), date.getSeconds()].map(twoDigits).join(':')
}

/** Such as `2026-03-01`. */
export function formatDate(epochMs: number): string {
  const date = new Date(epochMs)
  return [date.getFullYear(), date.getMonth() + 1, date.getDate()].map(twoDigits).join('-')
}

export function formatDateTime(epochMs: number): string {
  return `${formatDate(epochMs)} ${formatTime(epochMs)}`
}

/** Such as `2026-03-01T14:03:59.250+01:00`. Commands read this as the same moment. */
export function formatExactTime(epochMs: number): string {
  const aheadMinutes = -new Date(epochMs).getTimezoneOffset()
  const minutes = Math.abs(aheadMinutes)
  const zone = `${aheadMinutes < 0 ? '-' : '+'}${twoDigits(Math.floor(minutes / 60))}:${twoDigits(minutes % 60)}`
  return new Date(epochMs + aheadMinutes * 60_000).toISOString().replace('Z', zone)
}

/** @param nowMs the server's time where it is known, since the browser's clock may differ */
export function formatAgo(epochMs: number, nowMs: number = Date.now()): string {
  const ageMs = nowMs - epochMs
  return ageMs < 2_000 ? 'just now' : `${formatAge(ageMs)} ago`
}

function twoDigits(value: number): string {
  return String(value).padStart(2, '0')
}
