/**
 * Asks a holder to release its lock by writing `__REVOKE__` to the lock's node, as Curator does. The holder decides whether to comply, so
 * this cannot take a lock by force.
 */
import type { CallOptions } from '@quorate/client/core'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { type AnyZooKeeper, bytesClient } from '../foundation/bytes-client.ts'
import { type AbortSource, abortSource, type Signal } from '../foundation/abort-source.ts'
import { isTransient, pauseBeforeRetry, unless } from '../foundation/outcome.ts'
import type { OwnNode } from '../foundation/own-node.ts'

/** What Curator's Revoker writes. */
const revokeMessage = '__REVOKE__'

/**
 * Asks a holder to release its lock by aborting its `revocation()` signal. The holder decides
 * whether to comply.
 * @param lockPath the path of a holder's or waiter's node, as returned by `contenders()`
 * @returns whether the node existed
 */
export async function requestRevocation(
  zk: AnyZooKeeper,
  lockPath: string,
  options: CallOptions = {},
): Promise<boolean> {
  const client = bytesClient(zk)
  const message = utf8Encode(revokeMessage)
  return (await unless(client.set(lockPath, message, options), 'NoNode')) !== undefined
}

/** Returns a signal that is aborted once a revocation of this node has been requested, even if that was earlier. */
export function revocationOf(node: OwnNode): Signal {
  const source = abortSource()
  node.recheck(() => look(node, source, false))
  void look(node, source)
  return source.signal
}

async function look(node: OwnNode, source: AbortSource, isWatched = true): Promise<void> {
  const { zk, path } = node
  if (node.isRemoved || source.signal.aborted) return
  try {
    const data = await zk.get(path, { watch: isWatched && (() => void look(node, source)) })
    const text = data === null ? '' : utf8Decode(data, 0, data.length)
    if (text === revokeMessage)
      source.abort(new Error(`Another client has requested the release of the lock ${path}.`))
  } catch (error) {
    // A refused read is left to the periodic check. If the node was deleted, its `lost` signal reports that.
    if (!isTransient(error)) return
    await pauseBeforeRetry(zk)
    await look(node, source, isWatched)
  }
}
