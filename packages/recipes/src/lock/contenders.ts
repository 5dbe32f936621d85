/**
 * The queue of a lock: one ephemeral sequential node per contender, oldest first.
 *
 * 1. A node is at the front when no earlier node blocks it. It stays there as long as it exists, because later nodes have greater numbers,
 *    or greater czxids once the numbers have run out.
 * 2. Each waiter watches only the two nearest earlier nodes that block it, so a release does not wake the whole queue.
 * 3. A waiter that gives up, for any reason, deletes its node. If its node is deleted by another client, or lost with a session that is
 *    then renewed, it creates a new one at the end of the queue.
 * 4. A waiter lists the queue when either of those nodes is deleted. If that leaves one, the waiter is at the front as soon as that one is
 *    deleted too, so no listing delays the handover. The exception is a write lock, which may leave a read lock in its position.
 *
 * Local reads suffice, because a listing made after the waiter's own create shows every earlier node.
 */
import type { Zxid } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import * as LockTimes from '@quorate/client/session/lock-times'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { BytesClient } from '../foundation/bytes-client.ts'
import {
  inheritedCzxid,
  needsCzxids,
  readCzxids,
  readsInFlightMax,
  sortByCzxid,
} from '../foundation/creation-order.ts'
import { onDeleted, untilDeleted } from '../foundation/deletion-watches.ts'
import type { Limit } from '../foundation/limit.ts'
import { createListed, type ListedNode } from '../foundation/listed-node.ts'
import { isSessionOver } from '../foundation/outcome.ts'
import { type OwnNode, underlyingError } from '../foundation/own-node.ts'
import type { ProtectedNode } from '../foundation/protected-create.ts'
import { isLockLost, RecipeError } from '../foundation/recipe-error.ts'
import { type Sequenced, sortSequenced } from '../foundation/sequence.ts'
import { mayBeDowngraded } from './lock-names.ts'
import { inQueueOrder } from './lock-queue.ts'

export interface Place extends ProtectedNode {
  /** The texts that precede the sequence number in the names of the queue's nodes. */
  readonly kinds: readonly string[]
  /** Whether an earlier node of this kind blocks this one. */
  waitsFor(kind: string): boolean
  /** Called each time the contender's node has been created. */
  readonly onQueued?: (node: OwnNode) => void
  /** Called each time the contender has read the queue, which shows that it has the access that it needs. */
  readonly onListed?: () => void
  /** Waits until the queue may have advanced. Default: until the blocking node is deleted. */
  readonly untilMoved?: (blocker: string, limit: Limit) => Promise<void>
}

/** A client that holds or waits for a lock, lease or leadership. */
export interface Contender {
  /** The path of the client's node. */
  readonly path: string
  /** The client's `id` option, by default `HOST:PID`, or '' if its node has no data. */
  readonly id: string
}

/** The data of a contender's node. Curator and kazoo only report it, so it can name the process by default. */
export function idValue({ world }: BytesClient, id: string | undefined): Uint8Array | undefined {
  const text = id ?? world.processName
  return text === undefined ? undefined : utf8Encode(text)
}

/**
 * Joins the queue and waits until the node is at the front.
 * @throws ZooKeeperError, or the limit's error
 */
export async function reachFront(zk: BytesClient, place: Place, limit: Limit): Promise<OwnNode> {
  for (;;) {
    const listed = await createListed(zk, place, limit)
    const { node } = listed
    place.onQueued?.(node)
    const view = new WaiterView(listed, place)
    try {
      using part = limit.within(node.lost, () => node.lost.reason)
      for (;;) {
        const blockers = await view.blockers(part)
        place.onListed?.()
        if (blockers.length === 0 || (await view.untilMoved(blockers, part))) break
      }
      await node.confirm(part)
      return node
    } catch (thrown) {
      const error = underlyingError(thrown)
      node.abandon()
      // If the session was not renewed, the next create fails and ends the loop.
      const isPlaceLost = isLockLost(error) || isSessionOver(error)
      if (limit.isOver || !isPlaceLost) throw limit.errorOf(error)
      codeProbe('lock.waiter-rejoins')
    }
  }
}

/** Joins the queue without waiting. If another node blocks this one, leaves the queue and returns undefined. */
export async function takeFront(
  zk: BytesClient,
  place: Place,
  limit: Limit,
): Promise<OwnNode | undefined> {
  const listed = await createListed(zk, place, limit)
  const { node } = listed
  try {
    if ((await new WaiterView(listed, place).blockers(limit)).length === 0) {
      await node.confirm(limit)
      return node
    }
    await limit.join(node.remove())
    return undefined
  } catch (thrown) {
    const error = underlyingError(thrown)
    node.abandon()
    if (limit.isOver || !isLockLost(error)) throw limit.errorOf(error)
    return undefined
  }
}

/** The contenders in queue order, up to `countMax` of them. */
export async function contendersOf(
  zk: BytesClient,
  parent: string,
  kinds: readonly string[],
  limit: Limit,
  countMax: number = Infinity,
): Promise<readonly Contender[]> {
  const contenders: Contender[] = []
  const names = await childrenOf(zk, parent, limit)
  const queue = await limit.resultOf(inQueueOrder(zk, parent, names, kinds, limit.call))
  const read = async ({ name }: Sequenced): Promise<Contender | undefined> => {
    const path = childPath(parent, name)
    const data = await limit.ifExists(zk.get(path, limit.call))
    if (data === undefined) return undefined
    return { path, id: data === null ? '' : utf8Decode(data, 0, data.length) }
  }
  for (let at = 0; at < queue.length && contenders.length < countMax;) {
    const batch = queue.slice(at, at + Math.min(readsInFlightMax, countMax - contenders.length))
    at += batch.length
    contenders.push(...(await Promise.all(batch.map(read))).filter((it) => it !== undefined))
  }
  return contenders
}

/** The queue as one waiter sees it. */
class WaiterView {
  readonly #node: OwnNode
  readonly #place: Place
  /** Names contain a random id, so a name's czxid never changes. */
  readonly #czxidByName = new Map<string, Zxid>()
  /** The listing that was sent with the create, until it has been used. */
  #names: ListedNode['names'] | undefined
  /** The first listing, which contains every node that is older than the waiter's. */
  #firstListing: readonly Sequenced[] | undefined

  constructor({ node, names }: ListedNode, place: Place) {
    this.#node = node
    this.#names = names
    this.#place = place
  }

  /** The earlier nodes that block the waiter, oldest first. @throws RecipeError LockLost if the waiter's node is gone */
  async blockers(limit: Limit): Promise<readonly Sequenced[]> {
    const node = this.#node
    const queue = await this.#read(limit)
    const own = queue.findIndex(({ name }) => name === node.name)
    node.check()
    if (own < 0) {
      const message = `The lock node ${node.path} was deleted while waiting. Acquire the lock again.`
      throw new RecipeError('LockLost', { path: node.path, message })
    }
    if (isSimulated()) assertInvariant(queue[own]?.name === node.name, 'a waiter is in its queue')
    return queue.slice(0, own).filter(({ kind }) => this.#place.waitsFor(kind))
  }

  /**
   * Waits until the queue may have advanced.
   * @returns whether the waiter is then known to be at the front (invariant 4)
   */
  async untilMoved(blockers: readonly Sequenced[], limit: Limit): Promise<boolean> {
    const { zk } = this.#node
    const { parent, untilMoved = (path, part) => untilDeleted(zk, path, part) } = this.#place
    const nearest = blockers.at(-1)!
    const path = childPath(parent, nearest.name)
    if (this.#place.untilMoved !== undefined || mayBeDowngraded(nearest.kind)) {
      await untilMoved(path, limit)
      return false
    }
    // After this time, the lock would begin with a shorter lease than its holder's heartbeats maintain.
    const trustedUntilMs = limit.clock.nowMs() + zk.timeout * LockTimes.heartbeat
    let isAtFront = false
    await limit.wait((wake, failed) => {
      const deleted = (isSeen: boolean): void => {
        isAtFront = isSeen && blockers.length === 1
        wake()
      }
      // The waiter does not depend on the second watch, and so ignores its failure.
      const early = { deleted: wake, failed: () => {} }
      return [
        onDeleted(zk, path, { deleted, failed }),
        ...blockers.slice(-2, -1).map(({ name }) => onDeleted(zk, childPath(parent, name), early)),
      ]
    })
    return isAtFront && limit.clock.nowMs() < trustedUntilMs
  }

  /** The queue in order. Nodes after the waiter's may be omitted. */
  async #read(limit: Limit): Promise<readonly Sequenced[]> {
    const { zk } = this.#node
    const { parent, kinds } = this.#place
    for (;;) {
      const listed = (await this.#names) ?? (await childrenOf(zk, parent, limit))
      this.#names = undefined
      const queue = sortSequenced(listed, kinds)
      this.#firstListing ??= queue
      if (!needsCzxids(queue)) return queue
      const firstNames = new Set(this.#firstListing.map(({ name }) => name))
      const unknown = queue.filter(
        ({ name }) =>
          !this.#czxidByName.has(name) &&
          (firstNames.has(name) || inheritedCzxid(name) !== undefined),
      )
      const names = unknown.map(({ name }) => name)
      const found = await limit.resultOf(readCzxids(zk, parent, names, limit.call))
      for (const [name, czxid] of found) this.#czxidByName.set(name, czxid)
      // A node that has just disappeared may be a write lock that was downgraded: list again to see the read lock.
      if (found.size === unknown.length) return sortByCzxid(queue, this.#czxidByName)
    }
  }
}

async function childrenOf(
  zk: BytesClient,
  parent: string,
  limit: Limit,
): Promise<readonly string[]> {
  return (await limit.ifExists(zk.children(parent, limit.call))) ?? []
}
