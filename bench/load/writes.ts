/** Writes that a benchmark makes with the client while something else happens. */
import { setTimeout as elapsed } from 'node:timers/promises'
import { ZooKeeperError } from '@quorate/client'

/** Repeats each write, one call at a time, until `action` ends. A failed write fails the measurement. */
export async function slowestWriteMs(
  writes: readonly (() => Promise<unknown>)[],
  intervalMs: number,
  action: Promise<unknown>,
): Promise<number> {
  const done = new AbortController()
  let slowestMs = 0
  const loops = writes.map(async (write) => {
    while (!done.signal.aborted) {
      const startMs = performance.now()
      await write()
      slowestMs = Math.max(slowestMs, performance.now() - startMs)
      await elapsed(intervalMs)
    }
  })
  await Promise.all([action.finally(() => done.abort()), ...loops])
  return slowestMs
}

export function ignoreConnectionLoss(error: unknown): undefined {
  if (error instanceof ZooKeeperError && error.code === 'ConnectionLoss') return undefined
  throw error
}
