/** A lock, lease or leadership, from when it is granted until it is released or lost. */
import type { CallOptions, ClientCodec, ZooKeeper, Zxid } from '@quorate/client/core'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Signal } from '../foundation/abort-source.ts'
import { expectRelease, willBeReleased } from '../foundation/forgotten-locks.ts'
import { Limit } from '../foundation/limit.ts'
import { type OwnNode, releasedError } from '../foundation/own-node.ts'
import { endBlock } from '../foundation/removal.ts'
import { GuardedWriter } from './guarded-writer.ts'
import { revocationOf } from './revocation.ts'

/** A granted lock, semaphore lease or leadership. Release it with `release()` or `await using`. */
export class HeldLock<C extends ClientCodec> implements AsyncDisposable {
  /**
   * The fencing token, which is greater than that of every earlier holder of the lock. Send it with
   * each write to the protected resource, which must reject a token lower than the highest it has
   * seen. Concurrent holders of a read lock or a semaphore have distinct tokens in no guaranteed
   * order.
   */
  readonly token: Zxid
  /** Writes to ZooKeeper that the servers reject once the lock is lost. */
  readonly guarded: GuardedWriter<C>
  readonly #node: OwnNode
  readonly #giveBack: () => Promise<void>
  #release: Promise<void> | undefined
  #revocation: Signal | undefined

  /**
   * Use a lock's `acquire` to obtain an instance.
   * @param giveBack releases the lock; by default it deletes the node
   * @param token the token of an earlier node whose position this node takes over
   */
  constructor(
    zk: ZooKeeper<C>,
    node: OwnNode,
    giveBack: () => Promise<void> = () => node.remove(),
    token: Zxid = node.czxid,
  ) {
    if (isSimulated()) {
      assertInvariant(!node.isRemoved, 'a released node is not granted')
      assertInvariant(token <= node.czxid, 'a token is no newer than its node')
    }
    this.token = token
    this.#node = node
    this.#giveBack = giveBack
    this.guarded = new GuardedWriter(zk, [this])
    expectRelease(this, node)
  }

  /** The path of the ephemeral node that represents this holder. */
  get path(): string {
    return this.#node.path
  }

  /**
   * Aborted with RecipeError LockLost when the lock is lost. Releasing the lock does not abort it.
   */
  get lost(): Signal {
    return this.#node.lost
  }

  /**
   * Whether the lock is neither lost nor released, as far as this process knows. It checks the
   * clock, so it detects a long process pause before `lost` is aborted.
   */
  get isHeld(): boolean {
    return this.#release === undefined && this.#node.isHeld
  }

  /**
   * Asserts {@link isHeld}.
   * @throws RecipeError LockLost or Released if the lock is not held
   */
  check(): void {
    this.#node.check()
    if (this.#release !== undefined) throw releasedError(this.path)
  }

  /**
   * Releases the lock, even a lost one. Resolves when its node is deleted or its session has ended.
   * If the signal or deadline ends the wait, the release continues in the background. So does a
   * release that the server refuses, which rejects and may be repeated.
   */
  async release(options: CallOptions = {}): Promise<void> {
    const { path } = this
    using limit = Limit.ofCall(this.#node.zk.world, options, { op: 'release', path })
    willBeReleased(this)
    this.#release = this.#release?.catch(() => this.#node.remove()) ?? this.#giveBack()
    await limit.join(this.#release)
  }

  /** Releases the lock. During an outage it waits for a few seconds, and the release then continues in the background. */
  async [Symbol.asyncDispose](): Promise<void> {
    await endBlock(this.#node.zk, this.release())
  }

  /**
   * Returns a signal that is aborted when a client calls `requestRevocation`, or Curator's Revoker,
   * for this lock. The holder decides whether to release it. The first call starts watching the
   * node.
   */
  revocation(): Signal {
    this.#revocation ??= revocationOf(this.#node)
    return this.#revocation
  }
}
