/**
 * Runs a task in one process at a time, as the leader.
 *
 * Layout: Curator's LeaderSelector, a mutex with the id as data; with `layout: 'kazoo'` kazoo's Election.
 */
import type { CallOptions, ClientCodec, ZooKeeper, Zxid } from '@quorate/client/core'
import { callOptionsOf } from '@quorate/client/calls/call'
import { callRules } from '@quorate/client/arguments/call-options'
import { OptionTable } from '@quorate/client/arguments/option-check'
import { abortSource, onAbort, type Signal } from '../foundation/abort-source.ts'
import { bytesClient } from '../foundation/bytes-client.ts'
import { willBeReleased } from '../foundation/forgotten-locks.ts'
import type { GuardedWriter } from '../lock/guarded-writer.ts'
import type { HeldLock } from '../lock/held-lock.ts'
import { type LockOptions, lockRules } from '../lock/lock.ts'
import { Mutex } from '../lock/mutex.ts'

/** The argument of a leader task. */
export interface Leadership<C extends ClientCodec> {
  /**
   * Aborted when the task must stop: the leadership was lost (RecipeError LockLost) or the task was
   * cancelled.
   */
  readonly signal: Signal
  /**
   * Whether the leadership is held, as far as this process knows. It detects a long process pause
   * before `signal` is aborted.
   */
  readonly isHeld: boolean
  /** The fencing token, which is greater than that of every earlier leader. */
  readonly token: Zxid
  /** Writes to ZooKeeper that the servers reject once the leadership is lost. */
  readonly guarded: GuardedWriter<C>
  /** The path of the ephemeral node that represents this leader. */
  readonly path: string
}

/**
 * `deadlineMs` limits the wait for leadership. `signal` cancels that wait, or aborts the running
 * task's signal.
 */
export type LeaderOptions = LockOptions & CallOptions

const leaderOptions = new OptionTable<LeaderOptions>({ ...lockRules, ...callRules })

/**
 * Waits for leadership, runs `task`, and releases the leadership when the task ends.
 * @returns the task's result, even if its signal was aborted
 * @throws the task's error, or ZooKeeperError OperationTimeout, Aborted or a server error before
 *   the task starts
 */
export async function runAsLeader<C extends ClientCodec, R>(
  zk: ZooKeeper<C>,
  path: string,
  task: (leadership: Leadership<C>) => Promise<R> | R,
  options: LeaderOptions = {},
): Promise<R> {
  leaderOptions.check(options, 'runAsLeader', bytesClient(zk).world)
  const { id, lossPolicy, layout } = options
  const mutex = new Mutex(zk, path, { id, lossPolicy, layout } as LockOptions)
  await using held = await mutex.acquire(callOptionsOf(options))
  return await carryOut(held, task, options.signal)
}

/** Runs the task with a signal that follows the lock and `stop`. */
export async function carryOut<C extends ClientCodec, R>(
  held: HeldLock<C>,
  task: (leadership: Leadership<C>) => Promise<R> | R,
  stop: CallOptions['signal'],
): Promise<R> {
  willBeReleased(held)
  const source = abortSource()
  const { guarded, lost, path, token } = held
  const releases = [onAbort(lost, () => source.abort(lost.reason))]
  if (stop !== undefined) releases.push(onAbort(stop, () => source.abort(stop.reason)))
  try {
    const { signal } = source
    return await task({
      signal,
      token,
      guarded,
      path,
      get isHeld() {
        return held.isHeld
      },
    })
  } finally {
    for (const release of releases) release()
  }
}
