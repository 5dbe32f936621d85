/**
 * Builds one page of a subtree's history, by reading the journal backwards (ADR 63).
 *
 * 1. A state is shown only if its own ACL and the node's latest one allow reading. Other users' password hashes need ADMIN under both.
 * 2. A change that the reader may not learn of is never left out silently: the page is marked as denied.
 * 3. A page is complete only if the journal has every change since the requested time.
 */
import {
  ChangeFlag,
  ChangeScope,
  ChangeStatus,
  ChangeType,
  decode,
  emptySubtreePage,
  Perms,
  stat,
  statLength,
  type SubtreePage,
  type SubtreeRecord,
  utf8Encode,
} from '@quorate/protocol'
import { maskDigests } from '@quorate/tree'
import { isWithin } from '@quorate/tree/internal'
import { DeletedTypes, unknownType } from '../../change-journal/deleted-types.ts'
import type { JournalReader } from '../../change-journal/journal-reader.ts'
import { blockingReadsOf, blockingReadsPerPageMax, type ChangeSource } from './change-source.ts'
import { encodeHistoryCursor, type HistoryCursor } from './cursor.ts'
import type { CursorProblem } from './cursor-check.ts'
import { type HistoryQuery, noStat, recordBytes } from './history-builder.ts'
import { ReaderAccess } from './reader-access.ts'
import { stampedAfter } from './stamp.ts'
import { covers } from './stream-scope.ts'

export interface SubtreeQuery extends Omit<HistoryQuery, 'limit'> {
  /** See `SubtreeHistoryRequest`. */
  readonly sinceMs: number
  /** Whether this is a data group, which has no nodes before its first transaction. */
  readonly beginsEmpty?: boolean
}

const systemPath = utf8Encode('/zookeeper')
const unreadable = { flags: ChangeFlag.unreadable, value: null, stat: noStat, acl: [] }

export class SubtreeHistory {
  /** The work of reading, as for `ChangeLimits.turnBytes`. */
  costBytes = 0
  readonly #source: ChangeSource
  readonly #query: SubtreeQuery
  readonly #access: ReaderAccess
  readonly #showsWrites: boolean
  readonly #records: SubtreeRecord[] = []
  #types: DeletedTypes | undefined
  #isDenied = false

  constructor(source: ChangeSource, query: SubtreeQuery) {
    this.#source = source
    this.#query = query
    this.#showsWrites = query.sinceMs < 0
    this.#access = new ReaderAccess(source, query.reader.identities, query.view)
  }

  /** The values are views of the journal, so encode the page at once. */
  build(before: HistoryCursor | undefined): SubtreePage | CursorProblem {
    const { journal } = this.#source
    const { sinceMs, beginsEmpty = false } = this.#query
    const beginsAtMs = beginsEmpty && journal.begin.zxid === 0 ? 0 : journal.beginMs
    if (!this.#showsWrites && sinceMs < beginsAtMs) return journal.missing
    const needsValue = this.#showsWrites ? this.#covers : undefined
    const entries = journal.readBefore((before?.zxid ?? Infinity) + 1, needsValue)
    const index = this.#addChanges(entries, before)
    this.costBytes += entries.scannedBytes
    if (entries.isBroken) return journal.missing
    const next = index === undefined ? null : { ...stampedAfter(entries), index, oldestZxid: 0 }
    return {
      ...emptySubtreePage(ChangeStatus.ok, beginsAtMs),
      nowMs: journal.lastTxnMs,
      isComplete: next === null || entries.timeMs <= sinceMs,
      isDenied: this.#isDenied,
      next: next && encodeHistoryCursor(next),
      records: this.#records,
    }
  }

  /** @returns how many changes of the current entry have been passed, or undefined at the journal's beginning */
  #addChanges(entries: JournalReader, before: HistoryCursor | undefined): number | undefined {
    const { tree, limits } = this.#source
    const { scanBytes, pageBytes } = limits
    const readsMax = blockingReadsOf(tree) + blockingReadsPerPageMax
    for (let isFirst = true; entries.nextEntry(); isFirst = false) {
      let index = entries.zxid === before?.zxid ? before.index : 0
      if (entries.timeMs <= this.#query.sinceMs) return index
      if (!isFirst && entries.scannedBytes >= scanBytes) return index
      const offsets: number[] = []
      for (let at = entries.nextChangeAt; entries.nextChange(); at = entries.nextChangeAt)
        if (this.#covers(entries.bytes, entries.pathStart, entries.pathEnd)) offsets.push(at)
      for (; index < offsets.length; index++) {
        if (this.costBytes >= pageBytes || blockingReadsOf(tree) >= readsMax) return index
        entries.nextChangeAt = offsets.at(-1 - index)!
        entries.nextChange()
        this.costBytes += recordBytes + entries.pathEnd - entries.pathStart
        this.#add(entries)
      }
    }
    return undefined
  }

  #add(change: JournalReader): void {
    const { type, zxid, bytes, statAt } = change
    const after = decode(stat, bytes.subarray(statAt, statAt + statLength))
    if (after.ephemeralOwner !== 0n || (this.#showsWrites && type === ChangeType.deleted)) return
    const access = this.#access
    const path = this.#source.options.platform.utf8Decode(bytes, change.pathStart, change.pathEnd)
    const head = { type, zxid, path, nodeType: unknownType }
    const exact = type === ChangeType.acl && !this.#showsWrites ? change.otherAcl : change.acl
    if (!access.allowsOn(change, Perms.read, exact)) {
      if (this.#showsWrites) return
      if (access.visibilityOf(change) === 'hidden') this.#isDenied = true
      else this.#records.push({ ...head, ...unreadable })
      return
    }
    const acl = access.allowsOn(change, Perms.admin, exact)
      ? exact
      : exact.flatMap((it) => (access.allows([it], it.perms) ? it : maskDigests([it])))
    if (type === ChangeType.deleted) {
      if (this.#types?.notes !== change.notes) this.#types = new DeletedTypes(change.notes)
      head.nodeType = this.#types.of(after.czxid, head)
    }
    const value = this.#valueOf(change)
    const flags = value === undefined ? ChangeFlag.valueMissing : 0
    this.#records.push({
      ...head,
      flags,
      value: value ?? null,
      stat: after,
      acl: access.shown(acl),
    })
    this.costBytes += acl.reduce((sum, { id }) => sum + 20 + id.id.length, value?.length ?? 0)
  }

  #valueOf(change: JournalReader): Uint8Array | null | undefined {
    if (this.#showsWrites || change.type === ChangeType.acl)
      return spanOf(change.valueBytes, change.valueStart, change.valueEnd)
    if (change.previousStatAt < 0) return undefined
    return spanOf(change.bytes, change.previousValueStart, change.previousValueEnd)
  }

  readonly #covers = (bytes: Uint8Array, start: number, end: number): boolean =>
    covers({ path: this.#query.path, scope: ChangeScope.subtree }, bytes, start, end) &&
    !isWithin(systemPath, bytes, start, end)
}

function spanOf(bytes: Uint8Array, start: number, end: number): Uint8Array | null {
  return end < start ? null : bytes.subarray(start, end)
}
