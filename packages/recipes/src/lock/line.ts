/**
 * The line in front of a lock: one ephemeral sequential node for each who wants it, the one created first in front.
 *
 * 1. A node is at the front when nobody that it waits for stands before it. It stays there as long as it exists: later
 *    nodes have greater numbers, or greater czxids once the numbers have run out.
 * 2. Everybody waits for the deletion of one node, the last one before it that is in its way; so a release wakes one.
 * 3. Who gives up waiting, for whatever reason, takes its node away; who finds its node taken away by somebody else, or
 *    gone with a session that another one follows, takes a new one, at the end.
 *
 * A list that was read after one's own node was created shows every node that was created before, so that local reads
 * will do.
 */
import { childPath, type Zxid } from '@quorate/client/core'
import type { BytesClient } from '../foundation/bytes-client.ts'
import {
  type CzxidByName,
  inheritedCzxid,
  needsCzxids,
  readCzxids,
  sortByCzxid,
} from '../foundation/creation-order.ts'
import { untilDeleted } from '../foundation/deletion-watches.ts'
import type { Limit } from '../foundation/limit.ts'
import { codeOf, isSessionOver } from '../foundation/outcome.ts'
import { OwnNode } from '../foundation/own-node.ts'
import type { ProtectedNode } from '../foundation/protected-create.ts'
import { isLockLost, RecipeError } from '../foundation/recipe-error.ts'
import { type Sequenced, sortSequenced } from '../foundation/sequence.ts'

export interface Place extends ProtectedNode {
  /** What the names of all that stand in the line have before their number. */
  readonly kinds: readonly string[]
  /** Whether a node of this kind, further ahead, is waited for. */
  waitsFor(kind: string): boolean
  /** Told whenever there is a node in the line. */
  readonly stood?: () => void
  /** Waits until the line may have moved. Default: until the node that is in the way is deleted. */
  readonly untilMoved?: (inTheWay: string, limit: Limit) => Promise<void>
}

/** A client that holds or waits for a lock, lease or leadership. */
export interface Contender {
  /** The path of the client's node. */
  readonly path: string
  /** The `id` option that the client passed, or '' if it passed none. */
  readonly id: string
}

/**
 * Stands in the line until the front is reached.
 * @throws ZooKeeperError, or the limit's error
 */
export async function reachFront(zk: BytesClient, place: Place, limit: Limit): Promise<OwnNode> {
  const { untilMoved = (path, part) => untilDeleted(zk, path, part) } = place
  for (;;) {
    const node = await OwnNode.create(zk, place, limit)
    place.stood?.()
    const view = new WaiterView(node, place)
    try {
      for (;;) {
        using part = limit.within(node.lost, () => node.lost.reason)
        const inTheWay = await view.blocker(part)
        if (inTheWay === undefined) return node
        await untilMoved(childPath(place.parent, inTheWay.name), part)
      }
    } catch (error) {
      node.abandon()
      // A client that has no new session says so when the next node is created.
      const isPlaceLost = isLockLost(error) || isSessionOver(error)
      if (limit.isOver || !isPlaceLost) throw limit.errorOf(error)
    }
  }
}

/** Stands in the line for a look: undefined, and no longer in the line, if there is somebody to wait for. */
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
  } catch (error) {
    node.abandon()
    if (limit.isOver || !isLockLost(error)) throw limit.errorOf(error)
    return undefined
  }
}

/** Everybody in the line, in order. */
export async function contendersOf(
  zk: BytesClient,
  parent: string,
  kinds: readonly string[],
  limit: Limit,
): Promise<readonly Contender[]> {
  const { platform } = zk.world
  const contenders: Contender[] = []
  let line = sortSequenced(await childrenOf(zk, parent, limit), kinds)
  if (needsCzxids(line)) line = sortByCzxid(line, await czxidsOf(zk, parent, line, limit))
  for (const { name } of line) {
    const path = childPath(parent, name)
    try {
      const data = await zk.get(path, limit.call)
      contenders.push({ path, id: data === null ? '' : platform.utf8Decode(data, 0, data.length) })
    } catch (error) {
      if (codeOf(error) !== 'NoNode') throw limit.errorOf(error)
    }
  }
  return contenders
}

/** The line as one waiter sees it. */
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
    const line = await this.#read(limit)
    const own = line.findIndex(({ name }) => name === node.name)
    node.check()
    if (own < 0) {
      const message = `The lock node ${node.path} was deleted while waiting. Acquire the lock again.`
      throw new RecipeError('LockLost', { path: node.path, message })
    }
    return line.slice(0, own).findLast(({ kind }) => this.#place.waitsFor(kind))
  }

  /** The line in order. Nodes after the waiter's may be omitted. */
  async #read(limit: Limit): Promise<readonly Sequenced[]> {
    const { zk } = this.#node
    const { parent, kinds } = this.#place
    for (;;) {
      const line = sortSequenced(await childrenOf(zk, parent, limit), kinds)
      this.#firstListing ??= line
      if (!needsCzxids(line)) return line
      const firstNames = new Set(this.#firstListing.map(({ name }) => name))
      const unknown = line.filter(
        ({ name }) =>
          !this.#czxidByName.has(name) &&
          (firstNames.has(name) || inheritedCzxid(name) !== undefined),
      )
      const found = await czxidsOf(zk, parent, unknown, limit)
      for (const [name, czxid] of found) this.#czxidByName.set(name, czxid)
      // A node that has just disappeared may be a write lock that was downgraded: list again to see the read lock.
      if (found.size === unknown.length) return sortByCzxid(line, this.#czxidByName)
    }
  }
}

async function czxidsOf(
  zk: BytesClient,
  parent: string,
  nodes: readonly Sequenced[],
  limit: Limit,
): Promise<CzxidByName> {
  const names = nodes.map(({ name }) => name)
  try {
    return await readCzxids(zk, parent, names, limit.call)
  } catch (error) {
    throw limit.errorOf(error)
  }
}

async function childrenOf(
  zk: BytesClient,
  parent: string,
  limit: Limit,
): Promise<readonly string[]> {
  try {
    return await zk.children(parent, limit.call)
  } catch (error) {
    if (codeOf(error) === 'NoNode') return []
    throw limit.errorOf(error)
  }
}
