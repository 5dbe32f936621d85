/**
 * Reports a lock that was lost and never released. Its node stays, because a job may still be running, and so blocks every other client.
 *
 * A lock counts as forgotten once its node has outlasted the loss by a session timeout. The client then emits one warning, and rejects its
 * own acquisitions that have waited for as long at the same path. A lock that a recipe releases at the end of a job is never forgotten.
 */
import { LockTimes } from '@quorate/client/internal-core'
import { onAbort } from './abort-source.ts'
import type { BytesClient } from './bytes-client.ts'
import { parentOf } from './container.ts'
import { Limit } from './limit.ts'
import type { OwnNode } from './own-node.ts'
import { recheck } from './rechecks.ts'
import { RecipeError } from './recipe-error.ts'

interface Wait {
  /** The parent of the nodes that can block it. */
  readonly parent: string
  readonly limit: Limit
  readonly sinceMs: number
}

const waitsByClient = new WeakMap<BytesClient, Set<Wait>>()
const stopByHolder = new WeakMap<object, () => void>()

/** Until the result is disposed of, a forgotten lock below `parent` ends the limit. */
export function waitsAt(zk: BytesClient, parent: string, limit: Limit): Disposable {
  const waits = waitsByClient.get(zk) ?? new Set()
  const wait = { parent, limit, sinceMs: limit.clock.nowMs() }
  waitsByClient.set(zk, waits.add(wait))
  return { [Symbol.dispose]: () => void waits.delete(wait) }
}

/** The application must release `holder` itself, unless {@link willBeReleased} follows. */
export function expectRelease(holder: object, node: OwnNode): void {
  const stop = onAbort(node.lost, () => stopByHolder.set(holder, watchLostNode(holder, node)))
  if (!node.lost.aborted) stopByHolder.set(holder, stop)
}

export function willBeReleased(holder: object): void {
  stopByHolder.get(holder)?.()
  stopByHolder.delete(holder)
}

/** @returns a function that stops watching */
function watchLostNode(holder: object, node: OwnNode): () => void {
  const { zk, path } = node
  const { clock } = zk.world
  const isOld = (sinceMs: number): boolean =>
    clock.nowMs() - sinceMs >= zk.timeout * LockTimes.leftover
  const lostAtMs = clock.nowMs()
  let hasWarned = false
  return recheck(zk, async () => {
    if (!isOld(lostAtMs)) return
    using limit = new Limit(clock, {}, { op: 'exists', path })
    const isGone = node.isRemoved || !(await node.exists(limit))
    if (isGone || !stopByHolder.has(holder)) return willBeReleased(holder)
    const message = `The lock ${path} was lost but never released, so it blocks other clients and this one. Call release() on a lost lock before you acquire it again, or use run().`
    const error = new RecipeError('NotReleased', { path, message })
    if (!hasWarned) zk.world.warn?.(error)
    hasWarned = true
    for (const wait of waitsByClient.get(zk) ?? [])
      if (wait.parent === parentOf(path) && isOld(wait.sinceMs)) wait.limit.end(error)
  })
}
