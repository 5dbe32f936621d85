/**
 * Finds the containers and TTL nodes that should be deleted (ContainerManager). Only the leader cleans, with ordinary transactions.
 *
 * A container is deleted when it has no children and once had some, or was never used for too long. A TTL node is deleted when it has no
 * children and was not modified for its TTL.
 *
 * 1. Passes are one check interval apart, the first one interval after the start. A pass waits until the previous one has finished.
 * 2. Deletions are limited to `containerMaxPerMinute`, also across passes. After a delay, at most one tick's worth is made up.
 * 3. A pass reads one page at a time, and finishes that page's deletions before it reads the next.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { ttlOf } from '@quorate/tree/store/node-owner'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import type { CleanableScan } from '../cold/cleanable-scan.ts'
import type { ReplicaOptions } from '../replica-options.ts'

/** Bounds the work of one call, so that a high rate does not keep clients waiting. */
const deletionsPerCallMax = 1_000

export class NodeCleaner {
  readonly #tree: Tree
  readonly #options: ReplicaOptions
  readonly #newScan: () => CleanableScan
  /** Undefined between passes. */
  #scan: CleanableScan | undefined
  #nextPassAtMs: number
  /** The paths that the current pass has yet to delete, the next one last. */
  #queue: Uint8Array[] = []
  #nextDeleteAtMs = 0

  /** @param newScan starts a pass over the containers and TTL nodes */
  constructor(tree: Tree, options: ReplicaOptions, nowMs: number, newScan: () => CleanableScan) {
    this.#newScan = newScan
    this.#tree = tree
    this.#options = options
    this.#nextPassAtMs = nowMs + options.containerCheckIntervalMs
  }

  /** When {@link due} has work again, on the monotonic clock. Infinity while a page is being loaded. */
  get nextAtMs(): number {
    if (this.#queue.length > 0) return this.#nextDeleteAtMs
    if (this.#scan === undefined) return this.#nextPassAtMs
    return this.#scan.isWaiting ? Infinity : 0
  }

  /**
   * The paths to delete now.
   * @param nowMs the monotonic clock, for the schedule
   * @param wallMs the time of day, for the ages of nodes
   */
  due(nowMs: number, wallMs: number): readonly Uint8Array[] {
    const { containerMaxPerMinute, tickTimeMs } = this.#options
    if (this.#scan === undefined && nowMs >= this.#nextPassAtMs) this.#startPass(nowMs)
    if (this.#queue.length === 0) this.#findDue(wallMs)
    this.#nextDeleteAtMs = Math.max(this.#nextDeleteAtMs, nowMs - tickTimeMs)
    const paths: Uint8Array[] = []
    while (this.#nextDeleteAtMs <= nowMs && paths.length < deletionsPerCallMax) {
      const path = this.#queue.pop()
      if (path === undefined) break
      // The node may have been used or replaced since the pass found it.
      if (!this.#isStillDue(path, wallMs)) continue
      paths.push(path)
      this.#nextDeleteAtMs += 60_000 / containerMaxPerMinute
    }
    if (this.#queue.length === 0 && this.#scan?.isComplete === true) {
      this.#scan.release()
      this.#scan = undefined
    }
    return paths
  }

  #startPass(nowMs: number): void {
    assertInvariant(this.#scan === undefined && this.#queue.length === 0, 'passes do not overlap')
    const intervalMs = this.#options.containerCheckIntervalMs
    this.#nextDeleteAtMs = Math.max(this.#nextDeleteAtMs, this.#nextPassAtMs)
    this.#nextPassAtMs += intervalMs * (1 + Math.floor((nowMs - this.#nextPassAtMs) / intervalMs))
    this.#scan = this.#newScan()
  }

  #findDue(wallMs: number): void {
    assertInvariant(this.#queue.length === 0, 'a page is finished before the next is read')
    this.#scan?.advance((node) => {
      if (this.#isDue(node, wallMs)) this.#queue.push(this.#tree.znodes.pathCopy(node))
    })
    this.#queue.reverse()
  }

  #isStillDue(path: Uint8Array, wallMs: number): boolean {
    const node = this.#tree.znodes.find(path, 0, path.length)
    return node !== absent && this.#isDue(node, wallMs)
  }

  #isDue(node: number, wallMs: number): boolean {
    const kind = this.#tree.ownerKind(node)
    if (kind === 'container') return this.#isUnused(node, wallMs)
    return kind === 'ttl' && this.#isTtlExpired(node, wallMs)
  }

  #isTtlExpired(node: number, wallMs: number): boolean {
    const { znodes } = this.#tree
    const ttlMs = ttlOf(znodes.ownerHigh(node), znodes.ownerLow(node))
    const isDue = wallMs - znodes.mtime(node) > ttlMs
    return isDue && znodes.childCount(node) === 0
  }

  #isUnused(node: number, wallMs: number): boolean {
    const { znodes } = this.#tree
    if (znodes.childCount(node) > 0) return false
    if (znodes.cversion(node) > 0) return true
    const neverUsedMs = this.#options.containerMaxNeverUsedIntervalMs
    return neverUsedMs !== 0 && wallMs - znodes.mtime(node) > neverUsedMs
  }
}
