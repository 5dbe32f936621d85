/** Shows a progress line while asynchronous work runs. A timer reads the state, so the work itself pays nothing. */
import type { Progress, ProgressState } from '@quorate/data-tools/reporting'
import { startProgress } from './progress.ts'

const pollMs = 200

/** @param work receives the line, to clear it before printing */
export async function withProgress<T>(
  label: string,
  state: () => ProgressState,
  work: (progress: Progress) => Promise<T>,
): Promise<T> {
  const progress = startProgress(label)
  const timer = process.stderr.isTTY
    ? setInterval(() => progress.update(state()), pollMs).unref()
    : undefined
  try {
    return await work(progress)
  } finally {
    clearInterval(timer)
    progress.end()
  }
}

/** For work that lasts a known time. */
export function withTimedProgress<T>(
  label: string,
  seconds: number,
  work: () => Promise<T>,
): Promise<T> {
  const startedMs = performance.now()
  const state = (): ProgressState => ({
    done: Math.min(seconds, (performance.now() - startedMs) / 1_000),
    total: seconds,
    unit: 'seconds',
  })
  return withProgress(label, state, work)
}
