/**
 * A limited number of leases, granted in request order.
 *
 * Layout: Curator's InterProcessSemaphoreV2. A client first acquires a mutex below `locks`, creates its node below `leases`, and waits
 * until the number of nodes there is within the limit. So only one client at a time waits for a lease to be released. The limit is not
 * stored on the servers, so all clients must pass the same one.
 */
import type { CallOptions, ClientCodec, ZooKeeper } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import { abortSource } from '../foundation/abort-source.ts'
import { type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { ensureContainer } from '../foundation/container.ts'
import { onDeleted } from '../foundation/deletion-watches.ts'
import { checkReleased, waitsAt } from '../foundation/forgotten-locks.ts'
import { Limit } from '../foundation/limit.ts'
import { createListed } from '../foundation/listed-node.ts'
import { leasesName, locksName } from '../foundation/node-names.ts'
import { OneTimeEvent } from '../foundation/one-time-event.ts'
import { untilEvent } from '../foundation/rechecks.ts'
import { type OwnNode, underlyingError } from '../foundation/own-node.ts'
import { isLockLost } from '../foundation/recipe-error.ts'
import { HeldLock } from './held-lock.ts'
import { type Contender, contendersOf, idValue, reachFront } from './contenders.ts'
import {
  type AcquireOptions,
  checkLockOptions,
  type Lock,
  type LockOptions,
  runWith,
} from './lock.ts'
import { exclusive, lockKinds } from './lock-names.ts'

/**
 * The options of a lock without `layout`. A semaphore cannot be shared with kazoo, which uses a
 * different layout.
 */
export type SemaphoreOptions = Omit<LockOptions, 'layout'>

/**
 * Grants a limited number of leases in request order. The limit is not stored on the servers, so
 * all clients must pass the same `leaseCount`. Compatible with Curator's InterProcessSemaphoreV2.
 */
export class Semaphore<C extends ClientCodec = 'utf8'> implements Lock<C> {
  readonly path: string
  /** The maximum number of leases held at once. */
  readonly leaseCount: number
  readonly #zk: ZooKeeper<C>
  readonly #client: BytesClient
  readonly #options: SemaphoreOptions
  readonly #leases: string

  /** @throws RangeError if `leaseCount` is not a positive integer */
  constructor(zk: ZooKeeper<C>, path: string, leaseCount: number, options: SemaphoreOptions = {}) {
    if (!Number.isInteger(leaseCount) || leaseCount < 1)
      throw new RangeError(
        `Invalid lease count ${leaseCount} for a semaphore. Use a positive integer.`,
      )
    checkLockOptions(zk, options, 'Semaphore')
    this.path = path
    this.leaseCount = leaseCount
    this.#zk = zk
    this.#client = bytesClient(zk)
    this.#options = options
    this.#leases = childPath(path, leasesName)
  }

  async acquire(options: AcquireOptions = {}): Promise<HeldLock<C>> {
    using limit = this.#limit('acquire', options)
    using _ = waitsAt(this.#client, this.#leases, limit, this.leaseCount)
    for (;;) {
      const turn = await reachFront(this.#client, this.#turnPlace(), limit)
      const held = await this.#takeLease(turn, limit, { waits: true })
      if (held !== undefined) return held
    }
  }

  /**
   * Takes a lease if one is free and no client is waiting, and returns undefined otherwise. It
   * waits only for clients that are taking a free lease at the same moment.
   * @throws RecipeError NotReleased if this client has lost every lease and never released them
   */
  async tryAcquire(options: AcquireOptions = {}): Promise<HeldLock<C> | undefined> {
    using limit = this.#limit('tryAcquire', options)
    const turn = await this.#tryTurn(limit)
    const held = turn && (await this.#takeLease(turn, limit, { waits: false }))
    if (held === undefined) await checkReleased(this.#client, this.#leases, limit, this.leaseCount)
    return held
  }

  /** Acquires a lease, runs `job`, and releases the lease even if `job` throws. */
  run<R>(job: (held: HeldLock<C>) => Promise<R> | R, options?: AcquireOptions): Promise<R> {
    return runWith(this, job, options)
  }

  /** Lists the lease holders. The last entry may still be waiting for its lease. */
  async leaseholders(options: CallOptions = {}): Promise<readonly Contender[]> {
    using limit = this.#limit('leaseholders', options)
    return await contendersOf(this.#client, this.#leases, [leaseName], limit)
  }

  /**
   * Acquires the semaphore's mutex. It waits for clients that are taking a free lease, which is quick, but not for one that waits for a
   * release.
   * @returns undefined if a client is waiting for a release
   */
  async #tryTurn(limit: Limit): Promise<OwnNode | undefined> {
    const tooManyLeases = abortSource()
    using part = limit.within(tooManyLeases.signal, () => tooManyLeases.signal.reason)
    const untilMoved = async (inTheWay: string, place: Limit): Promise<void> => {
      const change = new OneTimeEvent()
      // More nodes than leases means that a client is waiting, possibly for long. Count without a watch first, or each repeated
      // `tryAcquire` would leave a watch behind.
      const isCrowded =
        (await this.#countNodes(false, place)) > this.leaseCount ||
        (await this.#countNodes(change.happen, place)) > this.leaseCount
      if (isCrowded) tooManyLeases.abort()
      await place.wait((wake, fail) => [
        onDeleted(this.#client, inTheWay, { deleted: wake, failed: fail }),
        change.listen(wake),
      ])
    }
    try {
      return await reachFront(this.#client, { ...this.#turnPlace(), untilMoved }, part)
    } catch (error) {
      if (limit.isOver || !tooManyLeases.signal.aborted) throw limit.errorOf(error)
      return undefined
    }
  }

  /** The number of clients that hold or wait for a lease. @param watch called when that number changes */
  async #countNodes(watch: (() => void) | false, limit: Limit): Promise<number> {
    const options = { watch, ...limit.call }
    for (;;) {
      const names = await limit.ifExists(this.#client.children(this.#leases, options))
      if (names !== undefined) return names.length
      // The parent of the leases does not exist yet, and a child watch cannot be set on a missing node.
      await ensureContainer(this.#client, this.#leases, limit)
    }
  }

  /**
   * Creates the lease's node, and waits until the number of nodes is within the limit. Then releases the mutex (`turn`).
   * @returns undefined if no lease is available without waiting, or if the mutex or the node was lost meanwhile
   */
  async #takeLease(
    turn: OwnNode,
    limit: Limit,
    { waits }: { readonly waits: boolean },
  ): Promise<HeldLock<C> | undefined> {
    const { id, lossPolicy } = this.#options
    const value = idValue(this.#client, id)
    let lease: OwnNode | undefined
    try {
      const wanted = { parent: this.#leases, name: leaseName, value }
      const { node, names } = await createListed(this.#client, wanted, limit)
      lease = node
      const isFree = ((await names)?.length ?? Infinity) <= this.leaseCount
      if (isFree || (await this.#isAdmitted(lease, turn, limit, waits))) {
        await lease.confirm(limit)
        lease.hold(lossPolicy)
        return new HeldLock(this.#zk, lease)
      }
      await limit.join(lease.remove())
      return undefined
    } catch (thrown) {
      const error = underlyingError(thrown)
      lease?.abandon()
      if (limit.isOver || !isLockLost(error)) throw limit.errorOf(error)
      return undefined
    } finally {
      turn.abandon()
    }
  }

  async #isAdmitted(lease: OwnNode, turn: OwnNode, limit: Limit, waits: boolean): Promise<boolean> {
    for (;;) {
      using part = limit.within(lease.lost, () => lease.lost.reason)
      part.until(turn.lost, () => turn.lost.reason)
      const change = new OneTimeEvent()
      const options = { watch: waits && change.happen, ...part.call }
      const children = await part.resultOf(this.#client.children(this.#leases, options))
      lease.check()
      if (children.length <= this.leaseCount) return true
      if (!waits) return false
      const isFree = async (): Promise<boolean> =>
        (await this.#countNodes(false, part)) <= this.leaseCount
      await untilEvent(this.#client, change, isFree, part)
    }
  }

  #turnPlace(): Parameters<typeof reachFront>[1] {
    const value = idValue(this.#client, this.#options.id)
    return { ...exclusive(), parent: childPath(this.path, locksName), kinds: lockKinds, value }
  }

  #limit(op: string, options: CallOptions): Limit {
    return Limit.ofCall(this.#client.world, options, { op, path: this.path })
  }
}

const leaseName = 'lease-'
