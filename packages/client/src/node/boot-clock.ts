/**
 * A monotonic clock that also counts the time for which the machine was suspended. Linux's monotonic clock does not, so a lock would
 * seem to be held after a suspend of any length.
 *
 * The system's uptime counts that time, but is slow to read. It is read only when the wall clock has jumped, and tells a suspend from
 * a clock that was set.
 */
export interface SystemClocks {
  monotonicMs(): number
  wallMs(): number
  uptimeMs(): number
}

/** Smaller differences between the clocks are rounding errors. */
const jumpMsMin = 50
/** Suspending and resuming takes longer than this on the monotonic clock too, so a busy client need not compare more often. */
const compareEveryMs = 0.5

export function bootClock(clocks: SystemClocks): () => number {
  let wallLeadMs = clocks.wallMs() - clocks.monotonicMs()
  let uptimeLeadMs = clocks.uptimeMs() - clocks.monotonicMs()
  let suspendedMs = 0
  let comparedAtMs = -Infinity
  return () => {
    const nowMs = clocks.monotonicMs()
    if (Math.abs(nowMs - comparedAtMs) < compareEveryMs) return nowMs + suspendedMs
    comparedAtMs = nowMs
    const wallJumpMs = clocks.wallMs() - nowMs - wallLeadMs
    if (Math.abs(wallJumpMs) >= jumpMsMin) {
      const uptimeJumpMs = clocks.uptimeMs() - clocks.monotonicMs() - uptimeLeadMs
      wallLeadMs += wallJumpMs
      uptimeLeadMs += uptimeJumpMs
      const jumpMs = Math.min(wallJumpMs, uptimeJumpMs)
      if (jumpMs >= jumpMsMin) suspendedMs += jumpMs
    }
    return nowMs + suspendedMs
  }
}
