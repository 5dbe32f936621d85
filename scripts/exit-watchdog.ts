/** Fails a process that does not exit by itself after its tests. */

const tickCount = 10

/**
 * Ends the process with code 1 if it is still running after the grace period. The watchdog does not keep the process alive.
 *
 * The period is counted in timer ticks, so a blocked event loop uses up only one of them. A synchronous removal of a large
 * directory can take longer than the whole period.
 */
export function startExitWatchdog(graceMs: number): void {
  let ticksLeft = tickCount
  setInterval(() => {
    if (--ticksLeft > 0) return
    const open = process.getActiveResourcesInfo().join(', ')
    console.error(
      `The tests ended ${graceMs} ms ago, but the process is still running. Active resources, including its own standard output and error: ${open}. Close everything that a test opens, whether it passes or fails.`,
    )
    process.exit(1)
  }, graceMs / tickCount).unref()
}
