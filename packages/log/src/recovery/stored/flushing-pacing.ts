import { handOver, type Step } from '../../disk/steps.ts'
import type { LoadPacing, PausedLoad } from '../sliced-load.ts'

/**
 * Bounds the memory of a load into a store, by waiting for a write between two slices.
 * @param failed called instead of the load's completion callback if a write fails
 */
export function flushingPacing(
  { pauseLoad, loadSliceBytes }: LoadPacing,
  writeSlice: Step,
  failed: (error: Error) => void,
): LoadPacing {
  const proceed = pauseLoad ?? resumeInLoop()
  return {
    loadSliceBytes,
    pauseLoad: (load) =>
      handOver(writeSlice, (error) => {
        if (error === undefined) return proceed(load)
        load.abandon()
        failed(error)
      }),
  }
}

/** Resumes a paused load immediately, in a loop, so that the stack does not grow with each slice. */
function resumeInLoop(): (load: PausedLoad) => void {
  const waiting: PausedLoad[] = []
  return (load) => {
    if (waiting.push(load) > 1) return
    for (; waiting.length > 0; waiting.shift()) waiting[0]!.resume()
  }
}
