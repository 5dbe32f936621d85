/** Converts the server's monotonic times for display. */

/** A smaller difference is rounding noise, which would make an event's time vary between requests. */
const driftMsMax = 50
let offsetMs = 0

/** Milliseconds since 1970, by the current setting of the system clock. */
export function wallTimeOf(monotonicMs: number): number {
  const currentMs = Math.round(Date.now() - performance.now())
  if (Math.abs(currentMs - offsetMs) > driftMsMax) offsetMs = currentMs
  return Math.floor(monotonicMs) + offsetMs
}
