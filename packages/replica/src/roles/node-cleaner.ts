/**
 * Finds the containers and TTL nodes that are due for deletion (ContainerManager). Only the leader cleans, with ordinary transactions.
 *
 * A container is due when it has no children and once had some, or was never used for too long. A TTL node is due when it has no
 * children and was not modified for its TTL.
 *
 * 1. Passes are one check interval apart, the first one interval after the start. A pass waits until the previous one has finished.
 * 2. Deletions follow a schedule of `containerMaxPerMinute`, also across passes. A late call catches up on one tick at most.
 */
import { absent, IntField, LongField, ttlOf, type Tree } from '@quorate/tree'
import type { ReplicaOptions } from '../replica-options.ts'

/** Bounds the work of one call, so that a high rate does not keep clients waiting. */
const deletionsPerCallMax = 1_000

export class NodeCleaner {
  readonly #tree: Tree
  readonly #options: ReplicaOptions
  #nextPassAtMs: number
  /** The paths that the current pass has yet to delete, the next one last. */
  #queue: Uint8Array[] = []
  #nextDeleteAtMs = 0

  constructor(tree: Tree, options: ReplicaOptions, nowMs: number) {
    this.#tree = tree
    this.#options = options
    this.#nextPassAtMs = nowMs + options.containerCheckIntervalMs
  }

  /** When {@link due} has work again, on the monotonic clock. */
  get nextAtMs(): number {
    return this.#queue.length > 0 ? this.#nextDeleteAtMs : this.#nextPassAtMs
  }

  /**
   * The paths to delete now.
   * @param nowMs the monotonic clock, for the schedule
   * @param wallMs the time of day, for the ages of nodes
   */
  due(nowMs: number, wallMs: number): readonly Uint8Array[] {
    const { containerMaxPerMinute, tickTimeMs } = this.#options
    if (this.#queue.length === 0 && nowMs >= this.#nextPassAtMs) this.#startPass(nowMs, wallMs)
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
    return paths
  }

  #startPass(nowMs: number, wallMs: number): void {
    const intervalMs = this.#options.containerCheckIntervalMs
    this.#nextDeleteAtMs = Math.max(this.#nextDeleteAtMs, this.#nextPassAtMs)
    this.#nextPassAtMs += intervalMs * (1 + Math.floor((nowMs - this.#nextPassAtMs) / intervalMs))
    this.#queue = this.#find(wallMs).toReversed()
  }

  #isStillDue(path: Uint8Array, wallMs: number): boolean {
    const node = this.#tree.nodes.find(path, 0, path.length)
    if (node === absent) return false
    const { containers, ttlNodes } = this.#tree
    return (
      (containers.has(node) && this.#isUnused(node, wallMs)) ||
      (ttlNodes.has(node) && this.#isOutlived(node, wallMs))
    )
  }

  #find(wallMs: number): Uint8Array[] {
    const { nodes, containers, ttlNodes } = this.#tree
    const paths: Uint8Array[] = []
    for (const node of containers)
      if (this.#isUnused(node, wallMs)) paths.push(nodes.pathCopy(node))
    for (const node of ttlNodes)
      if (this.#isOutlived(node, wallMs)) paths.push(nodes.pathCopy(node))
    return paths
  }

  #isOutlived(node: number, wallMs: number): boolean {
    const { nodes } = this.#tree
    const ttlMs = ttlOf(nodes.int(node, IntField.ownerHigh), nodes.int(node, IntField.ownerLow))
    const isDue = wallMs - nodes.long(node, LongField.mtime) > ttlMs
    return isDue && nodes.int(node, IntField.firstChild) === absent
  }

  #isUnused(node: number, wallMs: number): boolean {
    const { nodes } = this.#tree
    if (nodes.int(node, IntField.firstChild) !== absent) return false
    if (nodes.int(node, IntField.cversion) > 0) return true
    const neverUsedMs = this.#options.containerMaxNeverUsedIntervalMs
    return neverUsedMs !== 0 && wallMs - nodes.long(node, LongField.mtime) > neverUsedMs
  }
}
