/** Chooses the clock for the durations that an application passes as options. */
import type { Clock } from '@quorate/client/core'

/** In the test kit, this clock follows fake timers, while sessions and retries run in real time (ADR 0089). */
export function optionsClock(clock: Clock): Clock {
  return clock.forOptions ?? clock
}
