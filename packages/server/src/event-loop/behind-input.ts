/**
 * Delays a timer's callback until pending socket input has been read.
 *
 * Node runs due timers before it reads sockets. After a process stall (a stopped container, a blocked loop, a sleeping laptop), the pings
 * of live peers and sessions are still unread when the timer would declare them dead. So the callback waits until the loop has polled its
 * sockets: once if the timer is on time, and several times after a stall, because a connection that is waiting to be accepted is read one
 * iteration later. A stall can also happen in the middle of an iteration, after the poll.
 */
const iterationsAfterStall = 4

/** @param timer whether the timer fired late, and how long an event-loop iteration must take to count as a stall */
export function runAfterInput(
  timer: { readonly isStall: boolean; readonly stallMs: number },
  run: () => void,
): void {
  if (timer.isStall) return runAfter(iterationsAfterStall, run)
  const firedAtMs = performance.now()
  setImmediate(() => {
    // Check only once, so that timers still run if every iteration is this slow.
    if (performance.now() - firedAtMs > timer.stallMs) runAfter(iterationsAfterStall, run)
    else run()
  })
}

function runAfter(iterations: number, run: () => void): void {
  setImmediate(() => {
    if (iterations > 1) runAfter(iterations - 1, run)
    else run()
  })
}
