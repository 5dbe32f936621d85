/**
 * An ephemeral node that represents this process, for example in the queue of a lock. It is watched, so that its loss is noticed.
 *
 * 1. `lost` is aborted when another client deletes the node, and when its session ends. {@link OwnNode.remove} does not abort it.
 * 2. After {@link OwnNode.hold}, `lost` is also aborted once the session timeout has passed since the latest answered request was sent. By
 *    then the servers may have expired the session, and another client may hold the resource. Replies that were buffered during a pause of
 *    this process do not extend that time.
 * 3. When `remove` resolves, the node is gone or will be deleted with its session.
 */
import type { Alarm, SessionId, Zxid } from '@quorate/client/core'
import type { BytesClient } from './bytes-client.ts'
import { type AbortSource, abortSource, type Signal } from './abort-source.ts'
import { onDeleted } from './deletion-watches.ts'
import type { Limit } from './limit.ts'
import { isSessionOver, sessionOf } from './outcome.ts'
import { type CreatedNode, protectedCreate, type ProtectedNode } from './protected-create.ts'
import { RecipeError } from './recipe-error.ts'
import { removeNode } from './removal.ts'

/**
 * When a disconnected holder treats its lock as lost.
 *
 * - `lease`: once the session timeout has passed since the client sent the last request that a
 *   server answered. Another client may hold the lock from then on.
 * - `session`: once the client considers its session expired.
 */
export type LossPolicy = 'lease' | 'session'

export class OwnNode {
  readonly zk: BytesClient
  readonly path: string
  readonly name: string
  /** The transaction that created the node. It is greater than the czxid of every earlier node. */
  readonly czxid: Zxid
  readonly #owner: SessionId
  readonly #lost: AbortSource = abortSource()
  readonly #releases: (() => void)[] = []
  #alarm: Alarm | undefined
  #removal: Promise<void> | undefined

  constructor(zk: BytesClient, { path, name, czxid, owner }: CreatedNode) {
    this.zk = zk
    this.path = path
    this.name = name
    this.czxid = czxid
    this.#owner = owner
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

  /** Marks the node as holding a resource. With the policy 'lease', this starts the lease timer. */
  hold(policy: LossPolicy = 'lease'): void {
    if (policy === 'lease') this.#watchLease()
  }

  /** Deletes the node. Repeated calls return the same promise. */
  remove(): Promise<void> {
    this.#removal ??= this.#remove()
    return this.#removal
  }

  /** Stops watching the node, because the caller will delete it itself, for example in a transaction. */
  handOver(): void {
    this.#removal ??= Promise.resolve()
    this.#stop()
  }

  /** Deletes the node in the background. If that fails, the node is deleted with its session. */
  abandon(): void {
    this.remove().catch(() => {})
  }

  async #remove(): Promise<void> {
    this.#stop()
    if (sessionOf(this.zk) === this.#owner) await removeNode(this.zk, this.path)
  }

  #watchLease(): void {
    if (this.lost.aborted || this.isRemoved) return
    const { clock } = this.zk.world
    const leftMs = Math.max(0, this.#leaseEndMs() - clock.nowMs())
    this.#alarm = clock.wakeAfter(leftMs, () => {
      this.#checkLease()
      this.#watchLease()
    })
  }

  #checkLease(): void {
    if (this.#alarm === undefined || this.zk.world.clock.nowMs() < this.#leaseEndMs()) return
    this.#lose(
      `no server has answered a request sent within the session timeout of ${this.zk.timeout} ms`,
    )
  }

  #leaseEndMs(): number {
    return this.zk.confirmedAtMs + this.zk.timeout
  }

  #lose(why: string, cause?: unknown): void {
    if (this.isRemoved || this.lost.aborted) return
    this.#stop()
    const message = `${this.path} is no longer held: ${why}. Stop the work that it protects and acquire it again.`
    this.#lost.abort(new RecipeError('LockLost', { path: this.path, message, cause }))
  }

  #stop(): void {
    this.#alarm?.cancel()
    this.#alarm = undefined
    for (const release of this.#releases.splice(0)) release()
  }
}

export function releasedError(path: string): RecipeError {
  return new RecipeError('Released', {
    path,
    message: `${path} was released. Acquire it again before using it.`,
  })
}
