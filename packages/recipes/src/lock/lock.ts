/** What all locks have in common. */
import type { CallOptions, ClientCodec } from '@quorate/client/core'
import { ofType, oneOf, OptionTable, type Rules } from '@quorate/client/arguments/option-check'
import { type AnyZooKeeper, bytesClient } from '../foundation/bytes-client.ts'
import { willBeReleased } from '../foundation/forgotten-locks.ts'
import type { LossPolicy } from '../foundation/own-node.ts'
import type { HeldLock } from './held-lock.ts'

/**
 * `deadlineMs` limits the whole wait, and `signal` cancels it. A cancelled wait removes its node.
 */
export type AcquireOptions = CallOptions

/** Options common to all locks. */
export interface LockOptions {
  /**
   * Identifies this client in `contenders()` and the web console. Stored as the data of its node.
   * Default: `HOST:PID`. Pass '' to record nothing.
   */
  readonly id?: string
  /**
   * When a disconnected holder's `lost` signal is aborted. Default 'lease': as soon as another
   * client may hold the lock. With 'session', only when the client considers its session expired.
   */
  readonly lossPolicy?: LossPolicy
  /**
   * Whether nodes are named as in Apache Curator (the default) or kazoo. The lock waits for nodes
   * in both layouts, but each of those libraries recognizes only its own by default.
   */
  readonly layout?: LockLayout
}

export const lockRules: Rules<LockOptions> = {
  id: ofType('string'),
  lossPolicy: oneOf('lease', 'session'),
  layout: oneOf('curator', 'kazoo'),
}

const lockOptions = new OptionTable<LockOptions>(lockRules)

/**
 * @param subject the recipe, such as `Mutex`
 * @throws ZooKeeperError BadArguments
 */
export function checkLockOptions(zk: AnyZooKeeper, options: LockOptions, subject: string): void {
  lockOptions.check(options, subject, bytesClient(zk).world)
}

/** The library whose node names a lock uses. */
export type LockLayout = 'curator' | 'kazoo'

/** A lock with one holder, or a limited number of holders, at a time. */
export interface Lock<C extends ClientCodec> {
  readonly path: string
  /**
   * Waits until the lock is granted.
   * @throws ZooKeeperError OperationTimeout, Aborted, or a server error
   * @throws RecipeError NotReleased if this client has lost the lock and never released it
   */
  acquire(options?: AcquireOptions): Promise<HeldLock<C>>
  /**
   * Acquires the lock if it is available, and returns undefined otherwise.
   * @throws RecipeError NotReleased if this client has lost the lock and never released it
   */
  tryAcquire(options?: AcquireOptions): Promise<HeldLock<C> | undefined>
}

/** Holds the lock while `job` runs, and releases it even if the job throws. */
export async function runWith<C extends ClientCodec, R>(
  lock: Lock<C>,
  job: (held: HeldLock<C>) => Promise<R> | R,
  options?: AcquireOptions,
): Promise<R> {
  await using held = await lock.acquire(options)
  willBeReleased(held)
  return await job(held)
}
