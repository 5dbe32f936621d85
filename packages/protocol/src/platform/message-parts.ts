/** How messages for the operator show counts, times and durations. This file uses `Date` only to format, and reads no clock. */

/** Such as "1 node" or "2 nodes". */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}

export function formatTime(timeMs: number): string {
  return new Date(timeMs).toISOString()
}

/** Three significant digits below a minute, such as `0.123 ms` or `1.5 s`, and from there two units, such as `1 h 30 min`. */
export function formatDuration(ms: number): string {
  if (ms < 999.5) return `${Number(ms.toPrecision(3))} ms`
  if (ms < 59_950) return `${Number((ms / 1_000).toPrecision(3))} s`
  const seconds = Math.round(ms / 1_000)
  if (seconds < 3_600) return twoUnits(seconds, 60, 'min', 's')
  if (seconds < 86_400) return twoUnits(Math.floor(seconds / 60), 60, 'h', 'min')
  return twoUnits(Math.floor(seconds / 3_600), 24, 'd', 'h')
}

/** The time since an event, rounded down to seconds, or to minutes after the first minute. A clock that is behind gives `0 s`. */
export function formatAge(ms: number): string {
  if (ms < 60_000) return `${Math.max(0, Math.floor(ms / 1_000))} s`
  return formatDuration(ms - (ms % 60_000))
}

function twoUnits(count: number, ratio: number, large: string, small: string): string {
  const rest = count % ratio
  return `${Math.floor(count / ratio)} ${large}${rest === 0 ? '' : ` ${rest} ${small}`}`
}
