/**
 * Reads nodes from the ensemble and compares them with the shadow's, because digests cover neither ACLs nor child lists.
 *
 * A read is enclosed by two views of the shadow: one that the server has reached before it, and one that has reached the server's reply.
 * It is compared only if both views agree, so a concurrent write causes no difference.
 */
import { posix } from 'node:path'
import { formatHostPort } from '@quorate/protocol/peer/host-port'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import type { ShadowReplica } from '@quorate/server/shadow-replica'
import type { Tree } from '@quorate/tree/tree'
import type { Client } from '../connection/tool-session.ts'
import { pathsOf } from './digest-comparison.ts'
import {
  isUnchanged,
  mismatchesOf,
  type NodeView,
  type Part,
  partsOf,
  readPart,
  type Reply,
  viewOf,
} from './node-view.ts'
import type { Difference, Observations } from './observations.ts'
import { pause } from './pause.ts'
import { nodesAfter } from './tree-review.ts'

/** Writes are not sampled while this many paths wait. */
const writtenMax = 64

type Replica = Pick<ShadowReplica, 'read' | 'zxid' | 'state'>

export class ReadSampler {
  /** Whether a member may refuse what an ACL allows, as Quorate's grants do. */
  mayHaveGrants = false
  readonly #seen: Observations
  readonly #written = new Set<string>()
  #cursor: Uint8Array | undefined
  #sampleCount = 0

  constructor(seen: Observations) {
    this.#seen = seen
  }

  applied(txn: Uint8Array): void {
    if (this.#written.size >= writtenMax) return
    for (const path of pathsOf(txn).slice(0, writtenMax))
      this.#written.add(path).add(posix.dirname(path))
  }

  async compareNext(zk: Client, replica: Replica, signal: AbortSignal): Promise<void> {
    const path = replica.read((tree) => this.#nextPath(tree))
    // Each server writes its configuration and quota statistics by itself.
    if (path === undefined || path.startsWith('/zookeeper/')) return
    const first = replica.read((tree) => ({ zxid: tree.lastZxid, view: viewOf(tree, path) }))
    if (first === undefined) return
    const { sessionId } = zk
    if (zk.lastZxid < first.zxid) await zk.sync().catch(() => {})
    const isCurrent = zk.lastZxid >= first.zxid
    const parts = partsOf(first.view)
    const replies = await Promise.all(parts.map((part) => readPart(zk, path, part)))
    const { lastZxid, server } = zk
    const isOrdered = isCurrent && zk.sessionId === sessionId && server !== undefined
    while (replica.zxid < lastZxid && replica.state === 'following' && (await pause(5, signal)));
    const last = isOrdered && replica.zxid >= lastZxid && replica.read((tree) => viewOf(tree, path))
    for (const [index, part] of parts.entries()) {
      const outcome = last ? this.#judge(part, [first.view, last], replies[index]!) : 'readsSkipped'
      this.#seen.counts[typeof outcome === 'string' ? outcome : 'reads']++
      if (typeof outcome === 'string') continue
      const message = `A read from ${formatHostPort(server!)} ${outcome.message}.`
      this.#seen.differ({ kind: outcome.kind, path, zxid: `0x${formatZxid(first.zxid)}`, message })
    }
  }

  /** Alternates between recently written nodes and a walk of the whole tree. */
  #nextPath(tree: Tree): string | undefined {
    const [written] = this.#written
    if (this.#sampleCount++ % 2 === 0 && written !== undefined) {
      this.#written.delete(written)
      return written
    }
    const [node] = nodesAfter(tree, this.#cursor)
    this.#cursor = node === undefined ? undefined : tree.znodes.pathCopy(node)
    return node === undefined ? undefined : tree.znodes.pathText(node)
  }

  /** @returns a difference, or the counter of a read without one */
  #judge(
    part: Part,
    views: readonly [NodeView, NodeView],
    reply: Reply,
  ): Pick<Difference, 'kind' | 'message'> | 'reads' | 'readsDenied' | 'readsSkipped' {
    const { content } = views[0]
    if (reply === 'NoAuth') {
      const isWrong = content?.isPublic === true && !this.mayHaveGrants && isUnchanged('acl', views)
      return isWrong
        ? { kind: 'acl', message: "was denied, but the shadow's ACL allows it" }
        : 'readsDenied'
    }
    if (!isUnchanged(part, views)) return 'readsSkipped'
    if (reply === 'NoNode')
      return content
        ? { kind: 'existence', message: 'found no node, but the shadow has one' }
        : 'reads'
    if (typeof reply === 'string') return 'readsSkipped'
    if (!content) return { kind: 'existence', message: 'found a node that the shadow lacks' }
    const names = mismatchesOf(part, views[0], reply)
    return names.length === 0 ? 'reads' : { kind: part, message: `differs in: ${names.join(', ')}` }
  }
}
