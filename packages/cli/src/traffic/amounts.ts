/** Sizes and rates as text. A kilobyte has 1,024 bytes, as in the server's settings. */

const units = ['B', 'KB', 'MB', 'GB', 'TB']

export function sizeText(bytes: number): string {
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10))
  const value = bytes / 1_024 ** power
  return `${power > 0 && value < 100 ? Number(value.toFixed(1)) : Math.round(value)}${units[power]}`
}

/** Keeps one decimal of a small rate, so that it does not read as none. */
export function rateText(rate: number): string {
  return String(rate < 10 ? Number(rate.toFixed(1)) : Math.round(rate))
}

/** The `read` function of an option such as `--bytes 10MB`. */
export function readSize(text: string, flag: string): number {
  const [, amount, prefix = ''] = /^(\d+(?:\.\d+)?)(?:([KMG])(?:i?B)?|B)?$/i.exec(text) ?? []
  const bytes = Math.round(Number(amount) * 1_024 ** units.indexOf(`${prefix.toUpperCase()}B`))
  if (Number.isSafeInteger(bytes)) return bytes
  throw new Error(`Invalid ${flag} "${text}": expected a size such as 512, 100KB or 10MB.`)
}
