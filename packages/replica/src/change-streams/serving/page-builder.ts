/**
 * Builds one page of a stream: the changes after a cursor and then, once there are no more, the next slice of its listing.
 *
 * 1. The page has every visible change between the request's cursor and its own, in order, and no other.
 * 2. During a listing, only the changes of listed paths are sent. Nodes are listed only at the present position, so the reader's copy of
 *    the listed part is exact after each page.
 * 3. A cursor names no path that the reader may not see.
 * 4. A listing descends only through nodes that the reader may read, as a walk with getChildren would.
 * 5. No cursor passes a change of the stream that precedes the reader's grant.
 */
import { ChangePageFlag, ChangeScope } from '@quorate/protocol/client/change-records'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { absent } from '@quorate/tree/store/node-store'
import { comesAfter } from '@quorate/tree/partition/subtree-order'
import { mayBeUnlisted } from '../../access/unlisted-nodes.ts'
import type { JournalPosition } from '../../change-journal/chunk.ts'
import type { JournalReader } from '../../change-journal/journal-reader.ts'
import { sliceNames } from '../../requests/child-indexer.ts'
import {
  blockingReadsOf,
  blockingReadsPerPageMax,
  type ChangeSource,
  type GroupView,
} from './change-source.ts'
import { type Cursor, cursorAt, type Listing } from './cursor.ts'
import type { CursorProblem } from './cursor-check.ts'
import type { PageWriter } from './page-writer.ts'
import { type ReaderAccess, Visibility } from './reader-access.ts'
import { stampedAfter } from './stamp.ts'
import { covers, type StreamScope } from './stream-scope.ts'

export interface PageQuery extends StreamScope {
  readonly view?: GroupView | undefined
}

/** Listing a node takes about as long as reading this much of the journal. */
const listedNodeCostBytes = 1_024
const indexedNameCostBytes = 512

export class PageBuilder implements JournalPosition {
  zxid: Zxid
  digestHigh: number
  digestLow: number
  /** ChangePageFlag bits. */
  flags = 0
  /** The work of reading, as for `ChangeLimits.turnBytes`. */
  costBytes = 0
  /** The nodes after the cursor's last listed path, up to this one, have been passed, and the group's view has skipped them. */
  hiddenUntil: Uint8Array | undefined
  readonly #source: ChangeSource
  readonly #query: PageQuery
  readonly #access: ReaderAccess
  readonly #out: PageWriter
  readonly #readsMax: number
  readonly #indexBudget = { names: sliceNames }
  /** Whether the listing has reached children that are still being indexed. The next page continues with them. */
  #awaitsIndex = false
  #index: number
  #listing: Listing | undefined

  constructor(parts: {
    readonly source: ChangeSource
    readonly query: PageQuery
    /** `CursorCheck` has admitted it. */
    readonly cursor: Cursor
    readonly access: ReaderAccess
    readonly out: PageWriter
  }) {
    const { cursor, source } = parts
    this.zxid = cursor.zxid
    this.digestHigh = cursor.digestHigh
    this.digestLow = cursor.digestLow
    this.hiddenUntil = parts.query.view?.hiddenUntil
    this.#index = cursor.index
    this.#listing = cursor.listing
    this.#source = source
    this.#query = parts.query
    this.#access = parts.access
    this.#out = parts.out
    this.#readsMax = blockingReadsOf(source.tree) + blockingReadsPerPageMax
  }

  /** Continues after the page. */
  get cursor(): Cursor {
    return cursorAt(this, this.#listing, this.#index)
  }

  build(): CursorProblem | undefined {
    const { journal } = this.#source
    const entries = journal.readAfter(this.zxid, (bytes, start, end) =>
      covers(this.#query, bytes, start, end),
    )
    const outcome = this.#addChanges(entries)
    this.costBytes += entries.scannedBytes
    if (this.#out.count > 0) journal.stopBorrowing()
    if (outcome === 'stopped') return undefined
    if (outcome !== 'caught-up') return outcome
    this.zxid = Math.max(this.zxid, journal.end.zxid)
    if (this.#listing === undefined) this.flags = ChangePageFlag.caughtUp
    else if (!this.#isFull() && this.#addNodes(this.#listing)) {
      this.flags = ChangePageFlag.caughtUp | ChangePageFlag.endsListing
      this.#listing = this.hiddenUntil = undefined
    }
    this.costBytes += (sliceNames - this.#indexBudget.names) * indexedNameCostBytes
    return undefined
  }

  #addChanges(entries: JournalReader): 'caught-up' | 'stopped' | CursorProblem {
    const { journal, limits } = this.#source
    const untilZxid = this.#query.view?.untilZxid ?? Infinity
    while (entries.nextEntry()) {
      assertInvariant(
        entries.zxid > this.zxid,
        'a stream never repeats a transaction',
        entries.zxid,
      )
      if (this.#index > 0 && entries.zxid !== this.zxid + 1) return 'foreign'
      if (entries.zxid > untilZxid) return 'stopped'
      this.zxid = entries.zxid - 1
      const end = this.#addTransaction(entries)
      if (end !== undefined) return end
      const isSpent = this.#isFull() || entries.scannedBytes >= limits.scanBytes
      if (isSpent && entries.zxid < journal.lastEntryZxid) return 'stopped'
    }
    // The journal has dropped what it could not read, so the next request is refused.
    if (entries.isBroken) return 'stopped'
    if (this.#index === 0) return 'caught-up'
    return journal.end.zxid > this.zxid ? 'foreign' : 'ahead'
  }

  /** @returns why the page ends within the transaction, if it does */
  #addTransaction(change: JournalReader): 'stopped' | 'before-grant' | undefined {
    const out = this.#out
    const countBefore = out.count
    for (let index = 0; change.nextChange(); index++) {
      if (index < this.#index || !this.#follows(change)) continue
      this.#index = index
      if (this.#access.lackedGrant(change)) return 'before-grant'
      if (this.#hasBlockedEnough()) return 'stopped'
      const visibility = this.#access.visibilityOf(change)
      if (visibility === Visibility.hidden) continue
      // A full page still looks for the next visible change, to know whether its last one ends the transaction.
      if (this.#isFull()) return 'stopped'
      if (this.hiddenUntil !== undefined) this.#reveal(change)
      out.addChange(change, visibility)
      out.addCursor(this, index + 1, this.#listing)
    }
    this.#moveTo(stampedAfter(change))
    if (out.count > countBefore) out.endTransaction(this)
    return undefined
  }

  #follows({ bytes, pathStart, pathEnd }: JournalReader): boolean {
    const query = this.#query
    if (!covers(query, bytes, pathStart, pathEnd)) return false
    const passed = this.hiddenUntil ?? this.#listing?.path
    return passed === undefined || !comesAfter(passed, bytes, pathStart, pathEnd)
  }

  /** A change among the hidden nodes may be visible. The cursor must then cover its path, or another server would list the node again. */
  #reveal({ bytes, pathStart, pathEnd }: JournalReader): void {
    const listing = this.#listing!
    if (comesAfter(listing.path, bytes, pathStart, pathEnd))
      this.#listing = { ...listing, path: new Uint8Array(bytes.subarray(pathStart, pathEnd)) }
  }

  /** @returns whether the listing is complete */
  #addNodes({ scopeHash, path: listed }: Listing): boolean {
    const { tree, limits } = this.#source
    const { view } = this.#query
    const top = view?.listedTop ?? this.#query.path
    const passed = this.hiddenUntil ?? listed
    const after = comesAfter(passed, top, 0, top.length) ? undefined : passed
    let count = 0
    for (const node of tree.znodes.nodesAfter(top, after, this.#descends)) {
      if (this.#awaitsIndex || count === limits.listedNodes || this.#isFull()) return false
      if (count > 0 && this.#hasBlockedEnough()) return false
      this.costBytes += listedNodeCostBytes
      const path = tree.znodes.pathCopy(node)
      const isUnlisted = mayBeUnlisted(path, 0, path.length) && !this.#access.mayRead(node)
      // The cursor cannot name such a node, so a page that had only these would be repeated for ever.
      if (!isUnlisted) count++
      const place = isUnlisted ? 'skip' : (view?.lists(path) ?? 'node')
      if (place === 'stop') return false
      this.hiddenUntil = place === 'skip' ? path : undefined
      if (place === 'skip') continue
      this.#listing = { scopeHash, path }
      this.#out.addExisting(tree, path, this.#access.mayRead(node) ? node : undefined, this.zxid)
      this.#out.addCursor(this, 0, this.#listing)
    }
    return !this.#awaitsIndex
  }

  readonly #descends = (path: Uint8Array): boolean => {
    const { path: top, scope, view } = this.#query
    if (scope === ChangeScope.node) return false
    if (scope === ChangeScope.children && path.length > top.length) return false
    if (view?.lists(path) === 'skip') return false
    const { znodes } = this.#source.tree
    const node = znodes.find(path, 0, path.length)
    if (node === absent || !this.#access.mayRead(node)) return false
    this.#awaitsIndex ||= !znodes.indexChildren(node, this.#indexBudget)
    return !this.#awaitsIndex
  }

  #moveTo({ zxid, digestHigh, digestLow }: JournalPosition): void {
    this.zxid = zxid
    this.digestHigh = digestHigh
    this.digestLow = digestLow
    this.#index = 0
  }

  #isFull(): boolean {
    return this.#out.lengthBytes >= this.#source.limits.pageBytes
  }

  #hasBlockedEnough(): boolean {
    return blockingReadsOf(this.#source.tree) >= this.#readsMax
  }
}
