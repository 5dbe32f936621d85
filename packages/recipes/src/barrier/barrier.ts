/**
 * A barrier that blocks all waiters for as long as its node exists.
 *
 * Layout: Curator's DistributedBarrier and kazoo's Barrier.
 */
import type { CallOptions } from '@quorate/client/core'
import { type AnyZooKeeper, type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { ensureNode } from '../foundation/container.ts'
import { untilDeleted } from '../foundation/deletion-watches.ts'
import { Limit } from '../foundation/limit.ts'
import { codeOf, mayHaveBeenApplied } from '../foundation/outcome.ts'

/**
 * Blocks waiters for as long as its node exists. Compatible with Curator's DistributedBarrier and
 * kazoo's Barrier.
 */
export class Barrier {
  readonly path: string
  readonly #client: BytesClient

  constructor(zk: AnyZooKeeper, path: string) {
    this.path = path
    this.#client = bytesClient(zk)
  }

  /** Sets the barrier if it is not set. The barrier outlives this client's session. */
  async set(options: CallOptions = {}): Promise<void> {
    using limit = this.#limit('set', options)
    await ensureNode(this.#client, this.path, limit)
  }

  /** Removes the barrier, if it is set, and so releases all waiters. */
  async remove(options: CallOptions = {}): Promise<void> {
    using limit = this.#limit('remove', options)
    await removeWithin(this.#client, this.path, limit)
  }

  /**
   * Waits until the barrier is not set.
   * @throws ZooKeeperError OperationTimeout, Aborted, or a server error
   */
  async wait(options: CallOptions = {}): Promise<void> {
    using limit = this.#limit('wait', options)
    await untilDeleted(this.#client, this.path, limit)
  }

  #limit(op: string, options: CallOptions): Limit {
    return Limit.ofCall(this.#client.world, options, { op, path: this.path })
  }
}

/** Deletes the node, if it is there. */
export async function removeWithin(zk: BytesClient, path: string, limit: Limit): Promise<void> {
  for (;;) {
    try {
      await zk.delete(path, limit.call)
      return
    } catch (error) {
      if (codeOf(error) === 'NoNode') return
      if (limit.isOver || !mayHaveBeenApplied(error)) throw limit.errorOf(error)
    }
  }
}
