/** How messages for the operator show counts and times. This file uses `Date` only to format, and reads no clock. */

/** Such as "1 node" or "2 nodes". */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}

export function formatTime(timeMs: number): string {
  return new Date(timeMs).toISOString()
}
