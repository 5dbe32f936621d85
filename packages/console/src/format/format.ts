/** Numbers, durations and times as text. Times are in the browser's time zone. */
import bytes from 'bytes'

/** Stands for a value that the server does not know. */
export const unknownValue = '–'

const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 })
const threeDigits = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 })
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

export function formatDuration(ms: number): string {
  if (ms < 999.5) return `${threeDigits.format(ms)} ms`
  if (ms < 59_950) return `${threeDigits.format(ms / 1_000)} s`
  const seconds = Math.round(ms / 1_000)
  if (seconds < 3_600) return twoUnits(seconds, 60, 'min', 's')
  if (seconds < 86_400) return twoUnits(Math.floor(seconds / 60), 60, 'h', 'min')
  return twoUnits(Math.floor(seconds / 3_600), 24, 'd', 'h')
}

function twoUnits(count: number, ratio: number, large: string, small: string): string {
  const rest = count % ratio
  return `${Math.floor(count / ratio)} ${large}${rest === 0 ? '' : ` ${rest} ${small}`}`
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

/** @param nowMs the server's time where it is known, since the browser's clock may differ */
export function formatAgo(epochMs: number, nowMs: number = Date.now()): string {
  const seconds = Math.floor((nowMs - epochMs) / 1_000)
  if (seconds < 2) return 'just now'
  return `${formatDuration((seconds < 60 ? seconds : seconds - (seconds % 60)) * 1_000)} ago`
}

function twoDigits(value: number): string {
  return String(value).padStart(2, '0')
}
