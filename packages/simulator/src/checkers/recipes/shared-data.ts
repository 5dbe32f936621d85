import type { CommittedTree } from '../../history/committed-tree.ts'
import type {
  Copied,
  Counted,
  NumberTaken,
  Observation,
  Settled,
  TakeEnded,
} from '../../history/observation.ts'
import type { TreeView } from '../../history/tree-view.ts'
import { formatZxid } from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

interface Items {
  readonly offered: Set<string>
  readonly put: Set<string>
  /** For each item, the client that definitely took it. */
  readonly takenBy: Map<string, string>
  /** Items that were taken, but not definitely by the client that reported them. */
  readonly inDoubt: Set<string>
  /** The number of takes with an unknown result, because the process was killed or its session was lost. */
  lostTakeCount: number
  openTakeCounts: Map<string, number>
}

/** The increments of a counter. */
interface Increments {
  /** The values returned by the increments that definitely succeeded. */
  readonly values: Set<number>
  unsureCount: number
}

/**
 * The data recipes keep their guarantees.
 *
 * 1. No queue item is taken twice, or taken without having been put.
 * 2. At the end, each item that was definitely put is in the queue or was taken. One item may be missing for each take with an unknown
 *    result, such as a take in flight when its process was killed. An item that was definitely taken is not in the queue.
 * 3. No two increments of a counter return the same value. The final value is at least the number of definite increments, and at most the
 *    number of possible ones.
 * 4. A cache that reports being exact equals the tree at its zxid.
 * 5. No number is assigned twice, and each client receives its numbers in ascending order.
 */
export class SharedData implements Checker {
  readonly name = 'shared-data'
  readonly reads: Checker['reads'] = [
    'itemOffered',
    'itemPut',
    'takeBegun',
    'takeEnded',
    'counted',
    'numberTaken',
    'copied',
    'dataClientEnded',
    'settled',
  ]
  readonly #committed: CommittedTree
  readonly #itemsByQueue = new Map<string, Items>()
  readonly #incrementsByPath = new Map<string, Increments>()
  /** The number of increments, across all counters, that may have been in flight when their processes were killed. */
  #openCount = 0
  readonly #takenNumbers = new Set<number>()
  readonly #lastNumberByTaker = new Map<string, number>()

  constructor(committed: CommittedTree) {
    this.#committed = committed
  }

  observe(observation: Observation): string | undefined {
    switch (observation.type) {
      case 'itemOffered':
        this.#items(observation.queue).offered.add(observation.item)
        return undefined
      case 'itemPut':
        this.#items(observation.queue).put.add(observation.item)
        return undefined
      case 'takeBegun':
        this.#open(observation.queue, observation.client, 1)
        return undefined
      case 'takeEnded':
        return this.#taken(observation)
      case 'counted':
        return this.#counted(observation)
      case 'numberTaken':
        return this.#numberTaken(observation)
      case 'copied':
        return this.#copied(observation)
      case 'dataClientEnded':
        return this.#ended(observation.client)
      case 'settled':
        return this.#settled(observation)
      default:
        return undefined
    }
  }

  #items(queue: string): Items {
    let items = this.#itemsByQueue.get(queue)
    if (items === undefined) {
      items = {
        offered: new Set(),
        put: new Set(),
        takenBy: new Map(),
        inDoubt: new Set(),
        lostTakeCount: 0,
        openTakeCounts: new Map(),
      }
      this.#itemsByQueue.set(queue, items)
    }
    return items
  }

  #open(queue: string, client: string, by: 1 | -1): void {
    const { openTakeCounts } = this.#items(queue)
    openTakeCounts.set(client, (openTakeCounts.get(client) ?? 0) + by)
  }

  /** A killed process may also have incremented a counter without reporting it. */
  #ended(client: string): undefined {
    this.#openCount++
    for (const items of this.#itemsByQueue.values()) {
      items.lostTakeCount += items.openTakeCounts.get(client) ?? 0
      items.openTakeCounts.delete(client)
    }
    return undefined
  }

  #taken({ client, queue, item, isSure }: TakeEnded): string | undefined {
    const items = this.#items(queue)
    this.#open(queue, client, -1)
    if (item === undefined) {
      // If an abandoned take has begun to remove an item, the item is kept for the next take of the same session.
      if (!isSure) items.lostTakeCount++
      return undefined
    }
    if (!items.offered.has(item)) return `${client} took ${item}, which was never put`
    if (!isSure) {
      items.inDoubt.add(item)
      return undefined
    }
    const other = items.takenBy.get(item)
    items.takenBy.set(item, client)
    return other === undefined ? undefined : `${item} was taken by ${other} and by ${client}`
  }

  #counted({ client, path, after }: Counted): string | undefined {
    const increments = this.#incrementsByPath.get(path) ?? { values: new Set(), unsureCount: 0 }
    this.#incrementsByPath.set(path, increments)
    if (after === undefined) increments.unsureCount++
    else if (increments.values.has(after))
      return `${client} incremented ${path} to ${after}, a value that an earlier increment returned`
    else increments.values.add(after)
    return undefined
  }

  #numberTaken({ taker, number }: NumberTaken): string | undefined {
    if (this.#takenNumbers.has(number))
      return `${taker} is given ${number}, which was already assigned`
    this.#takenNumbers.add(number)
    const last = this.#lastNumberByTaker.get(taker) ?? -1
    this.#lastNumberByTaker.set(taker, number)
    return number > last ? undefined : `${taker} is given ${number} after ${last}`
  }

  #copied({ client, root, zxid, values }: Copied): string | undefined {
    const at = `the cache of ${client} at ${formatZxid(zxid)}`
    const childCounts = new Map<string, number>()
    for (const [path, value] of values) {
      const node = this.#committed.nodeAt(path, zxid)
      if (node === undefined) return `${at} has ${path}, which does not exist`
      if ((node.data ?? '') !== value)
        return `${at} has ${value} in ${path}, which holds ${node.data}`
      const parent = path.slice(0, path.lastIndexOf('/'))
      childCounts.set(parent, (childCounts.get(parent) ?? 0) + 1)
    }
    if (values.size === 0 && this.#committed.nodeAt(root, zxid) !== undefined)
      return `${at} is empty, but ${root} exists`
    for (const path of values.keys()) {
      const { childCount } = this.#committed.nodeAt(path, zxid)!
      const copied = childCounts.get(path) ?? 0
      if (copied !== childCount) return `${at} has ${copied} of ${childCount} children of ${path}`
    }
    return undefined
  }

  #settled({ server, view }: Settled): string | undefined {
    for (const [queue, items] of this.#itemsByQueue) {
      const problem = queueProblem(queue, items, view)
      if (problem !== undefined) return `on ${server}, ${problem}`
    }
    for (const [path, { values, unsureCount }] of this.#incrementsByPath) {
      const value = numberIn(view.nodes.get(path)?.data ?? '0')
      const most = values.size + unsureCount + this.#openCount
      if (value < values.size || value > most)
        return `on ${server}, ${path} is at ${value}, after ${values.size} to ${most} increments`
    }
    return undefined
  }
}

/** Parses a counter stored as text or as big-endian bytes. A run's values are small, so the binary form starts with a zero byte. */
function numberIn(data: string): number {
  if (!data.startsWith('\0')) return Number(data)
  let value = 0
  for (let at = 0; at < data.length; at++) value = value * 256 + data.charCodeAt(at)
  return value
}

function queueProblem(queue: string, items: Items, view: TreeView): string | undefined {
  const waiting = new Set<string>()
  for (const [path, { data }] of view.nodes)
    if (path.startsWith(`${queue}/`) && /-\d{10}$/.test(path) && !path.includes('/taken/'))
      waiting.add(data ?? '')
  for (const item of waiting)
    if (items.takenBy.has(item)) return `${item} is still in ${queue} but was taken`
  const missing = [...items.put].filter(
    (item) => !waiting.has(item) && !items.takenBy.has(item) && !items.inDoubt.has(item),
  )
  return missing.length <= items.lostTakeCount
    ? undefined
    : `${missing.length} items of ${queue} are lost, starting with ${missing[0]}, but only ${items.lostTakeCount} takes are in doubt`
}
