/**
 * Creates a sequential node, watches it and lists its parent, in one round trip where that is possible.
 *
 * The listing must follow the watch, so that a node that is deleted or cannot be watched is never granted anything. But the watch needs
 * the node's number. A client that has created the parent's last two nodes expects the next number, and sends all three requests at once.
 * If it gets another number, the watch finds no node and the listing is discarded.
 */
import { childPath } from '@quorate/client/nodes/subtree'
import type { BytesClient } from './bytes-client.ts'
import { onDeleted } from './deletion-watches.ts'
import type { Limit } from './limit.ts'
import { OwnNode } from './own-node.ts'
import { curatorPrefix, type ProtectedNode } from './protected-create.ts'

export interface ListedNode {
  readonly node: OwnNode
  /** The children of the node's parent, listed after the node was watched. Undefined if the caller must list them itself. */
  readonly names: Promise<readonly string[] | undefined>
}

interface LastNode {
  readonly sequence: number
  /** Whether the node before it was this client's too. */
  readonly isConsecutive: boolean
}

const sequenceLength = 10
/** Bounds the memory of a client that uses many paths. At the limit, it forgets them all. */
const parentsMax = 1_024

const lastNodesByClient = new WeakMap<BytesClient, Map<string, LastNode>>()

/** @throws ZooKeeperError, or the limit's error; no node is left behind then */
export async function createListed(
  zk: BytesClient,
  wanted: ProtectedNode,
  limit: Limit,
): Promise<ListedNode> {
  const { parent, name, prefixOf = curatorPrefix } = wanted
  const lastByParent = lastNodesByClient.get(zk) ?? new Map<string, LastNode>()
  lastNodesByClient.set(zk, lastByParent)
  const last = lastByParent.get(parent)
  let prefix = ''
  const notePrefix = (uuid: string): string => (prefix = prefixOf(uuid))
  const creating = OwnNode.create(zk, { ...wanted, prefixOf: notePrefix }, limit)
  const names = last?.isConsecutive
    ? watchAndList(zk, parent, prefix + name + numberAfter(last), limit)
    : Promise.resolve(undefined)
  const node = await creating
  const sequence = Number(node.name.slice(-sequenceLength))
  if (last === undefined && lastByParent.size >= parentsMax) lastByParent.clear()
  lastByParent.set(parent, { sequence, isConsecutive: last?.sequence === sequence - 1 })
  // A create that was repeated may have followed the listing.
  return { node, names: names.then((listed) => (listed?.includes(node.name) ? listed : undefined)) }
}

function numberAfter({ sequence }: LastNode): string {
  return String(sequence + 1).padStart(sequenceLength, '0')
}

/** @returns undefined unless the named child exists and is watched */
async function watchAndList(
  zk: BytesClient,
  parent: string,
  name: string,
  limit: Limit,
): Promise<readonly string[] | undefined> {
  let isWatched = true
  const ended = (): void => void (isWatched = false)
  // The node's own listener joins this watch.
  const stop = onDeleted(zk, childPath(parent, name), { deleted: ended, failed: ended })
  const names = await zk.children(parent, limit.call).catch(() => undefined)
  stop()
  return isWatched ? names : undefined
}
