/**
 * Caches the last result of a time formatter that omits milliseconds. Adjacent records often have the same second, and formatting a date
 * costs more than the rest of a line.
 */
export function cacheBySecond(format: (timeMs: number) => string): (timeMs: number) => string {
  let lastSecond = Number.NaN
  let text = ''
  return (timeMs) => {
    const second = Math.floor(timeMs / 1_000)
    if (second !== lastSecond) text = format(timeMs)
    lastSecond = second
    return text
  }
}
