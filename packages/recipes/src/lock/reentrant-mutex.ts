/**
 * A mutex that its holder may acquire again. The holder is the object: code that shares it shares the lock, and code that must be excluded
 * needs its own object.
 *
 * 1. The lock's node is deleted when every acquisition has been released.
 * 2. A caller that cancels its wait does not affect other callers that wait on the same object.
 * 3. After a loss, the next `acquire` takes the same node again if it has survived, because earlier acquisitions may still be working.
 *    Otherwise it rejoins the queue.
 */
import type { ClientCodec, ZooKeeper } from '@quorate/client/core'
import { assertInvariant, codeProbe, isSimulated } from '@quorate/client/internal-core'
import { type AbortSource, abortSource } from '../foundation/abort-source.ts'
import { bytesClient } from '../foundation/bytes-client.ts'
import { Limit } from '../foundation/limit.ts'
import { type LossPolicy, OwnNode } from '../foundation/own-node.ts'
import { HeldLock } from './held-lock.ts'
import { QueuedLock } from './queued-lock.ts'
import {
  type AcquireOptions,
  checkLockOptions,
  type Lock,
  type LockOptions,
  runWith,
} from './lock.ts'
import { exclusive } from './lock-names.ts'

/** One attempt to acquire the lock, shared by all callers that wait for it or hold it. */
interface Attempt {
  readonly giveUp: AbortSource
  /** Resolves to undefined if the attempt does not wait and another client holds the lock. */
  granted: Promise<OwnNode | undefined>
  node: OwnNode | undefined
  /** The number of callers that are waiting or have not released yet. */
  sharerCount: number
}

/**
 * A mutex that its holder may acquire again. The holder is this object: all code that shares the
 * object shares the lock. Unlike Curator's InterProcessMutex, which admits one thread, it therefore
 * admits all concurrent callers in this process. The lock is released when every acquisition has been released.
 */
export class ReentrantMutex<C extends ClientCodec = 'utf8'> implements Lock<C> {
  readonly path: string
  readonly #zk: ZooKeeper<C>
  readonly #queuedLock: QueuedLock<C>
  readonly #lossPolicy: LossPolicy | undefined
  #attempt: Attempt | undefined

  constructor(zk: ZooKeeper<C>, path: string, options: LockOptions = {}) {
    checkLockOptions(zk, options, 'ReentrantMutex')
    this.path = path
    this.#zk = zk
    this.#lossPolicy = options.lossPolicy
    this.#queuedLock = new QueuedLock(zk, path, { ...options, ...exclusive(options.layout) })
  }

  async acquire(options: AcquireOptions = {}): Promise<HeldLock<C>> {
    using limit = this.#limit('acquire', options)
    for (;;) {
      while (this.#isLost) await this.#recover(limit)
      const attempt =
        this.#attempt ?? this.#begin((giveUp) => this.#queuedLock.reach({ signal: giveUp.signal }))
      const held = await this.#share(attempt, limit)
      if (held !== undefined) return held
    }
  }

  /**
   * Acquires the lock if it is available or this object holds it. Returns undefined otherwise,
   * including while another call on this object waits.
   */
  async tryAcquire(options: AcquireOptions = {}): Promise<HeldLock<C> | undefined> {
    using limit = this.#limit('tryAcquire', options)
    while (this.#isLost) await this.#recover(limit)
    const current = this.#attempt
    if (current !== undefined && current.node === undefined) return undefined
    const attempt =
      current ?? this.#begin((giveUp) => this.#queuedLock.tryReach({ signal: giveUp.signal }))
    return await this.#share(attempt, limit)
  }

  /** Acquires the lock, runs `job`, and releases that acquisition even if `job` throws. */
  run<R>(job: (held: HeldLock<C>) => Promise<R> | R, options?: AcquireOptions): Promise<R> {
    return runWith(this, job, options)
  }

  get #isLost(): boolean {
    return this.#attempt?.node?.isHeld === false
  }

  /** Holds the lost node again, or forgets it if it is gone. */
  async #recover(limit: Limit): Promise<void> {
    const attempt = this.#attempt!
    const lost = attempt.node!
    codeProbe('lock.lost-node-is-sought')
    const hasSurvived = await lost.exists(limit)
    if (attempt !== this.#attempt || attempt.node !== lost) return
    if (!hasSurvived) return this.#forget(attempt)
    attempt.node = new OwnNode(lost.zk, lost)
    attempt.node.hold(this.#lossPolicy)
    attempt.granted = Promise.resolve(attempt.node)
  }

  #begin(reach: (giveUp: AbortSource) => Promise<OwnNode | undefined>): Attempt {
    if (isSimulated())
      assertInvariant(this.#attempt === undefined, 'a reentrant mutex has one attempt at a time')
    const giveUp = abortSource()
    const attempt: Attempt = { giveUp, granted: reach(giveUp), node: undefined, sharerCount: 0 }
    this.#attempt = attempt
    void this.#follow(attempt)
    return attempt
  }

  async #follow(attempt: Attempt): Promise<void> {
    try {
      attempt.node = await attempt.granted
    } catch {
      // The callers that share the attempt receive the error.
    }
    if (attempt.node === undefined) this.#forget(attempt)
    else if (attempt.sharerCount === 0) attempt.node.abandon()
  }

  async #share(attempt: Attempt, limit: Limit): Promise<HeldLock<C> | undefined> {
    if (isSimulated())
      assertInvariant(!attempt.giveUp.signal.aborted, 'no caller joins a cancelled attempt')
    attempt.sharerCount++
    try {
      const node = await limit.join(attempt.granted)
      if (node !== undefined) return new HeldLock(this.#zk, node, () => this.#leave(attempt))
    } catch (error) {
      attempt.sharerCount--
      if (attempt.sharerCount === 0) {
        this.#forget(attempt)
        attempt.giveUp.abort()
        attempt.node?.abandon()
      }
      throw error
    }
    attempt.sharerCount--
    return undefined
  }

  async #leave(attempt: Attempt): Promise<void> {
    if (isSimulated()) assertInvariant(attempt.sharerCount > 0, 'each acquisition is released once')
    attempt.sharerCount--
    if (attempt.sharerCount > 0) return
    this.#forget(attempt)
    await attempt.node?.remove()
  }

  #forget(attempt: Attempt): void {
    if (this.#attempt === attempt) this.#attempt = undefined
  }

  #limit(op: string, options: AcquireOptions): Limit {
    return Limit.ofCall(bytesClient(this.#zk).world, options, { op, path: this.path })
  }
}
