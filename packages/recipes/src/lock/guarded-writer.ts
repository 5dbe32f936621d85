/**
 * Writes that are made only while a lock is held.
 *
 * Each write is a transaction that first checks that the lock's node exists. That node is ephemeral, has a random name, and keeps its queue
 * position while it exists. So a client that has lost the lock, after a process pause or a partition, cannot write even if it has not
 * noticed the loss yet.
 */
import {
  type CallOptions,
  type CodecOption,
  type ClientCodec,
  type CreateOptions,
  type DeleteOptions,
  type SetOptions,
  type Stat,
  type Transaction,
  type ValueAt,
  type ZooKeeper,
  ZooKeeperError,
} from '@quorate/client/core'
import { callOptionsOf } from '@quorate/client/calls/call'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import { bytesClient } from '../foundation/bytes-client.ts'
import { checkWatched } from '../foundation/deletion-watches.ts'
import { refusalOf } from '../foundation/outcome.ts'
import { RecipeError } from '../foundation/recipe-error.ts'

/** A node that must exist for a guarded write to succeed. */
export interface Guard {
  readonly path: string
  /** @throws RecipeError LockLost or Released if this process knows that the lock is not held */
  check(): void
}

/** A transaction whose first operation checks that the lock's node exists. */
export type GuardedTransaction<
  C extends ClientCodec,
  Results extends readonly unknown[] = [],
> = Transaction<C, [undefined, ...Results]>

/** The options of `create` that a transaction does not support. */
const unguarded = ['createParents', 'protected', 'keep'] as const

/**
 * The options of `create` without `createParents`, `protected` and `keep`, which transactions do
 * not support.
 */
export type GuardedCreateOptions = Omit<CreateOptions, (typeof unguarded)[number]>

/**
 * Writes that succeed only while a lock is held. Each write is a transaction that first checks that
 * the lock's node exists.
 *
 * If the lock is lost, a write changes nothing and rejects with RecipeError LockLost. If the
 * connection is lost during a write, it rejects like any other write, and the error's `applied`
 * gives the known outcome.
 */
export class GuardedWriter<C extends ClientCodec> {
  readonly #zk: ZooKeeper<C>
  readonly #guards: readonly Guard[]

  constructor(zk: ZooKeeper<C>, guards: readonly Guard[]) {
    this.#zk = zk
    this.#guards = guards
  }

  /**
   * Creates a node. Its parent must exist.
   * @returns the node's path, including the sequence number of a sequential node
   * @throws ZooKeeperError BadArguments for `createParents`, `protected` or `keep`. Create the
   *   parents first, and use `persistentNode` instead of `keep`.
   */
  async create<P extends string, K extends ClientCodec = C>(
    path: P,
    value?: ValueAt<K, P>,
    options: GuardedCreateOptions & CodecOption<K> = {},
  ): Promise<string> {
    requireGuardable(path, options)
    const call = callOptionsOf(options)
    const [created] = await this.commit((writes) => writes.create(path, value, options), call)
    return created
  }

  /** Sets a node's value and returns its new stat. */
  async set<P extends string, K extends ClientCodec = C>(
    path: P,
    value: ValueAt<K, P>,
    options: SetOptions & CodecOption<K> = {},
  ): Promise<Stat> {
    const call = callOptionsOf(options)
    const [stat] = await this.commit((writes) => writes.set(path, value, options), call)
    return stat
  }

  /** Deletes a node that has no children. */
  async delete(
    path: string,
    options: Omit<DeleteOptions, 'recursive' | 'batchSize'> = {},
  ): Promise<void> {
    await this.commit((writes) => writes.delete(path, options), callOptionsOf(options))
  }

  /**
   * Commits several writes atomically: `commit((writes) => writes.set('/a', 'x').delete('/b'))`.
   * @returns the results of the added operations, in order
   */
  async commit<Results extends readonly unknown[]>(
    add: (writes: GuardedTransaction<C>) => GuardedTransaction<C, Results>,
    options: CallOptions = {},
  ): Promise<Results> {
    for (const guard of this.#guards) guard.check()
    const [first, ...others] = this.#guards
    let guarded = this.#zk.transaction().check(first!.path, -1)
    for (const { path } of others)
      guarded = guarded.check(path, -1) as unknown as GuardedTransaction<C>
    try {
      const results = await add(guarded).commit(options)
      return results.slice(this.#guards.length) as unknown as Results
    } catch (error) {
      // The client may have lost its access to the lock too.
      if (refusalOf(error) !== undefined)
        for (const { path } of this.#guards) void checkWatched(bytesClient(this.#zk), path)
      throw this.#errorOf(error)
    }
  }

  #errorOf(error: unknown): unknown {
    if (!(error instanceof ZooKeeperError)) return error
    if (error.code === 'SessionExpired' && error.applied === 'no')
      return this.#lostError(this.#guards[0]!, 'the session has expired', error)
    if (error.index === undefined) return error
    const guard = this.#guards[error.index]
    if (guard !== undefined) return this.#lostError(guard, 'the node no longer exists', error)
    // Adjust the index, because the caller knows only its own operations.
    const { code, path, op, cause } = error
    const index = error.index - this.#guards.length
    return new ZooKeeperError(code, { path, op, index, cause })
  }

  #lostError({ path }: Guard, why: string, cause: unknown): RecipeError {
    codeProbe('lock.guarded-write-refused')
    const message = `${path} is no longer held, so nothing was written: ${why}. Release the lock, and then acquire it again before you retry.`
    return new RecipeError('LockLost', { path, message, cause })
  }
}

/** @throws ZooKeeperError BadArguments for an option that would otherwise be ignored silently */
function requireGuardable(path: string, options: CreateOptions): void {
  const name = unguarded.find((one) => options[one])
  if (name === undefined) return
  const message = `Cannot create ${path} with the option ${name}: guarded writes are transactions, which do not support it. Remove the option.`
  throw new ZooKeeperError('BadArguments', { path, op: 'create', message })
}
