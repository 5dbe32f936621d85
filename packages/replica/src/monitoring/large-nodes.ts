/**
 * Warns about values and child lists that approach `jute.maxbuffer`, above which clients fail to write or read them. A node is noticed
 * when it is written, and measured again from time to time until it has shrunk.
 *
 * 1. Only committed transactions are observed.
 * 2. A child list is never read from a store. Its size is estimated unless all of it is in memory.
 * 3. At most {@link nodeCountMax} nodes are followed, and as many are logged in one interval. Others are noticed at a later write.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import type { ServerDriver } from '../composition/server-driver.ts'

export const nodeCountMax = 64
export const logIntervalMs = 600_000
const warningShare = 0.8
/** The reply header and the count of names. */
const listOverheadBytes = 20
/** A list is not measured if it would be small even with names of this length, unless its newest name is longer. */
const longNameBytes = 256

type Part = 'value' | 'children'

interface LargeNode {
  readonly path: Uint8Array
  readonly part: Part
  /** The mean encoded size of a name, for a list that has since left the cache. */
  readonly bytesPerChild: number
  /** While both stay the same, the list has not shrunk. */
  readonly czxid: Zxid
  readonly deleteCount: number
}

type Driver = Pick<ServerDriver, 'monotonicMs' | 'report'>

export class LargeNodes {
  readonly #limitBytes: number
  readonly #warningBytes: number
  readonly #driver: Driver
  /** By part and path, in the order in which they are measured again. */
  readonly #nodeByKey = new Map<string, LargeNode>()
  readonly #loggedAtMsByKey = new Map<string, number>()
  #term: { readonly tree: Tree; readonly stopObserving: () => void } | undefined

  constructor(limitBytes: number, driver: Driver) {
    this.#limitBytes = limitBytes
    this.#warningBytes = warningShare * limitBytes
    this.#driver = driver
  }

  /** The values and child lists that were near the limit when they were last measured. */
  get count(): number {
    return this.#nodeByKey.size
  }

  termStarted(tree: Tree): void {
    const stopObserving = tree.observePaths((_bytes, _start, _end, node) => {
      if (node !== absent) this.#written(tree, node)
    })
    this.#term = { tree, stopObserving }
  }

  termEnded(): void {
    this.#term?.stopObserving()
    this.#term = undefined
  }

  /** Measures one node again, which may take one lookup in the store. */
  ticked(): void {
    for (const [key, atMs] of this.#loggedAtMsByKey)
      if (this.#driver.monotonicMs - atMs >= logIntervalMs) this.#loggedAtMsByKey.delete(key)
    const [oldest] = this.#nodeByKey
    if (oldest === undefined || this.#term === undefined) return
    const [key, known] = oldest
    const { path, part } = known
    const { tree } = this.#term
    this.#nodeByKey.delete(key)
    const node = tree.znodes.find(path, 0, path.length)
    if (node === absent) return
    if (part === 'value') this.#measured(tree, node, part, tree.znodes.dataLength(node))
    else this.#measureList(tree, node, known)
  }

  /** Measures a node that need not have been written. */
  measure(tree: Tree, node: number): void {
    const { znodes } = tree
    this.#measured(tree, node, 'value', znodes.dataLength(node))
    if (znodes.childCount(node) > 0) this.#measureList(tree, node, undefined)
  }

  #written(tree: Tree, node: number): void {
    const { znodes } = tree
    this.#measured(tree, node, 'value', znodes.dataLength(node))
    // The position is still that of the previous transaction, so only a new node is beyond it.
    if (znodes.czxid(node) <= tree.position) return
    const parent = znodes.parent(node)
    const childCount = znodes.childCount(parent)
    const nameBytes = Math.max(longNameBytes, znodes.pathLength(node) - znodes.pathLength(parent))
    if (listOverheadBytes + childCount * (4 + nameBytes) < this.#warningBytes) return
    // Measuring visits every child, so it waits until 3 to 6% of them are new. The cversion counts creates.
    const stride = 1 << Math.max(0, 27 - Math.clz32(childCount))
    if (znodes.cversion(parent) % stride === 0)
      this.#measureList(
        tree,
        parent,
        this.#nodeByKey.get(keyOf('children', znodes.pathText(parent))),
      )
  }

  /**
   * The size is estimated if the list is not in memory, or if it is too large whatever its new names are.
   * @param known the last measurement, if the list is followed
   */
  #measureList(tree: Tree, node: number, known: LargeNode | undefined): void {
    const { znodes, storage } = tree
    const childCount = znodes.childCount(node)
    const hasOnlyGrown =
      known?.czxid === znodes.czxid(node) && known.deleteCount === deleteCountOf(tree, node)
    const isCountable =
      !hasOnlyGrown &&
      storage?.childrenAreCached(node) !== false &&
      5 * childCount < this.#limitBytes
    const estimatedBytes = known ? childCount * known.bytesPerChild : znodes.childListBytes(node)
    const namesBytes = isCountable ? znodes.childListBytesMin(node) - 4 : estimatedBytes
    this.#measured(tree, node, 'children', listOverheadBytes + Math.round(namesBytes))
  }

  #measured(tree: Tree, node: number, part: Part, sizeBytes: number): void {
    if (sizeBytes < this.#warningBytes) return
    const { znodes } = tree
    const path = znodes.pathText(node)
    const key = keyOf(part, path)
    if (this.#nodeByKey.size < nodeCountMax || this.#nodeByKey.has(key)) {
      const bytesPerChild = (sizeBytes - listOverheadBytes) / Math.max(1, znodes.childCount(node))
      this.#nodeByKey.set(key, {
        path: znodes.pathCopy(node),
        part,
        bytesPerChild,
        czxid: znodes.czxid(node),
        deleteCount: deleteCountOf(tree, node),
      })
    }
    if (this.#loggedAtMsByKey.size >= nodeCountMax || this.#loggedAtMsByKey.has(key)) return
    this.#loggedAtMsByKey.set(key, this.#driver.monotonicMs)
    const limitBytes = this.#limitBytes
    const found =
      part === 'value' ? `The value of ${path} has` : `The child list of ${path} has about`
    this.#driver.report({
      level: 'warn',
      code: 'NODE_NEAR_LIMIT',
      message: `${found} ${sizeBytes} bytes, and jute.maxbuffer allows ${limitBytes}. Shrink or split the node before clients fail to read or write it.`,
      fields: { path, part, sizeBytes, limitBytes },
    })
  }
}

function keyOf(part: Part, path: string): string {
  return `${part} ${path}`
}

/** How many children the node has lost. The stored cversion counts only creates. */
function deleteCountOf({ znodes }: Tree, node: number): number {
  return (znodes.cversion(node) - znodes.childCount(node)) | 0
}
