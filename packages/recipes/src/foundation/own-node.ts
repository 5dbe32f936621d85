/**
 * An ephemeral node that represents this process, for example in the queue of a lock. It is watched, so that its loss is noticed.
 *
 * 1. `lost` is aborted when another client deletes the node, and when its session ends. {@link OwnNode.remove} does not abort it.
 * 2. After {@link OwnNode.hold}, `lost` is also aborted before the session can end: when its lease ends, or the client begins to close.
 * 3. When `remove` resolves, the node is gone or will be deleted with its session.
 * 4. A lost node stays until it is removed or its session ends, because its holder may still be working. For the same reason, the
 *    client does not close a session that it has given up before all such nodes of that session have been removed.
 */
import type { SessionId, SessionLease, Zxid } from '@quorate/client/core'
import { callerOf } from '@quorate/client/calls/caller'
import * as LockTimes from '@quorate/client/session/lock-times'
import type { Pin } from '@quorate/client/session/session-remains'
import type { BytesClient } from './bytes-client.ts'
import { type AbortSource, abortSource, type Signal } from './abort-source.ts'
import { onDeleted } from './deletion-watches.ts'
import type { Limit } from './limit.ts'
import { isSessionOver, pinOf, refusalOf, sessionOf } from './outcome.ts'
import { type CreatedNode, protectedCreate, type ProtectedNode } from './protected-create.ts'
import { recheck } from './rechecks.ts'
import { RecipeError } from './recipe-error.ts'
import { givingUpSession, removeNode, removeNodeIf } from './removal.ts'

/**
 * When a disconnected holder treats its lock as lost.
 *
 * - `lease`: before the servers can expire its session, and so before another client can hold the lock.
 * - `session`: once the client considers its session expired. Another client may hold the lock earlier.
 */
export type LossPolicy = 'lease' | 'session'

export class OwnNode implements CreatedNode {
  readonly zk: BytesClient
  readonly path: string
  readonly name: string
  /** The transaction that created the node. It is greater than the czxid of every earlier node. */
  readonly czxid: Zxid
  readonly owner: SessionId
  readonly #lost: AbortSource = abortSource()
  readonly #releases: (() => void)[] = []
  readonly #onRefused: (error: unknown) => void
  readonly #pin: Pin
  #lease: SessionLease | undefined
  #removal: Promise<void> | undefined

  constructor(zk: BytesClient, { path, name, czxid, owner }: CreatedNode) {
    this.zk = zk
    this.path = path
    this.name = name
    this.czxid = czxid
    this.owner = owner
    this.#pin = pinOf(zk, path)
    this.#onRefused = givingUpSession(zk, path)
    this.#releases.push(
      onDeleted(zk, path, {
        deleted: () => this.#lose('the node was deleted'),
        failed: (error) => {
          const why = isSessionOver(error) ? 'the session has ended' : 'the node cannot be watched'
          this.#lose(why, error)
        },
      }),
      zk.on('state', ({ state, cause }) => {
        if (state === 'expired') this.#lose('the session has expired', cause)
        else if (state === 'closed') this.#lose('the session was closed', cause)
        else if (state === 'connected' && sessionOf(zk) !== owner)
          this.#lose('the session has expired')
      }),
    )
  }

  /** @throws ZooKeeperError, or the limit's error; no node is left behind then */
  static async create(zk: BytesClient, node: ProtectedNode, limit: Limit): Promise<OwnNode> {
    // Opening a lease turns the send window on. A full pipeline would otherwise hold back the first heartbeats.
    leaseLeftMs(zk)
    return new OwnNode(zk, await protectedCreate(zk, node, limit))
  }

  /** Aborted with a RecipeError LockLost as its reason. */
  get lost(): Signal {
    return this.#lost.signal
  }

  /** Whether `remove` was called. */
  get isRemoved(): boolean {
    return this.#removal !== undefined
  }

  /** Whether the node is still held, as far as this process knows. */
  get isHeld(): boolean {
    this.#checkLease()
    return !this.isRemoved && !this.lost.aborted
  }

  /** @throws RecipeError LockLost or Released */
  check(): void {
    this.#checkLease()
    if (this.lost.aborted) throw this.lost.reason
    if (this.isRemoved) throw releasedError(this.path)
  }

  /**
   * Call this before {@link hold}. After a pause, or a long wait on an Apache ZooKeeper server, the lease would otherwise end at once.
   * @throws ZooKeeperError, or RecipeError LockLost
   */
  async confirm(limit: Limit): Promise<void> {
    while (leaseLeftMs(this.zk) < this.zk.timeout * LockTimes.notice)
      await limit.resultOf(this.zk.sync(this.path, limit.call))
    this.check()
  }

  /** Marks the node as holding a resource. With the policy 'lease', this opens a lease on the session. */
  hold(policy: LossPolicy = 'lease'): void {
    if (!this.isHeld) return
    const close = (): void => this.#lose('the client was closed')
    this.#releases.push(callerOf(this.zk).shared.onClosing(close))
    if (policy !== 'lease' || this.lost.aborted) return
    this.#lease ??= this.zk.sessionLease(() => this.#leaseEnded())
    this.#checkLease()
  }

  /** Asks the leader whether a lost node has survived with its session. */
  async exists(limit: Limit): Promise<boolean> {
    const { zk, path } = this
    try {
      await zk.sync(path, limit.call)
      return (await zk.exists(path, limit.call)) !== null && sessionOf(zk) === this.owner
    } catch (error) {
      if (isSessionOver(error)) return false
      throw limit.errorOf(error)
    }
  }

  /** Calls `read` periodically until the node is lost or removed. */
  recheck(read: () => Promise<void>): void {
    if (this.isHeld) this.#releases.push(recheck(this.zk, read))
  }

  /** Deletes the node. A repeated call waits for the earlier one, and tries again if that fails. */
  remove(): Promise<void> {
    this.#removal = this.#removal?.catch(() => this.#remove()) ?? this.#remove()
    return this.#removal
  }

  /** Deletes the node, but not a later one with the same name, such as the next holder's. */
  async removeByCzxid(): Promise<void> {
    this.handOver()
    const { zk, path, czxid, owner } = this
    try {
      if (sessionOf(zk) === owner)
        await removeNodeIf(zk, path, (stat) => stat.czxid === czxid, {
          name: `${path} (czxid ${czxid})`,
          onRefused: this.#onRefused,
        })
    } finally {
      this.#pin.release()
    }
  }

  /**
   * Stops watching the node, because the caller will delete it itself, for example in a transaction. {@link deleted} or
   * {@link removeByCzxid} must follow.
   */
  handOver(): void {
    this.#removal ??= Promise.resolve()
    this.#stop()
  }

  /** The caller of {@link handOver} has deleted the node. */
  deleted(): void {
    this.#pin.release()
  }

  /** Leaves the node to another object that represents it. */
  supersede(): void {
    this.handOver()
    this.#pin.release()
  }

  /** Deletes the node in the background. */
  abandon(): void {
    this.remove().catch(() => {})
  }

  async #remove(): Promise<void> {
    this.#stop()
    try {
      if (sessionOf(this.zk) === this.owner) await removeNode(this.zk, this.path, this.#onRefused)
    } finally {
      this.#pin.release()
    }
  }

  #checkLease(): void {
    if (this.#lease?.leftMs === 0) this.#leaseEnded()
  }

  #leaseEnded(): void {
    this.#lose(
      `no server has confirmed the session for two thirds of its timeout of ${this.zk.timeout} ms`,
    )
  }

  #lose(why: string, cause?: unknown): void {
    if (this.isRemoved || this.lost.aborted) return
    this.#stop()
    const message = `${this.path} is no longer held: ${why}. Stop the work that it protects, and release it before you acquire it again.`
    this.#lost.abort(new RecipeError('LockLost', { path: this.path, message, cause }))
  }

  #stop(): void {
    this.#lease?.[Symbol.dispose]()
    for (const release of this.#releases.splice(0)) release()
  }
}

function leaseLeftMs(zk: BytesClient): number {
  using lease = zk.sessionLease(() => {})
  return lease.leftMs
}

/** The refusal that caused a LockLost error, which a new node would meet too. Any other error is returned unchanged. */
export function underlyingError(error: unknown): unknown {
  return error instanceof RecipeError && refusalOf(error.cause) !== undefined ? error.cause : error
}

export function releasedError(path: string): RecipeError {
  return new RecipeError('Released', {
    path,
    message: `${path} was released. Acquire it again before using it.`,
  })
}
