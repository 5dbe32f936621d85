/** A bounded, breadth-first scan of a subtree in the user's session. It does not enter a node that the user may not read. */
import { type Stat, ZooKeeperError } from '@quorate/client'
import { childPath } from '@quorate/client/nodes/subtree'
import { unless } from '@quorate/client/zookeeper-error'
import type { Scan } from '../contract/search.ts'
import type { UserClient } from '../users/user-client.ts'
import { ifReadable } from './node-json.ts'

export interface Visitor {
  /** Whether the scan has found as much as was asked for. */
  isFull(): boolean
  children(path: string, names: Iterable<string>, count: number): Promise<void>
  /** Called for readable nodes, including the root. */
  nodes?(nodes: readonly ScannedNode[]): Promise<void>
}

export interface ScannedNode {
  readonly path: string
  readonly stat: Stat
}

export interface ScanLimits {
  readonly nodesMax: number
  readonly durationMs: number
}

const defaultLimits: ScanLimits = { nodesMax: 100_000, durationMs: 5000 }
const readsInFlightMax = 128
/** The children of a wider node are visited last, so that they do not use up the limits. */
const narrowChildrenMax = 10_000

export class SubtreeScan {
  readonly #zk: UserClient
  readonly #visitor: Visitor
  readonly #nodesMax: number
  readonly #endsAtMs: number
  readonly #result: Scan = { visitedCount: 0, deniedCount: 0, stoppedBy: null }
  readonly #narrow: ScannedNode[] = []
  readonly #wide: ScannedNode[] = []

  constructor(zk: UserClient, visitor: Visitor, limits = defaultLimits) {
    this.#zk = zk
    this.#visitor = visitor
    this.#nodesMax = limits.nodesMax
    this.#endsAtMs = performance.now() + limits.durationMs
  }

  async run(root: string): Promise<Scan> {
    const stat = await this.#zk.exists(root)
    if (stat === null) throw new ZooKeeperError('NoNode', { path: root })
    this.#result.visitedCount++
    await this.#found([{ path: root, stat }])
    while (this.#narrow.length + this.#wide.length > 0 && !this.#mustStop())
      await this.#expand(this.#nextParents())
    // The visitor may have had to leave out results of the last step.
    if (this.#visitor.isFull()) this.#result.stoppedBy = 'results'
    return this.#result
  }

  #nextParents(): ScannedNode[] {
    if (this.#narrow.length === 0) return this.#wide.splice(0, 1)
    let count = 0
    let childCount = 0
    while (
      count < Math.min(this.#narrow.length, readsInFlightMax) &&
      childCount < narrowChildrenMax
    )
      childCount += this.#narrow[count++]!.stat.numChildren
    return this.#narrow.splice(0, count)
  }

  async #expand(parents: readonly ScannedNode[]): Promise<void> {
    const lists = await Promise.all(
      parents.map(({ path }) => ifReadable(this.#zk.lazyChildren(path))),
    )
    let batch: string[] = []
    for (const [index, list] of lists.entries()) {
      if (list === undefined) continue
      if (this.#mustStop()) return
      const { path } = parents[index]!
      await this.#visitor.children(path, list.names, list.stat.numChildren)
      for (const name of list.names) {
        if (this.#result.visitedCount >= this.#nodesMax) {
          this.#result.stoppedBy = 'nodes'
          break
        }
        this.#result.visitedCount++
        if (batch.push(childPath(path, name)) < readsInFlightMax) continue
        await this.#visit(batch)
        batch = []
        if (this.#mustStop()) return
      }
    }
    await this.#visit(batch)
  }

  async #visit(paths: readonly string[]): Promise<void> {
    await this.#found(await readableNodes(this.#zk, paths, this.#result))
  }

  async #found(nodes: readonly ScannedNode[]): Promise<void> {
    for (const node of nodes) {
      const { numChildren } = node.stat
      if (numChildren > narrowChildrenMax) this.#wide.push(node)
      else if (numChildren > 0) this.#narrow.push(node)
    }
    // Values are read in groups of about a megabyte.
    let group: ScannedNode[] = []
    let bytes = 0
    for (const node of nodes) {
      group.push(node)
      bytes += node.stat.dataLength
      if (bytes < 1_048_576 && node !== nodes.at(-1)) continue
      if (this.#mustStop()) return
      await this.#visitor.nodes?.(group)
      group = []
      bytes = 0
    }
  }

  #mustStop(): boolean {
    if (this.#visitor.isFull()) return true
    if (performance.now() < this.#endsAtMs) return false
    this.#result.stoppedBy = 'time'
    return true
  }
}

/** Leaves out absent nodes, and counts in `scan` those that the user may not read. */
export async function readableNodes(
  zk: UserClient,
  paths: readonly string[],
  scan: Scan,
): Promise<ScannedNode[]> {
  const nodes = await Promise.all(
    paths.map(async (path) => {
      const stat = await unless(zk.exists(path), 'NoAuth')
      if (stat === undefined) scan.deniedCount++
      return stat ? [{ path, stat }] : []
    }),
  )
  return nodes.flat()
}
