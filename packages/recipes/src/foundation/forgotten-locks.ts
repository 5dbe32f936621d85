/**
 * Reports a lock that was lost and never released. Its node stays, because a job may still be running, and so blocks every other client.
 *
 * A lock counts as forgotten once its node has outlasted the loss by a session timeout. The client then emits one warning, and rejects its
 * own acquisitions that it leaves no place for: those that do not wait, and those that have waited as long. A lock that a recipe releases at
 * the end of a job is never forgotten.
 */
import { callerOf } from '@quorate/client/calls/caller'
import * as LockTimes from '@quorate/client/session/lock-times'
import { onAbort } from './abort-source.ts'
import type { BytesClient } from './bytes-client.ts'
import { parentOf } from './container.ts'
import { Limit } from './limit.ts'
import type { OwnNode } from './own-node.ts'
import { recheck } from './rechecks.ts'
import { RecipeError } from './recipe-error.ts'

interface Wait {
  /** The server's path of the parent of the nodes that can block it. */
  readonly parent: string
  readonly limit: Limit
  readonly sinceMs: number
  /** The number of holders that the lock admits, and the nodes of those that are forgotten. */
  readonly placeCount: number
  readonly forgotten: Set<string>
}

interface LostNode {
  readonly node: OwnNode
  /** The server's path of its parent. */
  readonly parent: string
  readonly sinceMs: number
}

/** The key is shared by all views of a client. */
const waitsByClient = new WeakMap<object, Set<Wait>>()
const lostNodesByClient = new WeakMap<object, Set<LostNode>>()
const stopByHolder = new WeakMap<object, () => void>()

/** Until the result is disposed of, `placeCount` forgotten locks below `path` end the limit. */
export function waitsAt(zk: BytesClient, path: string, limit: Limit, placeCount = 1): Disposable {
  const { shared, chroot } = callerOf(zk)
  const waits = waitsByClient.get(shared) ?? new Set()
  const parent = chroot.toServer(path)
  const wait: Wait = {
    parent,
    limit,
    sinceMs: limit.clock.nowMs(),
    placeCount,
    forgotten: new Set(),
  }
  waitsByClient.set(shared, waits.add(wait))
  return { [Symbol.dispose]: () => void waits.delete(wait) }
}

/**
 * For an acquisition that has found no place and does not wait.
 * @throws RecipeError NotReleased if this client has `placeCount` forgotten locks below `path`
 */
export async function checkReleased(
  zk: BytesClient,
  path: string,
  limit: Limit,
  placeCount = 1,
): Promise<void> {
  const { shared, chroot } = callerOf(zk)
  let forgottenCount = 0
  for (const { node, parent, sinceMs } of lostNodesByClient.get(shared) ?? []) {
    if (parent !== chroot.toServer(path) || !isOld(zk, sinceMs)) continue
    if ((await remains(node, limit)) && ++forgottenCount >= placeCount) throw notReleased(node)
  }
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
  const { shared, chroot } = callerOf(zk)
  const lost = { node, parent: chroot.toServer(parentOf(path)), sinceMs: clock.nowMs() }
  const lostNodes = lostNodesByClient.get(shared) ?? new Set()
  lostNodesByClient.set(shared, lostNodes.add(lost))
  let hasWarned = false
  const stopChecking = recheck(zk, async () => {
    if (!isOld(zk, lost.sinceMs)) return
    using limit = new Limit(clock, {}, { op: 'exists', path })
    if (!(await remains(node, limit)) || !stopByHolder.has(holder)) return willBeReleased(holder)
    const error = notReleased(node)
    if (!hasWarned) zk.world.warn?.(error)
    hasWarned = true
    for (const wait of waitsByClient.get(shared) ?? []) {
      if (wait.parent !== lost.parent || !isOld(zk, wait.sinceMs)) continue
      if (wait.forgotten.add(node.name).size >= wait.placeCount) wait.limit.end(error)
    }
  })
  return () => {
    lostNodes.delete(lost)
    stopChecking()
  }
}

function isOld(zk: BytesClient, sinceMs: number): boolean {
  return zk.world.clock.nowMs() - sinceMs >= zk.timeout * LockTimes.leftover
}

async function remains(node: OwnNode, limit: Limit): Promise<boolean> {
  return !node.isRemoved && (await node.exists(limit)) && !node.isRemoved
}

function notReleased({ path }: OwnNode): RecipeError {
  const message = `The lock ${path} was lost but never released, so it blocks other clients and this one. Call release() on a lost lock before you acquire it again.`
  return new RecipeError('NotReleased', { path, message })
}
