/**
 * Lets what a timer starts come behind the input that is there.
 *
 * Node runs a timer that is due before it reads its sockets. After a pause of the process (a stopped container, a blocked loop, a sleeping
 * laptop) the pings of living peers and sessions lie in the sockets while the timer would declare those very peers dead. So it waits until
 * the loop has been to the sockets: once when it is in time, and a few times after a pause, since a connection that waits to be accepted
 * is read only one round later. A pause may come in the middle of a round as well, when the loop has asked its sockets already.
 */
const roundsAfterStall = 4

/** @param timer whether it fired late, and from when on a round of the loop tells of a pause */
export function runBehindInput(
  timer: { readonly isStall: boolean; readonly stallMs: number },
  run: () => void,
): void {
  if (timer.isStall) return runAfter(roundsAfterStall, run)
  const firedAtMs = performance.now()
  setImmediate(() => {
    // Once: a loop whose rounds are all that long has timers too.
    if (performance.now() - firedAtMs > timer.stallMs) runAfter(roundsAfterStall, run)
    else run()
  })
}

function runAfter(rounds: number, run: () => void): void {
  setImmediate(() => {
    if (rounds > 1) runAfter(rounds - 1, run)
    else run()
  })
}
