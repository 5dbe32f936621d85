/** Orders the children of a lock node without joining the queue. */
import type { CallOptions, ClientCodec, ZooKeeper } from '@quorate/client/core'
import { bytesClient } from '../foundation/bytes-client.ts'
import { needsCzxids, readCzxids, sortByCzxid } from '../foundation/creation-order.ts'
import { type Sequenced, sortSequenced } from '../foundation/sequence.ts'

/** Orders the children of the given kinds, oldest first. @throws ZooKeeperError */
export async function inQueueOrder<C extends ClientCodec>(
  zk: ZooKeeper<C>,
  path: string,
  names: readonly string[],
  kinds: readonly string[],
  options: CallOptions = {},
): Promise<readonly Sequenced[]> {
  const queue = sortSequenced(names, kinds)
  if (!needsCzxids(queue)) return queue
  const queued = queue.map(({ name }) => name)
  return sortByCzxid(queue, await readCzxids(bytesClient(zk), path, queued, options))
}
