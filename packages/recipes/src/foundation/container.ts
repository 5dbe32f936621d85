/**
 * Creates the parents of a recipe's nodes. As in Curator, they are containers, which the server deletes once they become empty. A parent
 * can therefore disappear at any time, and a create below one must be retried.
 */
import { ZooKeeperError } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import { parentOf } from '@quorate/protocol/client/path-relations'
import type { BytesClient } from './bytes-client.ts'
import type { Limit } from './limit.ts'
import { codeOf, isInNextSession, mayHaveBeenApplied, pauseBeforeRetry } from './outcome.ts'

export { nameOf, parentOf } from '@quorate/protocol/client/path-relations'

/**
 * Creates the node and whatever is missing above it. Nodes that exist stay as they are.
 * @throws ZooKeeperError, or the limit's error
 */
export function ensureContainer(zk: BytesClient, path: string, limit: Limit): Promise<void> {
  return ensure(zk, path, { isContainer: true, ensureParent: ensureContainer, limit })
}

/**
 * Like {@link ensureContainer}, but creates persistent nodes. kazoo's queues and parties create their parents once, and fail if one
 * disappears.
 * @throws ZooKeeperError, or the limit's error
 */
export function ensurePersistent(zk: BytesClient, path: string, limit: Limit): Promise<void> {
  return ensure(zk, path, { isContainer: false, ensureParent: ensurePersistent, limit })
}

/** Creates a persistent node if it does not exist, and its missing parents as containers. */
export function ensureNode(zk: BytesClient, path: string, limit: Limit): Promise<void> {
  return ensure(zk, path, { isContainer: false, ensureParent: ensureContainer, limit })
}

interface Wanted {
  readonly isContainer: boolean
  readonly ensureParent: typeof ensureContainer
  readonly limit: Limit
}

async function ensure(zk: BytesClient, path: string, wanted: Wanted): Promise<void> {
  const { ensureParent, limit } = wanted
  for (;;) {
    try {
      // The chroot is never created here. Read it, so that a caller gets NoNode if it is missing instead of retrying forever.
      if (path === '/') await zk.get(path, limit.call)
      else await createOne(zk, path, wanted)
      return
    } catch (error) {
      const code = codeOf(error)
      if (code === 'NodeExists') return
      if (limit.isOver) throw limit.errorOf(error)
      if (code === 'NoNode' && parentOf(path) !== '/') await ensureParent(zk, parentOf(path), limit)
      else if (!mayHaveBeenApplied(error) && !isInNextSession(zk, error)) throw error
    }
  }
}

/**
 * The path of a direct child of `parent`.
 * @throws ZooKeeperError BadArguments if the name contains a slash, which would make it a deeper descendant
 */
export function childNamed(parent: string, name: string): string {
  const path = childPath(parent, name)
  if (!name.includes('/')) return path
  const message = `Invalid name "${name}" for a child of ${parent}. Use a name without a slash.`
  throw new ZooKeeperError('BadArguments', { path, message })
}

async function createOne(
  zk: BytesClient,
  path: string,
  { isContainer, limit }: Wanted,
): Promise<void> {
  try {
    await zk.create(path, undefined, { container: isContainer, ...limit.call })
  } catch (error) {
    if (codeOf(error) !== 'Unimplemented') throw error
    // Servers before 3.5.3 have no containers, and close the connection after this reply. A request sent immediately would be lost.
    await limit.join(pauseBeforeRetry(zk))
    await zk.create(path, undefined, limit.call)
  }
}
