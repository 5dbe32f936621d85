/** How messages for the operator show counts and times. */

/** Such as "1 node" or "2 nodes". */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}

export function formatTime(timeMs: number): string {
  return new Date(timeMs).toISOString()
}
