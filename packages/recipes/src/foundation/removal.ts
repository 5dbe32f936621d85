/**
 * Deletes a recipe's nodes despite connection losses. A leftover node would block other clients for as long as the session lives (kazoo
 * #732).
 *
 * A removal ends when the node is gone, or when the session ends and takes its ephemeral nodes with it. It ignores deadlines and signals.
 * If the server is read-only, which may last long, the caller gets that error and the removal continues in the background.
 */
import { childPath, type Stat } from '@quorate/client/core'
import type { BytesClient } from './bytes-client.ts'
import {
  codeOf,
  isTransient,
  isTransientOrReadOnly,
  pauseBeforeRetry,
  sessionOf,
} from './outcome.ts'

/** Deletes the node. Also resolves if the node is already gone or the session has ended. */
export function removeNode(zk: BytesClient, path: string): Promise<void> {
  return persist(zk, () => zk.delete(path))
}

/**
 * Like `removeNode`, for a node that may be missing or belong to another client. It syncs first, because the current server may lag behind
 * the one that received the create.
 */
export function removeNodeIf(
  zk: BytesClient,
  path: string,
  isOurs: (stat: Stat) => boolean,
): Promise<void> {
  return persist(zk, async () => {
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
    if (!isTransientOrReadOnly(error)) throw error
  }
}

/** Deletes any node that a create with this prefix left below `parent`. Never rejects, because it may run in the background. */
export async function removeProtected(
  zk: BytesClient,
  parent: string,
  prefix: string,
): Promise<void> {
  try {
    await persist(zk, async () => {
      await zk.sync(parent)
      for (const name of await zk.children(parent))
        if (name.startsWith(prefix)) await zk.delete(childPath(parent, name))
    })
  } catch {
    // A node that cannot be deleted, for example after an ACL change, stays until the session ends.
  }
}

function persist(zk: BytesClient, remove: () => Promise<void>): Promise<void> {
  return new Promise((resolve, reject) => {
    removeWithRetries(zk, remove, reject).then(resolve, reject)
  })
}

async function removeWithRetries(
  zk: BytesClient,
  remove: () => Promise<void>,
  refused: (error: unknown) => void,
): Promise<void> {
  const session = sessionOf(zk)
  for (;;) {
    try {
      await remove()
      return
    } catch (error) {
      const code = codeOf(error)
      if (code === 'NoNode' || code === 'SessionExpired' || code === 'Closed') return
      if (sessionOf(zk) !== session) return
      if (!isTransientOrReadOnly(error)) throw error
      if (!isTransient(error)) refused(error)
    }
    await pauseBeforeRetry(zk)
  }
}
