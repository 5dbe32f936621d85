/**
 * A lock for many readers or one writer, granted in request order. A reader waits for earlier writers, and a writer waits for all earlier
 * requests, so neither starves.
 *
 * Layout: Curator's InterProcessReadWriteLock, `__READ__` and `__WRIT__`; with `layout: 'kazoo'` kazoo's ReadLock and
 * WriteLock, `__rlock__` and `__lock__`.
 */
import type { CallOptions, ClientCodec, ZooKeeper } from '@quorate/client/core'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import { type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { parentOf } from '../foundation/container.ts'
import { inheritanceMark } from '../foundation/creation-order.ts'
import { Limit } from '../foundation/limit.ts'
import { OwnNode, underlyingError } from '../foundation/own-node.ts'
import { RecipeError } from '../foundation/recipe-error.ts'
import { idValue } from './contenders.ts'
import { HeldLock } from './held-lock.ts'
import { QueuedLock } from './queued-lock.ts'
import { reading, writing } from './lock-names.ts'
import { checkLockOptions, type LockOptions } from './lock.ts'

/**
 * A lock for many readers or one writer. A reader waits for earlier writers, and a writer waits for
 * all earlier requests, so neither starves. Compatible with Curator's InterProcessReadWriteLock, or
 * with kazoo's ReadLock and WriteLock under `layout: 'kazoo'`.
 */
export class ReadWriteLock<C extends ClientCodec = 'utf8'> {
  readonly path: string
  /** The shared lock. */
  readonly read: QueuedLock<C>
  /** The exclusive lock. */
  readonly write: QueuedLock<C>
  readonly #zk: ZooKeeper<C>
  readonly #client: BytesClient
  readonly #options: LockOptions

  constructor(zk: ZooKeeper<C>, path: string, options: LockOptions = {}) {
    checkLockOptions(zk, options, 'ReadWriteLock')
    this.path = path
    this.#zk = zk
    this.#client = bytesClient(zk)
    this.#options = options
    this.read = new QueuedLock(zk, path, { ...options, ...reading(options.layout) })
    this.write = new QueuedLock(zk, path, { ...options, ...writing(options.layout) })
  }

  /**
   * Converts a write lock into a read lock without letting another writer in. There is no upgrade,
   * because two readers that both upgraded would deadlock.
   * @param held the write lock. It is released, and the read lock keeps its token.
   * @throws RecipeError LockLost or Released if the write lock is no longer held
   */
  async downgrade(held: HeldLock<C>, options: CallOptions = {}): Promise<HeldLock<C>> {
    const { id, layout, lossPolicy } = this.#options
    const { path } = held
    held.check()
    using limit = Limit.ofCall(this.#client.world, options, { op: 'downgrade', path })
    const { name, prefixOf } = reading(layout)
    const place = path.slice(path.lastIndexOf(writing(layout).name) + writing(layout).name.length)
    codeProbe('lock.downgrade-begins')
    const node = await OwnNode.create(
      this.#client,
      {
        parent: parentOf(path),
        name: inheritanceMark({ sequence: Number(place), czxid: held.token }) + name + place,
        prefixOf,
        value: idValue(this.#client, id),
        mode: { ephemeral: true },
      },
      limit,
    )
    try {
      // If the write lock still exists after the read lock's node was created, no other writer got in between.
      if ((await this.#client.exists(path, limit.call)) === null) {
        const message = `The write lock ${path} was lost before it could be downgraded. Release it before you acquire it again.`
        throw new RecipeError('LockLost', { path, message })
      }
      // The write lock stays if the read lock is already lost, for example because its node cannot be watched.
      node.check()
      await held.release(limit.call)
      node.hold(lossPolicy)
      // Keep the write lock's token. Waiters have older nodes than the new one, and their tokens must be greater than this holder's.
      return new HeldLock(this.#zk, node, () => node.remove(), held.token)
    } catch (error) {
      node.abandon()
      throw limit.errorOf(underlyingError(error))
    }
  }
}
