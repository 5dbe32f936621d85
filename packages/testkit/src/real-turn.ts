/** The real event loop, which a test runner's fake timers must not stall. */
import { isRealTimeMocked, realTime } from '@quorate/client/node/real-time'

/** Defers a callback to the end of the real event-loop iteration. */
export function afterRealTurn(run: () => void): void {
  realTime.setImmediate(run)
}

/** @throws Error if a server would hang */
export function checkRealTurns(): void {
  if (!isRealTimeMocked()) return
  throw new Error(
    'Cannot start a server, because node:test mocked the timers before Quorate was loaded. Import the test kit before you call mock.timers.enable().',
  )
}
