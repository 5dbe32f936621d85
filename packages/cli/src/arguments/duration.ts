/** Options that take a duration. The unit is required, since other tools disagree on whether a bare number means seconds. */

interface Range {
  readonly minMs?: number
  readonly maxMs?: number
}

export type Read = (text: string, flag: string) => number

const unitsMs: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
}

/** The `read` function of an option such as `--wait 1.5s`. It returns milliseconds. The default maximum is that of a timer. */
export function duration({ minMs = 1, maxMs = 2 ** 31 - 1 }: Range = {}): Read {
  return (text, flag) => {
    const [, amount, unit] = /^(\d+(?:\.\d+)?)(ms|[smhd])$/.exec(text === '0' ? '0s' : text) ?? []
    const invalid = `Invalid ${flag} "${text}": expected`
    if (unit === undefined)
      throw new Error(`${invalid} a number with the unit ms, s, m, h or d, such as 30s.`)
    const valueMs = Math.round(Number(amount) * unitsMs[unit]!)
    if (valueMs >= minMs && valueMs <= maxMs) return valueMs
    const [name, sizeMs] = Object.entries(unitsMs).findLast(([, ms]) => ms <= maxMs)!
    throw new Error(
      `${invalid} a duration from ${minMs}ms to ${Math.floor(maxMs / sizeMs)}${name}.`,
    )
  }
}

/** Lets an option that was released with a bare number take a unit too. The result, like that of `readNumber`, is in units of `unitMs`. */
export function durationOr(readNumber: Read, range: Range = {}, unitMs = 1): Read {
  return (text, flag) =>
    Number.isNaN(Number(text)) ? duration(range)(text, flag) / unitMs : readNumber(text, flag)
}

/** The value of `--timeout` for a message. A short one was probably meant as seconds. */
export function timeoutText(timeoutMs: number): string {
  if (timeoutMs < 1_000) return `${timeoutMs} ms (--timeout; for seconds, write ${timeoutMs}s)`
  return `${timeoutMs / 1_000} s (--timeout)`
}
