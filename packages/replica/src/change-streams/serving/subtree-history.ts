/**
 * Builds one page of a subtree's history, by reading the journal backwards (ADR 63).
 *
 * 1. `ReaderAccess` decides whether a state is shown. Other users' password hashes need ADMIN, by the same rule.
 * 2. A change that the reader may not learn of is never left out silently: the page is marked as denied.
 * 3. A page is complete only if the journal has every change since the requested time.
 */
import { Perms } from '@quorate/protocol/client/acl'
import {
  ChangeFlag,
  ChangeScope,
  ChangeStatus,
  ChangeType,
} from '@quorate/protocol/client/change-records'
import {
  emptySubtreePage,
  hiddenSession,
  type SubtreeHistoryRequest,
  type SubtreePage,
  type SubtreeRecord,
  wantedCountMax,
} from '@quorate/protocol/client/subtree-records'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { maskDigests } from '@quorate/tree/acl/acl-check'
import { isAgent } from '@quorate/tree/acl/identity'
import { isWithin } from '@quorate/tree/partition/subtree-order'
import { DeletedTypes, unknownType } from '../../change-journal/deleted-types.ts'
import type { JournalReader } from '../../change-journal/journal-reader.ts'
import { blockingReadsOf, blockingReadsPerPageMax, type ChangeSource } from './change-source.ts'
import { encodeHistoryCursor, type HistoryCursor } from './cursor.ts'
import type { CursorProblem } from './cursor-check.ts'
import { type HistoryQuery, noStat, recordBytes } from './history-builder.ts'
import { ReaderAccess, statOf } from './reader-access.ts'
import { stampedAfter } from './stamp.ts'
import { covers } from './stream-scope.ts'

export interface SubtreeQuery extends Omit<HistoryQuery, 'limit'> {
  /** See `SubtreeHistoryRequest`. */
  readonly sinceMs: number
  readonly wanted?: SubtreeHistoryRequest['wanted']
  /** Whether this is a data group, which has no nodes before its first transaction. */
  readonly beginsEmpty?: boolean
}

const systemPath = utf8Encode('/zookeeper')
const unreadable = {
  flags: ChangeFlag.unreadable,
  value: null,
  stat: noStat,
  acl: [],
  nodeType: unknownType,
}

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
    this.#showsWrites = query.sinceMs < 0 && query.wanted === undefined
    this.#access = new ReaderAccess(source, query.reader.identities, query)
  }

  /** The values are views of the journal, so encode the page at once. */
  build(before: HistoryCursor | undefined): SubtreePage | CursorProblem {
    const { journal } = this.#source
    const { wanted, beginsEmpty = false } = this.#query
    const sinceMs = wanted === undefined ? this.#query.sinceMs : -1
    const beginsAtMs = beginsEmpty && journal.begin.zxid === 0 ? 0 : journal.beginMs
    if (sinceMs >= 0 && sinceMs < beginsAtMs) return journal.missing
    const page = {
      ...emptySubtreePage(ChangeStatus.ok, beginsAtMs),
      nowMs: journal.lastTxnMs,
      records: this.#records,
    }
    const lastZxid = journal.end.zxid
    if (wanted?.length)
      return (
        this.#addWanted(wanted.slice(0, wantedCountMax)) ?? {
          ...page,
          extent: { zxid: lastZxid, peakMs: page.nowMs, lastZxid },
        }
      )
    const needsValue = this.#showsWrites ? this.#covers : undefined
    const entries = journal.readBefore((before?.zxid ?? Infinity) + 1, needsValue)
    const index = this.#addChanges(entries, before, sinceMs)
    this.costBytes += entries.scannedBytes
    if (entries.isBroken) return journal.missing
    const next = index === undefined ? null : { ...stampedAfter(entries), index, oldestZxid: 0 }
    const { zxid, timeMs } = next === null ? { ...journal.begin, timeMs: beginsAtMs } : entries
    return {
      ...page,
      isComplete: next === null || entries.timeMs <= sinceMs,
      isDenied: this.#isDenied,
      next: next && encodeHistoryCursor(next),
      ...(wanted && { extent: { zxid, peakMs: Math.max(timeMs, journal.peakMs(zxid)), lastZxid } }),
    }
  }

  /** A change that does not exist is answered like one that the reader may not see. */
  #addWanted(wanted: NonNullable<SubtreeQuery['wanted']>): CursorProblem | undefined {
    const { journal, tree, limits } = this.#source
    const readsMax = blockingReadsOf(tree) + blockingReadsPerPageMax
    const offsetByPath = new Map<string, number>()
    let entry: JournalReader | undefined
    let scannedBytes = 0
    for (const [index, { zxid, path }] of wanted.entries()) {
      if (this.costBytes >= limits.pageBytes || blockingReadsOf(tree) >= readsMax) break
      if (entry === undefined || wanted[index - 1]!.zxid !== zxid) {
        if (scannedBytes >= limits.scanBytes) break
        const place = zxid <= journal.begin.zxid ? journal.missing : journal.locate(zxid)
        if (place !== 'ok') return place
        const bytesBefore = entry?.bytes
        entry = journal.readAfter(zxid - 1)
        if (!entry.nextEntry() && entry.isBroken) return journal.missing
        scannedBytes += entry.bytes === bytesBefore ? entry.scannedBytes : entry.bytes.length
        offsetByPath.clear()
      }
      for (
        let at = entry.nextChangeAt;
        !offsetByPath.has(path) && entry.nextChange();
        at = entry.nextChangeAt
      ) {
        if (entry.zxid !== zxid || !this.#covers(entry.bytes, entry.pathStart, entry.pathEnd))
          continue
        const found = this.#access.pathOf(entry)
        if (!offsetByPath.has(found)) offsetByPath.set(found, at)
      }
      if (offsetByPath.has(path)) {
        const resumeAt = entry.nextChangeAt
        this.#add(entry, offsetByPath.get(path)!)
        entry.nextChangeAt = resumeAt
      }
      const { flags, stat: last } = (this.#records[index] ??= {
        ...unreadable,
        type: ChangeType.changed,
        zxid,
        path,
        timeMs: 0,
        session: hiddenSession,
      })
      if (flags === ChangeFlag.valueMissing) this.costBytes += last.dataLength >> 2
    }
    this.costBytes += scannedBytes
    return undefined
  }

  /** @returns how many changes of the current entry have been passed, or undefined at the journal's beginning */
  #addChanges(
    entries: JournalReader,
    before: HistoryCursor | undefined,
    sinceMs: number,
  ): number | undefined {
    const { tree, limits } = this.#source
    const { scanBytes, pageBytes } = limits
    const readsMax = blockingReadsOf(tree) + blockingReadsPerPageMax
    for (let isFirst = true; entries.nextEntry(); isFirst = false) {
      let index = entries.zxid === before?.zxid ? before.index : 0
      if (entries.timeMs <= sinceMs) return index
      if (!isFirst && entries.scannedBytes >= scanBytes) return index
      const offsets: number[] = []
      for (let at = entries.nextChangeAt; entries.nextChange(); at = entries.nextChangeAt)
        if (this.#covers(entries.bytes, entries.pathStart, entries.pathEnd)) offsets.push(at)
      for (; index < offsets.length; index++) {
        if (this.costBytes >= pageBytes || blockingReadsOf(tree) >= readsMax) return index
        this.#add(entries, offsets.at(-1 - index)!)
      }
    }
    return undefined
  }

  #add(change: JournalReader, at: number): void {
    change.nextChangeAt = at
    change.nextChange()
    this.costBytes += recordBytes + change.pathEnd - change.pathStart
    const { type, zxid, timeMs, session } = change
    const after = statOf(change)
    const isEphemeral = after.ephemeralOwner !== 0n
    const isTaken =
      type === ChangeType.deleted && session !== 0n && session !== after.ephemeralOwner
    // The agent checks who may forget the subtree's values, so it needs every node and no value.
    const isCheck = isAgent(this.#query.reader.identities)
    if (isEphemeral && !isCheck && !(isTaken && this.#query.wanted?.length === 0)) return
    const access = this.#access
    access.passed(change)
    if (this.#showsWrites && type === ChangeType.deleted) return
    const path = access.pathOf(change)
    const isKnown = session === 0n || access.allowsOn(change, Perms.admin)
    const shownSession = isKnown ? session : hiddenSession
    const exact = type === ChangeType.acl && !this.#showsWrites ? change.otherAcl : change.acl
    const isStateAtGrant = this.#showsWrites && access.showsStateAtGrant(change)
    if (!isStateAtGrant && !access.allowsOn(change, Perms.read, exact)) {
      if (this.#showsWrites || isEphemeral) return
      if (!access.showsName(change)) this.#isDenied = true
      else this.#records.push({ type, zxid, path, timeMs, session: shownSession, ...unreadable })
      return
    }
    const acl = access.allowsOn(change, Perms.admin, exact)
      ? exact
      : exact.flatMap((it) => (access.allows([it], it.perms) ? it : maskDigests([it])))
    let nodeType = unknownType
    if (type === ChangeType.deleted) {
      if (this.#types?.notes !== change.notes) this.#types = new DeletedTypes(change.notes)
      nodeType = this.#types.of(after.czxid, { path, zxid })
    }
    const isForgotten = access.isForgotten(change, this.#showsWrites ? 'after' : 'before')
    const value = isEphemeral || isForgotten || isCheck ? undefined : this.#valueOf(change)
    let flags: number = value === undefined ? ChangeFlag.valueMissing : 0
    // This keeps the value from being searched in the files. In other pages, an earlier client would take it for an empty value.
    if (isForgotten && this.#query.wanted?.length) flags |= ChangeFlag.forgotten
    this.#records.push({
      type,
      flags,
      zxid,
      path,
      value: value ?? null,
      stat: after,
      acl: access.shown(acl),
      nodeType,
      timeMs,
      session: shownSession,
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
