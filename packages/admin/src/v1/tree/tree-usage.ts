/**
 * Sums up subtrees in the user's session. The scan is depth-first and reads children in pages, so its memory does not grow with the tree.
 * No measure of a subtree exceeds that of its parent, so the largest subtrees always include their ancestors.
 */
import { setImmediate as nextIteration } from 'node:timers/promises'
import { ZooKeeperError } from '@quorate/client'
import { childPath } from '@quorate/client/nodes/subtree'
import type { Scan } from '../contract/search.ts'
import type { SubtreeUsage, TreeUsage, TreeUsageQuery } from '../contract/tree-usage.ts'
import type { UserClient } from '../users/user-client.ts'
import { ifReadable } from './node-json.ts'
import { readableNodes, type ScannedNode } from './subtree-scan.ts'
import type { SubtreeWatches } from './subtree-watches.ts'

const pageLength = 512
const sliceLength = 64
/** Subtrees that are scanned beside the first one. */
const branchesMax = 8

export class UsageScan {
  readonly #zk: UserClient
  readonly #query: TreeUsageQuery
  readonly #watches: SubtreeWatches
  readonly #signal: AbortSignal
  readonly #nowMs = Date.now()
  readonly #endsAtMs: number
  readonly #scan: Scan = { visitedCount: 0, deniedCount: 0, stoppedBy: null }
  #largest: SubtreeUsage[] = []
  #subtreeCount = 0
  #branchCount = 0
  #failure: { readonly error: unknown } | undefined

  constructor(zk: UserClient, query: TreeUsageQuery, watches: SubtreeWatches, signal: AbortSignal) {
    this.#zk = zk
    this.#query = query
    this.#watches = watches
    this.#signal = signal
    this.#endsAtMs = performance.now() + query.durationMs
  }

  async run(): Promise<TreeUsage> {
    const { path } = this.#query
    const stat = await this.#zk.exists(path)
    if (stat === null) throw new ZooKeeperError('NoNode', { path })
    await this.#sum({ path, stat }, undefined)
    if (this.#failure) throw this.#failure.error
    this.#trim()
    const { unaskedServerIds, isPartial } = this.#watches
    return {
      ...this.#scan,
      nowMs: this.#nowMs,
      subtrees: inPreOrder(this.#largest),
      omittedCount: this.#subtreeCount - this.#largest.length,
      unaskedServerIds,
      areWatchesPartial: isPartial,
    }
  }

  /** Adds a subtree to its parent's totals. Never rejects. */
  async #sum({ path, stat }: ScannedNode, parent: SubtreeUsage | undefined): Promise<void> {
    const isEphemeral = stat.ephemeralOwner !== 0n
    const changedAtMs = stat.mtime
    const isOld = this.#nowMs - changedAtMs >= this.#query.staleMs
    const usage: SubtreeUsage = {
      path,
      depth: parent ? parent.depth + 1 : 0,
      childCount: stat.numChildren,
      nodes: 1,
      bytes: stat.dataLength,
      ephemerals: Number(isEphemeral),
      watches: this.#watches.countByPath.get(path) ?? 0,
      stale: Number(isOld && !isEphemeral && stat.numChildren === 0 && !isSystemNode(path)),
      changedAtMs,
    }
    this.#scan.visitedCount++
    if (stat.numChildren > 0) await this.#sumChildren(usage)
    if (parent) {
      for (const measure of ['nodes', 'bytes', 'ephemerals', 'stale'] as const)
        parent[measure] += usage[measure]
      parent.changedAtMs = Math.max(parent.changedAtMs, usage.changedAtMs)
    }
    if (usage.depth > this.#query.depth) return
    this.#subtreeCount++
    if (this.#largest.push(usage) > 2 * this.#query.limit) this.#trim()
  }

  async #sumChildren(parent: SubtreeUsage): Promise<void> {
    const branches = new Set<Promise<void>>()
    try {
      for await (const paths of this.#childSlices(parent.path))
        for (const node of await readableNodes(this.#zk, paths, this.#scan)) {
          const summed = this.#sum(node, parent)
          if (node.stat.numChildren === 0) continue
          if (this.#branchCount === branchesMax) await summed
          else this.#branch(summed, branches)
        }
    } catch (error) {
      this.#failure ??= { error }
    }
    await Promise.all(branches)
  }

  #branch(summed: Promise<void>, branches: Set<Promise<void>>): void {
    this.#branchCount++
    const branch = summed.finally(() => {
      this.#branchCount--
      branches.delete(branch)
    })
    branches.add(branch)
  }

  async *#childSlices(path: string): AsyncGenerator<string[]> {
    for (let after: string | undefined = ''; after !== undefined && !this.#mustStop();) {
      const options: { after: string; limit: number } = { after, limit: pageLength }
      const page = await ifReadable(this.#zk.childrenPage(path, options))
      const names = page?.children ?? []
      for (let at = 0; at < names.length && !this.#mustStop(); at += sliceLength) {
        yield names.slice(at, at + sliceLength).map((name) => childPath(path, name))
        await nextIteration()
      }
      after = page?.next
    }
  }

  /** Up to half of the places are reserved for the top's children, which the descendants of one large child would otherwise displace. */
  #trim(): void {
    const { sort, limit } = this.#query
    const sorted = this.#largest.toSorted(
      (a, b) => b[sort] - a[sort] || a.depth - b.depth || (a.path < b.path ? -1 : 1),
    )
    const reserved = new Set(
      sorted.filter(({ depth }) => depth === 1).slice(0, Math.floor(limit / 2)),
    )
    let freeCount = limit - reserved.size
    this.#largest = sorted.filter((it) => reserved.has(it) || freeCount-- > 0)
  }

  #mustStop(): boolean {
    if (performance.now() >= this.#endsAtMs) this.#scan.stoppedBy = 'time'
    return this.#scan.stoppedBy !== null || this.#signal.aborted || this.#failure !== undefined
  }
}

function isSystemNode(path: string): boolean {
  return path.startsWith('/zookeeper/')
}

/** @param sorted starts with the top subtree */
function inPreOrder(sorted: readonly SubtreeUsage[]): SubtreeUsage[] {
  const childrenByPath = Map.groupBy(
    sorted.slice(1),
    ({ path }) => path.slice(0, path.lastIndexOf('/')) || '/',
  )
  const from = (usage: SubtreeUsage): SubtreeUsage[] => [
    usage,
    ...(childrenByPath.get(usage.path) ?? []).flatMap(from),
  ]
  return from(sorted[0]!)
}
