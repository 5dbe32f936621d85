/**
 * Defers a callback to the end of the real event-loop iteration. `setImmediate` is captured at load time, because a test runner's fake
 * timers would otherwise stall the server.
 */
const { setImmediate } = globalThis

export function afterRealTurn(run: () => void): void {
  setImmediate(run)
}
