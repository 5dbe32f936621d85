/** The command-line parsing and reporting that the long runs (`npm run interop`) share. */

/** A long run is a series of short ones, because the history of each must fit into memory. */
export function* shortRuns(
  flags: { readonly seed: string; readonly minutes: string },
  runMinutesMax: number,
): Generator<{ readonly seed: number; readonly minutes: number }> {
  let seed = wholeNumber('seed', flags.seed)
  const total = Number(flags.minutes)
  if (!(total > 0)) throw new Error(`invalid --minutes ${flags.minutes}; expected a number above 0`)
  for (let left = total; left > 0.01; left -= runMinutesMax)
    yield { seed: seed++, minutes: Math.min(runMinutesMax, left) }
}

export function wholeNumber(flag: string, text: string, min = 0): number {
  const value = Number(text)
  if (Number.isInteger(value) && value >= min) return value
  throw new Error(`invalid --${flag} ${text}; expected a whole number of at least ${min}`)
}

export function printCounts(counts: Iterable<readonly [name: string, count: number]>): void {
  for (const [name, count] of counts) console.log(`${String(count).padStart(8)}  ${name}`)
}
