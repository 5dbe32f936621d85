/**
 * Distinguishes a busy thread from a stuck one (ADR 57). No timer fires during a long event-loop iteration, so the work itself reports its
 * progress, and the listeners send heartbeats. A stopped process or a blocked system call reports nothing.
 */
// The global of this name is a getter, which would run several times per request.
import { performance } from 'node:perf_hooks'

/** @param blockedMs a lower bound on how long the current event-loop iteration has lasted */
export type ProgressListener = (blockedMs: number) => void

export const progressIntervalMs = 40
/** A longer iteration is treated as an endless loop, even if it reports progress. */
const blockedMsMax = 30_000

const listeners = new Set<ProgressListener>()
let dueAtMs = 0
let blockedSinceMs = 0
let iteration = -1

/** The listener runs in the middle of other work, so it must not enter a replica. @returns a function that removes it */
export function onProgress(listener: ProgressListener): () => void {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

/** Reports that a step of work has finished. Calls the listeners at most once per {@link progressIntervalMs}. */
export function progressed(): void {
  if (listeners.size === 0) return
  const nowMs = performance.now()
  if (nowMs < dueAtMs) return
  dueAtMs = Math.ceil(nowMs) + progressIntervalMs
  // The test kit also runs on Bun and Deno, which may not count iterations.
  const loopCount = performance.nodeTiming?.uvMetricsInfo?.loopCount ?? nowMs
  if (loopCount !== iteration) blockedSinceMs = nowMs
  iteration = loopCount
  const blockedMs = nowMs - blockedSinceMs
  if (blockedMs <= blockedMsMax) for (const listener of listeners) listener(blockedMs)
}
