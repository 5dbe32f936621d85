/**
 * Imports batches of nodes (pages) into a subtree that moves between consensus groups (a unit), and deletes (purges) such subtrees.
 *
 * 1. No watch fires, and no counter of a parent changes: a page brings each node's Stat as the source has it.
 * 2. The result depends only on the tree's contents, not on the order of siblings in memory, so all replicas agree.
 * 3. Entries outside the unit, and nodes whose parent is missing, are ignored. The comparison of digests detects an incomplete copy.
 */
import { slash } from '@quorate/protocol/client/path'
import { PageReader } from '@quorate/protocol/txn/partition-txn'
import { openAclId } from '../acl/acl-table.ts'
import type { QuotaManager } from '../quota/quota-manager.ts'
import { childPath } from '../store/child-lists.ts'
import { absent, IntField, LongField, noBytes, rootNode } from '../store/node-store.ts'
import type { TreeState } from '../store/tree-state.ts'
import { blankRecord, readPersistedStat } from '../stored/format/node-record.ts'
import { isWithin } from './subtree-order.ts'

const placeholder = { zxid: 0, timeMs: 0, ownerHigh: 0, ownerLow: 0, aclId: openAclId }
const namesPerRead = 512

export class UnitImporter {
  readonly #state: TreeState
  readonly #quotas: QuotaManager
  readonly #stat = blankRecord()

  constructor(state: TreeState, quotas: QuotaManager) {
    this.#state = state
    this.#quotas = quotas
  }

  import(unit: Uint8Array, page: Uint8Array): void {
    const entry = new PageReader(page)
    while (entry.next()) {
      const { pathStart, pathEnd } = entry
      if (!isWithin(unit, page, pathStart, pathEnd)) continue
      if (entry.exists) {
        if (pathEnd - pathStart === unit.length) this.#addAncestors(unit)
        this.#put(page, entry)
        continue
      }
      const node = this.#state.nodes.find(page, pathStart, pathEnd)
      if (node === absent) continue
      this.#removeBelow(node, Infinity)
      this.#state.deleteNode(node)
    }
    this.#quotas.recountWithin(unit)
  }

  /** Deletes at most `count` nodes below the top node. If none is left then, the top node is emptied or deleted. */
  purge(unit: Uint8Array, count: number, keepsTop: boolean): void {
    const state = this.#state
    const top = state.nodes.find(unit, 0, unit.length)
    if (top === absent) return
    this.#removeBelow(top, count)
    if (state.nodes.int(top, IntField.childCount) === 0) {
      if (keepsTop) {
        state.setData(top, noBytes, 0, -1, -1)
        state.refreshDigest(top)
      } else this.#removeWithPlaceholders(top)
    }
    this.#quotas.recountWithin(unit)
  }

  #put(page: Uint8Array, entry: PageReader): void {
    const state = this.#state
    const { nodes } = state
    const { pathStart, pathEnd, isEphemeral } = entry
    const parent = nodes.findParent(page, pathStart, pathEnd)
    if (parent === absent) return
    const stat = this.#stat
    readPersistedStat(page, entry.statAt, stat)
    const aclId = state.acls.internVector(page, entry.aclStart, entry.statAt)
    const { czxid, ctime, ownerHigh, ownerLow } = stat
    const initial = { zxid: czxid, timeMs: ctime, ownerHigh, ownerLow, aclId, isEphemeral }
    let node = nodes.find(page, pathStart, pathEnd)
    if (node === absent) node = state.createNode(parent, page, pathStart, pathEnd, initial)
    else state.replaceInitialStat(node, initial)
    nodes.setLong(node, LongField.mzxid, stat.mzxid)
    nodes.setLong(node, LongField.mtime, stat.mtime)
    nodes.setLong(node, LongField.pzxid, stat.pzxid)
    nodes.setInt(node, IntField.version, stat.version)
    nodes.setInt(node, IntField.cversion, stat.cversion)
    nodes.setInt(node, IntField.aversion, stat.aversion)
    state.setData(node, page, entry.dataStart, entry.dataEnd, -1)
    state.refreshDigest(node)
  }

  #addAncestors(unit: Uint8Array): void {
    const state = this.#state
    let parent = rootNode
    for (let end = unit.indexOf(slash, 1); end > 0; end = unit.indexOf(slash, end + 1)) {
      const known = state.nodes.find(unit, 0, end)
      if (known !== absent) parent = known
      else {
        parent = state.createNode(parent, unit, 0, end, placeholder)
        state.setData(parent, noBytes, 0, -1, -1)
        state.refreshDigest(parent)
      }
    }
  }

  #removeWithPlaceholders(top: number): void {
    const { nodes } = this.#state
    let node = top
    do {
      const parent = nodes.int(node, IntField.parent)
      this.#state.deleteNode(node)
      node = parent
    } while (
      node !== rootNode &&
      nodes.int(node, IntField.childCount) === 0 &&
      nodes.long(node, LongField.czxid) === 0
    )
  }

  /** Deletes leaves first, in the order of their names. Not recursive: a tree can be deeper than the stack. */
  #removeBelow(top: number, countMax: number): void {
    const { nodes, lists } = this.#state
    const levels: { node: number; names: Uint8Array[]; after?: Uint8Array }[] = [
      { node: top, names: [] },
    ]
    for (let left = countMax; left > 0;) {
      const level = levels.at(-1)!
      if (nodes.int(level.node, IntField.childCount) === 0) {
        if (levels.length === 1) return
        this.#state.deleteNode(levels.pop()!.node)
        left--
        continue
      }
      if (level.names.length === 0)
        level.names = lists.names(level.node, level.after, namesPerRead).toReversed()
      level.after = level.names.pop()!
      const path = childPath(nodes.pathCopy(level.node), level.after)
      levels.push({ node: nodes.find(path, 0, path.length), names: [] })
    }
  }
}
