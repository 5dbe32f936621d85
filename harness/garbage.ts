/** Garbage collection on request, for tests of memory leaks. */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { until } from './wait.ts'

setFlagsFromString('--expose-gc')

/** Runs a full garbage collection. */
export const collectGarbage = runInNewContext('gc') as () => void

/**
 * Waits until at most `heldCountMax` of the targets are reachable. One collection is not enough: V8 can hold an object for a short time,
 * for example while it optimises a function in the background.
 */
export async function untilCollected(
  refs: readonly WeakRef<object>[],
  heldCountMax = 0,
): Promise<void> {
  let heldCount = refs.length
  const explain = (): string => `${heldCount} of ${refs.length} objects are still reachable`
  await until(
    async () => {
      // Creating or reading a WeakRef keeps its target until the end of the current job.
      await nextTurn()
      collectGarbage()
      heldCount = refs.filter((ref) => ref.deref() !== undefined).length
      return heldCount <= heldCountMax
    },
    { what: 'garbage collection', timeoutMs: 10_000, explain },
  )
}
