/**
 * When a turn ends: behind the input that is there, so that all its writes share one packet to each peer and one sync.
 *
 * The event loop reads all sockets in one round, but accepts only one connection of a port. Clients that come in a crowd, as they do when
 * their server is lost, would get a turn each; so a turn goes on while its rounds bring new connections. It waits for nobody.
 */
import { acceptedCount } from '../network/sockets/acceptance.ts'

/** A crowd without an end holds up the writes of others for no longer, but for the round that is under way. */
const turnMsMax = 1

let seenCount = 0

export function atTurnEnd(run: () => void): void {
  setImmediate(roundEnded, run, undefined)
}

function roundEnded(run: () => void, untilMs: number | undefined): void {
  if (seenCount === acceptedCount()) return run()
  seenCount = acceptedCount()
  const nowMs = performance.now()
  if (untilMs !== undefined && nowMs >= untilMs) run()
  else setImmediate(roundEnded, run, untilMs ?? nowMs + turnMsMax)
}
