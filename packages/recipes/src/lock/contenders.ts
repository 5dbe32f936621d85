/**
 * The queue of a lock: one ephemeral sequential node per contender, oldest first.
 *
 * 1. A node is at the front when no earlier node blocks it. It stays there as long as it exists, because later nodes have greater numbers,
 *    or greater czxids once the numbers have run out.
 * 2. Each waiter watches only the nearest earlier node that blocks it, so a release does not wake the whole queue.
 * 3. A waiter that gives up, for any reason, deletes its node. If its node is deleted by another client, or lost with a session that is
 *    then renewed, it creates a new one at the end of the queue.
 *
 * Local reads suffice, because a listing made after the waiter's own create shows every earlier node.
 */
import type { Zxid } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { BytesClient } from '../foundation/bytes-client.ts'
import {
  inheritedCzxid,
  needsCzxids,
  readCzxids,
  sortByCzxid,
} from '../foundation/creation-order.ts'
import { untilDeleted } from '../foundation/deletion-watches.ts'
import type { Limit } from '../foundation/limit.ts'
import { isSessionOver } from '../foundation/outcome.ts'
import { OwnNode, underlyingError } from '../foundation/own-node.ts'
import type { ProtectedNode } from '../foundation/protected-create.ts'
import { isLockLost, RecipeError } from '../foundation/recipe-error.ts'
import { type Sequenced, sortSequenced } from '../foundation/sequence.ts'
import { inQueueOrder } from './lock-queue.ts'

export interface Place extends ProtectedNode {
  /** The texts that precede the sequence number in the names of the queue's nodes. */
  readonly kinds: readonly string[]
  /** Whether an earlier node of this kind blocks this one. */
  waitsFor(kind: string): boolean
  /** Called each time the contender's node has been created. */
  readonly onQueued?: () => void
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
  const { untilMoved = (path, part) => untilDeleted(zk, path, part) } = place
  for (;;) {
    const node = await OwnNode.create(zk, place, limit)
    place.onQueued?.()
    const view = new WaiterView(node, place)
    try {
      for (;;) {
        using part = limit.within(node.lost, () => node.lost.reason)
        const blocker = await view.blocker(part)
        place.onListed?.()
        if (blocker === undefined) return node
        await untilMoved(childPath(place.parent, blocker.name), part)
      }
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
  const node = await OwnNode.create(zk, place, limit)
  try {
    if ((await new WaiterView(node, place).blocker(limit)) === undefined) return node
    await limit.join(node.remove())
    return undefined
  } catch (thrown) {
    const error = underlyingError(thrown)
    node.abandon()
    if (limit.isOver || !isLockLost(error)) throw limit.errorOf(error)
    return undefined
  }
}

/** All contenders, in queue order. */
export async function contendersOf(
  zk: BytesClient,
  parent: string,
  kinds: readonly string[],
  limit: Limit,
): Promise<readonly Contender[]> {
  const contenders: Contender[] = []
  const names = await childrenOf(zk, parent, limit)
  const queue = await limit.resultOf(inQueueOrder(zk, parent, names, kinds, limit.call))
  for (const { name } of queue) {
    const path = childPath(parent, name)
    const data = await limit.ifExists(zk.get(path, limit.call))
    if (data === undefined) continue
    contenders.push({ path, id: data === null ? '' : utf8Decode(data, 0, data.length) })
  }
  return contenders
}

/** The queue as one waiter sees it. */
class WaiterView {
  readonly #node: OwnNode
  readonly #place: Place
  /** Names contain a random id, so a name's czxid never changes. */
  readonly #czxidByName = new Map<string, Zxid>()
  /** The first listing, which contains every node that is older than the waiter's. */
  #firstListing: readonly Sequenced[] | undefined

  constructor(node: OwnNode, place: Place) {
    this.#node = node
    this.#place = place
  }

  /** The nearest earlier node that blocks the waiter. @throws RecipeError LockLost if the waiter's node is gone */
  async blocker(limit: Limit): Promise<Sequenced | undefined> {
    const node = this.#node
    const queue = await this.#read(limit)
    const own = queue.findIndex(({ name }) => name === node.name)
    node.check()
    if (own < 0) {
      const message = `The lock node ${node.path} was deleted while waiting. Acquire the lock again.`
      throw new RecipeError('LockLost', { path: node.path, message })
    }
    if (isSimulated()) assertInvariant(queue[own]?.name === node.name, 'a waiter is in its queue')
    const blocker = queue.slice(0, own).findLast(({ kind }) => this.#place.waitsFor(kind))
    if (blocker === undefined) await node.confirm(limit)
    return blocker
  }

  /** The queue in order. Nodes after the waiter's may be omitted. */
  async #read(limit: Limit): Promise<readonly Sequenced[]> {
    const { zk } = this.#node
    const { parent, kinds } = this.#place
    for (;;) {
      const queue = sortSequenced(await childrenOf(zk, parent, limit), kinds)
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
