/** Kinds of option value that several commands share. */

interface Range {
  readonly min?: number
  readonly max?: number
}

/** @throws Error unless the text is a whole number in the range */
export function wholeNumber(
  option: string,
  text: string,
  { min = 1, max = 2 ** 31 - 1 }: Range = {},
): number {
  const value = Number(text)
  if (/^\d+$/.test(text) && value >= min && value <= max) return value
  const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`
  throw new Error(`Invalid ${option} "${text}": expected a whole number ${range}.`)
}

/** The `read` function of an option that takes a whole number. */
export function whole(range: Range = {}): (text: string, flag: string) => number {
  return (text, flag) => wholeNumber(flag, text, range)
}
