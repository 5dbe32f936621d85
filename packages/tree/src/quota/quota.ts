/**
 * Quotas limit the number of nodes and the bytes of data in a subtree.
 *
 * A client sets a quota on a path P by creating `/zookeeper/quota` + P + `/zookeeper_limits`. The usage is in the sibling node
 * `zookeeper_stats`. The table mirrors these nodes, so that a write finds its quota without searching the tree.
 *
 * 1. A path has a quota while its limits node exists. The root cannot have one.
 * 2. A node counts towards one quota only: its own, or else that of its nearest ancestor.
 * 3. Usage is known while the stats node exists. Without it, nothing is counted or refused.
 */
import { lastSlash, slash } from '@quorate/protocol/client/path'
import { spanEquals } from '@quorate/protocol/jute/bytes'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { HashedPathMap } from '../store/hashed-path-map.ts'
import { extendHash, finishHash, hashStart, pathHash } from '../store/path-hash.ts'
import type { QuotaText } from './quota-text.ts'

export interface QuotaUse {
  /** The number of nodes, including the quota's own path. */
  readonly count: number
  /** Sum of the nodes' data lengths. */
  readonly bytes: number
}

export interface Quota {
  readonly path: Uint8Array
  readonly limits: QuotaText
  /** Undefined while there is no stats node. */
  readonly use: QuotaUse | undefined
}

/** Which of a quota's two nodes a path is. */
export type QuotaNodeKind = 'limits' | 'stats'

const quotaRoot = utf8Encode('/zookeeper/quota')
const limitsName = utf8Encode('zookeeper_limits')
const statsName = utf8Encode('zookeeper_stats')
const noLimits: QuotaText = { count: -1, bytes: -1 }
const nothing: QuotaUse = { count: 0, bytes: 0 }

/** Whether `bytes[start, end)` is a limits or stats node. {@link quotaPath} returns the path that it applies to. */
export function quotaNodeKind(
  bytes: Uint8Array,
  start: number,
  end: number,
): QuotaNodeKind | undefined {
  const pathStart = start + quotaRoot.length
  if (end <= pathStart || bytes[pathStart] !== slash) return undefined
  if (!spanEquals(quotaRoot, bytes, start, pathStart)) return undefined
  const cut = lastSlash(bytes, start, end)
  // `/zookeeper/quota/zookeeper_limits` would be a quota on the root, which cannot have one.
  if (cut === pathStart) return undefined
  if (spanEquals(limitsName, bytes, cut + 1, end)) return 'limits'
  return spanEquals(statsName, bytes, cut + 1, end) ? 'stats' : undefined
}

/** The path P whose limits or stats node is at `bytes[start, end)`: a view. */
export function quotaPath(bytes: Uint8Array, start: number, end: number): Uint8Array {
  return bytes.subarray(start + quotaRoot.length, lastSlash(bytes, start, end))
}

/** The path of a node of the quota on `path`. */
export function quotaNodePath(path: Uint8Array, kind: QuotaNodeKind): Uint8Array {
  const name = kind === 'limits' ? limitsName : statsName
  const nameAt = quotaRoot.length + path.length + 1
  const bytes = new Uint8Array(nameAt + name.length)
  bytes.set(quotaRoot)
  bytes.set(path, quotaRoot.length)
  bytes[nameAt - 1] = slash
  bytes.set(name, nameAt)
  return bytes
}

interface QuotaEntry extends Quota {
  path: Uint8Array
  limits: QuotaText
  use: QuotaUse | undefined
}

export class QuotaTable {
  readonly #quotas = new HashedPathMap<QuotaEntry>()

  get size(): number {
    return this.#quotas.size
  }

  /**
   * Called when the limits node of `path` is created or its data changes.
   *
   * Compatibility: limits that cannot be parsed are ignored. Apache ZooKeeper, if it enforces quotas, fails writes below such a quota.
   * @param limits undefined when the text cannot be parsed
   */
  setLimits(path: Uint8Array, limits: QuotaText | undefined): void {
    const hash = pathHash(path, 0, path.length)
    const known = this.#quotas.get(hash, path, 0, path.length)
    if (known !== undefined) known.limits = limits ?? noLimits
    else {
      const entry: QuotaEntry = { path, limits: limits ?? noLimits, use: undefined }
      entry.path = this.#quotas.set(hash, path, 0, path.length, entry)
    }
  }

  /** The limits node of `path` was deleted. Returns whether there was one. */
  delete(path: Uint8Array): boolean {
    return this.#quotas.delete(pathHash(path, 0, path.length), path, 0, path.length)
  }

  /** Sets the usage after a recount or a write to the stats node; undefined if that node was deleted. Does nothing without a quota. */
  setUse(path: Uint8Array, use: QuotaUse | undefined): void {
    const entry = this.#quotas.get(pathHash(path, 0, path.length), path, 0, path.length)
    if (entry !== undefined) entry.use = use
  }

  /** The quota on exactly this path. */
  get(path: Uint8Array): Quota | undefined {
    return this.#quotas.get(pathHash(path, 0, path.length), path, 0, path.length)
  }

  /** The quota that applies to the node at `bytes[start, end)`. */
  nearest(bytes: Uint8Array, start: number, end: number): Quota | undefined {
    return this.#nearest(bytes, start, end)
  }

  /** Adds `growth`, which may be negative, to the usage of the node's quota. Returns the quota if its stats node must be rewritten. */
  addUse(bytes: Uint8Array, start: number, end: number, growth: QuotaUse): Quota | undefined {
    const quota = this.#nearest(bytes, start, end)
    if (quota?.use === undefined) return undefined
    quota.use = sum(quota.use, growth)
    return quota
  }

  *[Symbol.iterator](): IterableIterator<Quota> {
    for (const { value } of this.#quotas) yield value
  }

  #nearest(bytes: Uint8Array, start: number, end: number): QuotaEntry | undefined {
    if (this.#quotas.size === 0) return undefined
    const candidates: { readonly hash: number; readonly end: number }[] = []
    let hash = hashStart
    let hashed = start
    for (let at = start + 1; at <= end; at++) {
      if (at < end && bytes[at] !== slash) continue
      hash = extendHash(hash, bytes, hashed, at)
      hashed = at
      if (this.#quotas.mayHave(finishHash(hash)))
        candidates.push({ hash: finishHash(hash), end: at })
    }
    // The deepest first: comparing the paths of all nested quotas would take quadratic time.
    for (let candidate; (candidate = candidates.pop()) !== undefined;) {
      const quota = this.#quotas.get(candidate.hash, bytes, start, candidate.end)
      if (quota !== undefined) return quota
    }
    return undefined
  }
}

/**
 * Whether a change exceeds a hard limit. Soft limits never refuse anything.
 *
 * As in Apache ZooKeeper, a limit is checked whenever its usage changes. A write that shrinks data is therefore refused if the usage stays
 * above a limit that has been lowered.
 * @param pending the usage that changes in flight will add
 */
export function wouldExceed(quota: Quota, growth: QuotaUse, pending: QuotaUse = nothing): boolean {
  if (quota.use === undefined) return false
  const { countHardLimit, byteHardLimit } = quota.limits
  const after = sum(sum(quota.use, pending), growth)
  return (
    (growth.count !== 0 && isAbove(after.count, countHardLimit)) ||
    (growth.bytes !== 0 && isAbove(after.bytes, byteHardLimit))
  )
}

/** Whether a growth has brought the use above a soft limit, or further above it. */
export function isAboveSoftLimit({ use, limits }: Quota, growth: QuotaUse): boolean {
  if (use === undefined) return false
  return (
    (growth.count > 0 && isAbove(use.count, limits.count)) ||
    (growth.bytes > 0 && isAbove(use.bytes, limits.bytes))
  )
}

function isAbove(number: number, limit: number | undefined): boolean {
  return limit !== undefined && limit > -1 && number > limit
}

function sum(a: QuotaUse, b: QuotaUse): QuotaUse {
  return { count: a.count + b.count, bytes: a.bytes + b.bytes }
}
