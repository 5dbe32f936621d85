/** Sizes and rates as text. A kilobyte has 1,024 bytes, as in the server's settings. */

import formatBytes from 'bytes'

/** Such as `2.3KB`. It is one word, so that a table can be split at its spaces. */
export function sizeText(bytes: number): string {
  return formatBytes(Math.round(bytes), { decimalPlaces: 1 })!
}

/** Keeps one decimal of a small rate, so that it does not read as none. */
export function rateText(rate: number): string {
  return String(rate < 10 ? Number(rate.toFixed(1)) : Math.round(rate))
}

/** The `read` function of an option such as `--bytes 10MB`. */
export function readSize(text: string, flag: string): number {
  // The library alone would read 10K and 10KiB as 10 bytes.
  const [, amount, prefix = ''] = /^(\d+(?:\.\d+)?)(?:([KMG])(?:i?B)?|B)?$/i.exec(text) ?? []
  const bytes = Math.round(Number(amount) * formatBytes(`1${prefix}B`)!)
  if (Number.isSafeInteger(bytes)) return bytes
  throw new Error(`Invalid ${flag} "${text}": expected a size such as 512, 100KB or 10MB.`)
}
