/**
 * Deletes a recipe's nodes despite connection losses. A leftover node would block other clients for as long as the session lives (kazoo
 * #732).
 *
 * A removal ends when the node is gone, or when the session ends and takes its ephemeral nodes with it. It ignores deadlines and signals.
 * If the server refuses it, which may last long, the caller gets that error and the removal continues in the background. A repeated
 * removal replaces that background work.
 */
import { childPath, type Stat } from '@quorate/client/core'
import { type AbortSource, abortSource } from './abort-source.ts'
import type { BytesClient } from './bytes-client.ts'
import {
  codeOf,
  isSessionOver,
  isTransient,
  mayPass,
  pause,
  pauseBeforeRetry,
  sessionOf,
  Setbacks,
} from './outcome.ts'

/** Deletes the node. Also resolves if the node is already gone or the session has ended. */
export function removeNode(zk: BytesClient, path: string): Promise<void> {
  return persist(zk, path, () => zk.delete(path))
}

/**
 * Like `removeNode`, for a node that may be missing or belong to another client. It syncs first, because the current server may lag behind
 * the one that received the create.
 * @param name identifies the node, if several of this session may have had the path
 */
export function removeNodeIf(
  zk: BytesClient,
  path: string,
  isOurs: (stat: Stat) => boolean,
  name: string = path,
): Promise<void> {
  return persist(zk, name, async () => {
    await zk.sync(path)
    const stat = await zk.exists(path)
    if (stat !== null && isOurs(stat)) await zk.delete(path)
  })
}

/**
 * Runs the cleanup at the end of a `using` block. It ignores temporary errors, so that they do not mask the block's own outcome. The
 * removal completes once a server accepts writes again.
 */
export async function endBlock(tidyUp: () => Promise<void>): Promise<void> {
  try {
    await tidyUp()
  } catch (error) {
    if (!mayPass(error)) throw error
  }
}

/** Deletes any node that a create with this prefix left below `parent`. Never rejects, because it may run in the background. */
export async function removeProtected(
  zk: BytesClient,
  parent: string,
  prefix: string,
): Promise<void> {
  try {
    await persist(zk, `${childPath(parent, prefix)}*`, async () => {
      await zk.sync(parent)
      for (const name of await zk.children(parent))
        if (name.startsWith(prefix)) await zk.delete(childPath(parent, name))
    })
  } catch {
    // A refused removal continues in the background.
  }
}

/** Cancels the background removals of each client, by the name of their node. */
const refusedByClient = new WeakMap<BytesClient, Map<string, AbortSource>>()

async function persist(zk: BytesClient, name: string, remove: () => Promise<void>): Promise<void> {
  const session = sessionOf(zk)
  const attempt = async (): Promise<unknown> => {
    try {
      return await remove()
    } catch (error) {
      const isGone = codeOf(error) === 'NoNode' || isSessionOver(error) || sessionOf(zk) !== session
      return isGone ? undefined : error
    }
  }
  refusedByClient.get(zk)?.get(name)?.abort()
  for (;;) {
    const error = await attempt()
    if (error === undefined) return
    if (!isTransient(error)) {
      if (mayPass(error)) void continueRefused(zk, name, attempt, error)
      throw error
    }
    await pauseBeforeRetry(zk)
  }
}

/** @param attempt resolves to its error, if the node may remain */
async function continueRefused(
  zk: BytesClient,
  name: string,
  attempt: () => Promise<unknown>,
  refusal: unknown,
): Promise<void> {
  const session = sessionOf(zk)
  const refusedByName = refusedByClient.get(zk) ?? new Map<string, AbortSource>()
  const replaced = abortSource()
  refusedByName.get(name)?.abort()
  refusedByClient.set(zk, refusedByName.set(name, replaced))
  const setbacks = new Setbacks(
    zk.world,
    `The removal of ${name}, which may block others until this client is closed,`,
  )
  for (let error = refusal; mayPass(error); error = await attempt()) {
    await pause(zk, setbacks.failed(error), replaced.signal)
    if (replaced.signal.aborted || sessionOf(zk) !== session) break
  }
  if (refusedByName.get(name) === replaced) refusedByName.delete(name)
}
