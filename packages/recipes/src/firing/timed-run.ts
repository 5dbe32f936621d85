/** Runs one attempt of a job within its time limit. JavaScript cannot stop a job, so the job gets a signal and a short time to obey it. */
import type { Clock } from '@quorate/client/core'
import { abortSource, type Signal } from '../foundation/abort-source.ts'
import { RecipeError } from '../foundation/recipe-error.ts'
import type { AttemptEnd } from './firing-claims.ts'

/** How long a job may take to return after its signal. A shorter time limit also shortens this. */
const graceMsMax = 5_000

export interface TimedRun {
  readonly end: AttemptEnd
  /** What a failed attempt rejects with. */
  readonly error: unknown
  /** Resolves when the job has returned or thrown. */
  readonly stopped: Promise<unknown>
}

interface TimeLimit {
  readonly clock: Clock
  readonly limitMs: number | undefined
  readonly path: string
}

export async function runTimed(
  job: (signal: Signal) => unknown,
  { clock, limitMs, path }: TimeLimit,
): Promise<TimedRun> {
  const source = abortSource()
  const abandoned = Promise.withResolvers<'running'>()
  const startMs = clock.nowMs()
  let error: unknown
  let alarm =
    limitMs === undefined
      ? undefined
      : clock.wakeAfter(limitMs, () => {
          const message = `The job ${path} has not ended within its time limit of ${limitMs} ms.`
          error = new RecipeError('FiringTimedOut', { path, message })
          alarm = clock.wakeAfter(Math.min(limitMs, graceMsMax), () => abandoned.resolve('running'))
          source.abort(error)
        })
  const stopped = (async () => {
    try {
      await job(source.signal)
      return 'succeeded'
    } catch (thrown) {
      error ??= thrown
      return 'failed'
    }
  })()
  const result = await Promise.race([stopped, abandoned.promise])
  alarm?.cancel()
  const durationMs = clock.nowMs() - startMs
  const end: AttemptEnd =
    result === 'running' || source.signal.aborted
      ? { outcome: 'failed', durationMs, reason: 'timed out', mayBeRunning: result === 'running' }
      : { outcome: result, durationMs }
  return { end, error, stopped }
}
