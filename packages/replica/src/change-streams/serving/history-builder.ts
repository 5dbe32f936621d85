/**
 * Builds one page of a node's history, by reading the journal backwards.
 *
 * 1. The records follow the same access rules as a stream. Sessions and writers also need the ADMIN permission.
 * 2. The last page ends with the state from before the oldest change that the reader was sent, if that state is known and was readable.
 */
import { Perms } from '@quorate/protocol/client/acl'
import {
  ChangeFlag,
  ChangeStatus,
  ChangeType,
  type HistoryPage,
  type HistoryRecord,
} from '@quorate/protocol/client/change-records'
import { stat, type Stat, statLength } from '@quorate/protocol/client/stat'
import { spanEquals } from '@quorate/protocol/jute/bytes'
import { decode } from '@quorate/protocol/jute/codec'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { absent } from '@quorate/tree/store/node-store'
import type { JournalReader } from '../../change-journal/journal-reader.ts'
import type { WantedValue } from '../../change-journal/value-archive.ts'
import { valueBefore } from './archived-values.ts'
import type { ChangeReader, ChangeSource, GroupView } from './change-source.ts'
import { encodeHistoryCursor, type HistoryCursor } from './cursor.ts'
import { ReaderAccess, statOf, Visibility } from './reader-access.ts'
import { stampedAfter } from './stamp.ts'

export interface HistoryQuery {
  readonly reader: ChangeReader
  /** A valid path. */
  readonly path: Uint8Array
  readonly before: Uint8Array | null
  /** At least 1. */
  readonly limit: number
  readonly view?: GroupView | undefined
}

const recordsMax = 1_000
/** What a record counts against the page's size besides its value. */
export const recordBytes = 128
const noSession = 0n as SessionId
export const noStat: Stat = decode(stat, new Uint8Array(statLength))
const noWriter = { session: noSession, address: '', identities: [] }

/** With `wanted`, the last record lacks that value, which the server's files may have. */
export type BuiltHistory = HistoryPage & { readonly wanted: WantedValue | undefined }

export class HistoryBuilder {
  /** The work of reading, as for `ChangeLimits.turnBytes`. */
  costBytes = 0
  readonly #source: ChangeSource
  readonly #query: HistoryQuery
  readonly #access: ReaderAccess
  readonly #records: HistoryRecord[] = []
  #lengthBytes = 0
  #oldestZxid: Zxid = 0
  #wanted: WantedValue | undefined

  constructor(source: ChangeSource, query: HistoryQuery) {
    this.#source = source
    this.#query = query
    this.#access = new ReaderAccess(source, query.reader.identities, query)
  }

  /** The records have no addresses and identities yet. @param before a cursor that `CursorCheck` has admitted */
  build(before: HistoryCursor | undefined): BuiltHistory {
    const { journal } = this.#source
    this.#oldestZxid = before?.oldestZxid ?? 0
    const beginZxid = journal.begin.zxid
    const { grant, forgotten = [] } = this.#access.bounds
    const oldest = grant || forgotten.length > 0 ? this.#oldestChange() : undefined
    if (oldest !== undefined) this.#access.passed(oldest)
    const entries = journal.readBefore((before?.zxid ?? this.#newestZxid()) + 1, this.#isOwnPath)
    const next = this.#addChanges(entries, before)
    this.costBytes += entries.scannedBytes + this.#lengthBytes
    if (next === undefined && this.#query.view?.downToZxid === undefined) this.#addEarlierState()
    const start = grant && grant.zxid > beginZxid ? journal.lastEntry(grant.zxid) : undefined
    // The journal has failed to read values, but still retains their changes.
    const isIncomplete = entries.isBroken && journal.begin.zxid === beginZxid
    return {
      status: isIncomplete ? ChangeStatus.later : ChangeStatus.ok,
      beginsAtZxid: start?.zxid ?? journal.begin.zxid,
      beginsAtMs: start?.timeMs ?? journal.beginMs,
      next: next === undefined ? null : encodeHistoryCursor(next),
      records: isIncomplete ? [] : this.#records,
      wanted: isIncomplete ? undefined : this.#wanted,
    }
  }

  /** A node whose ACL has never been set last changed at its mzxid, so the later entries need not be read. */
  #newestZxid(): Zxid {
    const { znodes } = this.#source.tree
    const node = this.#query.view === undefined ? this.#readableNode() : absent
    return node !== absent && znodes.aversion(node) === 0 ? znodes.mzxid(node) : Infinity
  }

  /** @returns where the next page starts, if there is one */
  #addChanges(
    entries: JournalReader,
    before: HistoryCursor | undefined,
  ): HistoryCursor | undefined {
    const downToZxid = this.#query.view?.downToZxid ?? -1
    for (let isFirst = true; entries.nextEntry() && entries.zxid > downToZxid; isFirst = false) {
      let index = entries.zxid === before?.zxid ? before.index : 0
      if (!isFirst && entries.scannedBytes >= this.#source.limits.scanBytes)
        return this.#cursorAt(entries, index)
      const records = this.#recordsOf(entries)
      for (; index < records.length; index++) {
        const record = records[records.length - 1 - index]
        if (record === undefined) continue
        if (this.#isFull()) return this.#cursorAt(entries, index)
        this.#add(record)
        this.#oldestZxid = record.zxid
      }
      // The earlier state may follow, and needs a place in the page.
      if (this.#isFull()) return this.#cursorAt(entries, index)
    }
    return undefined
  }

  /** The node's changes in one transaction, oldest first. Hidden ones are undefined, and keep their places. */
  #recordsOf(change: JournalReader): readonly (HistoryRecord | undefined)[] {
    let records: (HistoryRecord | undefined)[] | undefined
    while (this.#nextChange(change)) (records ??= []).push(this.#recordOf(change))
    return records ?? noRecords
  }

  #recordOf(change: JournalReader): HistoryRecord | undefined {
    this.#access.passed(change)
    if (this.#access.showsStateAtGrant(change)) return existing(statOf(change), valueOf(change))
    const flags = this.#access.visibilityOf(change)
    if (flags === Visibility.hidden) return undefined
    const { type, zxid, timeMs } = change
    const session = this.#access.allowsOn(change, Perms.admin) ? change.session : noSession
    const head = { ...noWriter, type, flags, zxid, timeMs, session }
    if (flags !== Visibility.full) return { ...head, value: null, stat: noStat }
    return { ...head, value: valueOf(change), stat: statOf(change) }
  }

  #addEarlierState(): void {
    const { journal, tree } = this.#source
    const oldest = this.#oldestChange()
    if (oldest !== undefined) return this.#addStateBefore(oldest)
    // An earlier page had a change that this server does not retain, so the state before it is unknown.
    if (this.#oldestZxid !== 0) return
    const node = this.#readableNode()
    if (node === absent || tree.znodes.mzxid(node) > journal.begin.zxid) return
    const bytes = new Uint8Array(statLength)
    tree.writeStat(node, bytes, 0)
    this.#add(existing(decode(stat, bytes), tree.znodes.dataCopy(node)))
  }

  /** The node's first change in the oldest transaction that the reader has been sent. */
  #oldestChange(): JournalReader | undefined {
    const { journal } = this.#source
    const zxid = this.#oldestZxid
    if (zxid <= journal.begin.zxid) return undefined
    const change = journal.readAfter(zxid - 1, this.#isOwnPath)
    const isFound = change.nextEntry() && change.zxid === zxid && this.#nextChange(change)
    this.costBytes += change.scannedBytes
    return isFound ? change : undefined
  }

  #addStateBefore(change: JournalReader): void {
    const access = this.#access
    if (!access.allowsOn(change, Perms.read) || access.isForgotten(change, 'before')) return
    const { type, zxid, bytes, previousStatAt } = change
    const after = statOf(change)
    if (previousStatAt !== -1) {
      const value = valueAt(bytes, change.previousValueStart, change.previousValueEnd)
      this.#add(existing(statOf(change, previousStatAt), value))
    } else if (type === ChangeType.deleted) {
      this.#wanted = valueBefore({ type, zxid, path: utf8Decode(this.#query.path), stat: after })
      this.#add(existing(after, null, ChangeFlag.valueMissing))
    } else if (type === ChangeType.acl && access.allows(change.otherAcl, Perms.read))
      this.#add(existing({ ...after, aversion: (after.aversion - 1) | 0 }, valueOf(change)))
  }

  #add(record: HistoryRecord): void {
    this.#records.push(record)
    this.#lengthBytes += recordBytes + (record.value?.length ?? 0)
  }

  /** Steps to the entry's next change of the node. */
  #nextChange(change: JournalReader): boolean {
    while (change.nextChange())
      if (this.#isOwnPath(change.bytes, change.pathStart, change.pathEnd)) return true
    return false
  }

  readonly #isOwnPath = (bytes: Uint8Array, start: number, end: number): boolean =>
    spanEquals(this.#query.path, bytes, start, end)

  #readableNode(): number {
    const { path, view } = this.#query
    if ((view?.lists(path) ?? 'node') !== 'node') return absent
    const node = this.#source.tree.znodes.find(path, 0, path.length)
    return node !== absent && this.#access.mayRead(node) ? node : absent
  }

  #isFull(): boolean {
    if (this.#lengthBytes >= this.#source.limits.pageBytes) return true
    return this.#records.length >= Math.min(this.#query.limit, recordsMax)
  }

  #cursorAt(entries: JournalReader, index: number): HistoryCursor {
    return { ...stampedAfter(entries), index, oldestZxid: this.#oldestZxid }
  }
}

const noRecords: readonly undefined[] = []

function valueAt(bytes: Uint8Array, start: number, end: number): Uint8Array | null {
  return end < start ? null : new Uint8Array(bytes.subarray(start, end))
}

function valueOf({ valueBytes, valueStart, valueEnd }: JournalReader): Uint8Array | null {
  return valueAt(valueBytes, valueStart, valueEnd)
}

function existing(state: Stat, value: Uint8Array | null, flags = 0): HistoryRecord {
  const head = { type: ChangeType.existing, flags, zxid: state.mzxid, timeMs: state.mtime }
  return { ...noWriter, ...head, value, stat: state }
}
