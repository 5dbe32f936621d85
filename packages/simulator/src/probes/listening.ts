/** Lends the process's only probe listener to one run at a time. */
import { type ProbeListener, setProbeListener } from '@quorate/protocol/platform/code-probes'

let queue: Promise<unknown> = Promise.resolve()

export function listenDuring<T>(listener: ProbeListener, run: () => T): T {
  const previous = setProbeListener(listener)
  try {
    return run()
  } finally {
    setProbeListener(previous)
  }
}

/**
 * Waits for earlier runs, whose continuations would otherwise interleave with those of this one. A run never returns to the event loop,
 * so the listener does not hear the I/O callbacks or timers of a real server.
 */
export function listenDuringAsync(
  listener: ProbeListener,
  run: () => Promise<void>,
): Promise<void> {
  const ended = queue.then(() => {
    const previous = setProbeListener(listener)
    return run().finally(() => setProbeListener(previous))
  })
  queue = ended.catch(() => {})
  return ended
}
