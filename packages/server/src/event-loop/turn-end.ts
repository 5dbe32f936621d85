/**
 * Runs a callback after pending input, so that a batch of writes (a turn) shares one packet per peer and one fsync.
 *
 * One event-loop iteration reads all sockets, but accepts only one connection per port. Clients that arrive in a burst, as they do when
 * their server fails, would each get a separate turn. So a turn is extended while its iterations accept new connections. It never waits for
 * a connection to arrive.
 */
import { acceptedCount } from '../network/sockets/acceptance.ts'

/** The longest that a stream of new connections can delay other clients' writes, not counting the current iteration. */
const turnMsMax = 1

let seenCount = 0

export function atTurnEnd(run: () => void): void {
  setImmediate(iterationEnded, run, undefined)
}

function iterationEnded(run: () => void, untilMs: number | undefined): void {
  if (seenCount === acceptedCount()) return run()
  seenCount = acceptedCount()
  const nowMs = performance.now()
  if (untilMs !== undefined && nowMs >= untilMs) run()
  else setImmediate(iterationEnded, run, untilMs ?? nowMs + turnMsMax)
}
