/**
 * The streams that are caught up and wait for a change. New journal entries are read once for all of them, and a change finds its streams
 * by hashes of its path, so the streams of other paths cost nothing. A collision only wakes a stream that then finds no change.
 *
 * 1. No change between an idle stream's cursor and the shared position belongs to that stream. It is woken with that position.
 */
import type { ChangeJournal } from '../../change-journal/change-journal.ts'
import type { JournalPosition } from '../../change-journal/chunk.ts'
import { stampedAfter, stampedAt } from './stamp.ts'
import { visitCoveringHashes } from './stream-scope.ts'

export interface IdleStream {
  /** Its `scopeHash`. */
  readonly hash: number
  /** The stream has been removed. It may continue at `position`. */
  woken(position: JournalPosition): void
}

export class IdleStreams<S extends IdleStream> {
  /** The size of all entries that have been read. */
  scannedBytes = 0
  readonly #journal: ChangeJournal
  /** No set is empty. */
  readonly #streamsByHash = new Map<number, Set<S>>()
  #position = { zxid: 0, digestHigh: 0, digestLow: 0 }

  constructor(journal: ChangeJournal) {
    this.#journal = journal
  }

  /** @param stream has read up to the journal's end */
  add(stream: S): void {
    this.scan()
    if (this.#streamsByHash.size === 0) this.#position = stampedAt(this.#journal)
    const streams = this.#streamsByHash.get(stream.hash)
    if (streams === undefined) this.#streamsByHash.set(stream.hash, new Set([stream]))
    else streams.add(stream)
  }

  /** @returns whether the stream was idle */
  delete(stream: S): boolean {
    const streams = this.#streamsByHash.get(stream.hash)
    if (streams?.delete(stream) !== true) return false
    if (streams.size === 0) this.#streamsByHash.delete(stream.hash)
    return true
  }

  /** Does nothing unless the stream is idle. */
  wake(stream: S): void {
    if (this.delete(stream)) stream.woken(this.#position)
  }

  wakeIf(isDue: (stream: S) => boolean): void {
    for (const streams of this.#streamsByHash.values())
      for (const stream of streams) if (isDue(stream)) this.wake(stream)
  }

  /** Wakes the streams for which there are new changes. */
  scan(): void {
    const journal = this.#journal
    const position = this.#position
    if (this.#streamsByHash.size === 0 || journal.lastEntryZxid <= position.zxid) return
    if (position.zxid < journal.begin.zxid || journal.attempt(this.#readEntries) !== true)
      this.wakeIf(() => true)
  }

  /** @returns false if a chunk is lost */
  readonly #readEntries = (): boolean => {
    const position = this.#position
    const entries = this.#journal.readAfter(position.zxid)
    while (this.#streamsByHash.size > 0 && entries.nextEntry()) {
      this.#position.zxid = entries.zxid - 1
      while (entries.nextChange())
        visitCoveringHashes(entries.bytes, entries.pathStart, entries.pathEnd, this.#wakeAll)
      this.#position = stampedAfter(entries)
    }
    this.scannedBytes += entries.scannedBytes
    return !entries.isBroken
  }

  readonly #wakeAll = (hash: number): void => {
    const streams = this.#streamsByHash.get(hash)
    if (streams === undefined) return
    this.#streamsByHash.delete(hash)
    for (const stream of streams) stream.woken(this.#position)
  }
}
