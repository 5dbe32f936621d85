/** Fills an empty tree from a snapshot. */
import type { Acl } from '@quorate/protocol/client/acl'
import { lastSlash } from '@quorate/protocol/client/path'
import { readInt32, readLong } from '@quorate/protocol/jute/bytes'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import {
  type SessionId,
  sessionIdHigh,
  sessionIdLow,
  sessionIdOf,
  type Zxid,
} from '@quorate/protocol/txn/zxid'
import { absent, IntField, LongField } from '../store/node-store.ts'
import type { KeptOutcome, OutcomeTable } from '../outcomes/outcome-table.ts'
import type { OutcomeBounds } from '../outcomes/outcome-walk.ts'
import type { QuotaManager } from '../quota/quota-manager.ts'
import type { TreeLoader } from './snapshot-image.ts'
import { TreeError } from '../tree-error.ts'
import type { TreeState } from '../store/tree-state.ts'
import { TtlLikeSessions } from '../sessions/issued-sessions.ts'

const rootPath = Uint8Array.of(0x2f)
/** The number of nodes that are indexed together. */
const batchNodes = 64

export class StoreLoader implements TreeLoader {
  readonly #state: TreeState
  readonly #quotas: QuotaManager
  readonly #outcomes: OutcomeTable
  /** Adds any missing system nodes after all nodes are loaded. */
  readonly #complete: () => void
  readonly #ttlLikeSessions: TtlLikeSessions
  #outcomeBounds: OutcomeBounds | undefined
  #previous = absent

  constructor(
    state: TreeState,
    quotas: QuotaManager,
    outcomes: OutcomeTable,
    complete: () => void,
  ) {
    this.#state = state
    this.#quotas = quotas
    this.#outcomes = outcomes
    this.#complete = complete
    this.#ttlLikeSessions = new TtlLikeSessions(state)
  }

  addSession(id: SessionId, timeoutMs: number): void {
    this.#state.timeoutMsBySession.set(id, timeoutMs)
    this.#ttlLikeSessions.add(sessionIdHigh(id), sessionIdLow(id))
  }

  addAcl(aclId: number, acl: readonly Acl[]): void {
    this.#state.acls.load(aclId, acl)
  }

  addNode(
    bytes: Uint8Array,
    pathStart: number,
    pathEnd: number,
    dataStart: number,
    dataEnd: number,
    aclId: number,
    statAt: number,
  ): void {
    const state = this.#state
    if (this.#previous % batchNodes === 0) this.#startBatch()
    const parent = this.#parentFor(bytes, pathStart, pathEnd)
    if (!state.acls.has(aclId) && !state.acls.loadLost(aclId)) {
      throw new TreeError(
        'TREE_CORRUPT',
        `the node ${text(bytes, pathStart, pathEnd)} refers to the invalid ACL id ${aclId}`,
      )
    }
    const ownerHigh = readInt32(bytes, statAt + 44)
    const ownerLow = readInt32(bytes, statAt + 48)
    const initial = {
      zxid: readLong(bytes, statAt),
      timeMs: readLong(bytes, statAt + 16),
      ownerHigh,
      ownerLow,
      aclId,
      // A snapshot lists its sessions before its nodes.
      isEphemeral:
        state.looksLikeTtl(ownerHigh, ownerLow) &&
        state.timeoutMsBySession.has(sessionIdOf(ownerHigh, ownerLow)),
    }
    const node =
      parent === absent
        ? state.createNode(absent, rootPath, 0, 1, initial)
        : state.createNode(parent, bytes, pathStart, pathEnd, initial)
    const { nodes } = state
    // A stored tree reuses the record of a path that is already indexed.
    if (node <= this.#previous) throw repeatedNode(nodes.pathText(node))
    nodes.setLong(node, LongField.mzxid, readLong(bytes, statAt + 8))
    nodes.setLong(node, LongField.mtime, readLong(bytes, statAt + 24))
    nodes.setInt(node, IntField.version, readInt32(bytes, statAt + 32))
    nodes.setInt(node, IntField.cversion, readInt32(bytes, statAt + 36))
    nodes.setInt(node, IntField.aversion, readInt32(bytes, statAt + 40))
    nodes.setLong(node, LongField.pzxid, readLong(bytes, statAt + 52))
    state.setData(node, bytes, dataStart, dataStart < 0 ? -2 : dataEnd, -1)
    state.refreshDigest(node)
    this.#previous = node
  }

  loadOutcomes(bounds: OutcomeBounds, entries: Iterable<KeptOutcome>): void {
    this.#outcomeBounds = bounds
    for (const entry of entries) {
      this.#outcomes.restore(entry)
      this.#ttlLikeSessions.add(entry.sessionHigh, entry.sessionLow)
    }
  }

  finish(zxid: Zxid, writtenUntil: Zxid = Infinity): void {
    if (this.#previous === absent)
      throw new TreeError('TREE_CORRUPT', 'the snapshot contains no nodes')
    this.#endBatch()
    this.#complete()
    this.#ttlLikeSessions.markEphemerals()
    this.#state.lastZxid = zxid
    this.#state.exactZxid = writtenUntil
    this.#state.acls.purgeUnreferenced()
    this.#quotas.rebuild()
    if (this.#outcomeBounds === undefined) this.#outcomes.beginWithout(zxid)
    else this.#outcomes.beginWith(this.#outcomeBounds, zxid)
  }

  /** The parent of the node being added; `absent` for the root, which comes first. */
  #parentFor(bytes: Uint8Array, start: number, end: number): number {
    const { nodes } = this.#state
    if (this.#previous === absent) {
      if (start === end) return absent
      throw new TreeError(
        'TREE_CORRUPT',
        `the first node is ${text(bytes, start, end)}; the root, with an empty path, must come first`,
      )
    }
    const cut = lastSlash(bytes, start, end)
    // Snapshots are mostly in pre-order, so the parent is usually the previous node or one of its ancestors.
    const near = cut === -1 ? absent : nodes.findAbove(this.#previous, bytes, start, cut)
    if (near !== absent) return near
    this.#startBatch()
    const parent = nodes.findParent(bytes, start, end)
    if (parent === absent)
      throw new TreeError(
        'TREE_CORRUPT',
        `the node ${text(bytes, start, end)} appears before its parent, or its parent is missing`,
      )
    return parent
  }

  #startBatch(): void {
    this.#endBatch()
    this.#state.nodes.deferIndexing()
  }

  #endBatch(): void {
    const { nodes } = this.#state
    const repeated = nodes.indexDeferred()
    if (repeated !== absent) throw repeatedNode(nodes.pathText(repeated))
  }
}

function repeatedNode(path: string): TreeError {
  return new TreeError('TREE_CORRUPT', `the node "${path}" appears twice`)
}

function text(bytes: Uint8Array, start: number, end: number): string {
  return `"${utf8Decode(bytes, start, end)}"`
}
