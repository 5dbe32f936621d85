/**
 * Answers requests for changes and for histories, from connections and from the gateway of a partitioned ensemble.
 *
 * 1. A request for changes is answered at once. After a `pending` page, another is pushed, unless the request is cancelled.
 * 2. A pending request holds only its path and cursor. Its page is built when the reader can take it.
 */
import {
  ChangeFlag,
  ChangePageFlag,
  ChangeStatus,
  historyPage,
  type HistoryPage,
} from '@quorate/protocol/client/change-records'
import {
  emptySubtreePage,
  subtreePage,
  type SubtreePage,
} from '@quorate/protocol/client/subtree-records'
import { encode } from '@quorate/protocol/jute/codec'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { JournalPosition } from '../../change-journal/chunk.ts'
import type { ChangePeers } from '../peers/change-peers.ts'
import { addArchivedValues } from './archived-values.ts'
import type { ChangeReader, ChangeSource } from './change-source.ts'
import {
  type Cursor,
  cursorAt,
  fitsScope,
  type HistoryCursor,
  listingOf,
  readCursor,
  readHistoryCursor,
  refusalOfCursor,
} from './cursor.ts'
import { CursorCheck, type CursorProblem } from './cursor-check.ts'
import {
  type BuiltHistory,
  HistoryBuilder,
  type HistoryQuery,
  recordBytes,
} from './history-builder.ts'
import { IdleStreams } from './idle-streams.ts'
import type { PageQuery } from './page-builder.ts'
import { asPending, emptyPage } from './page-writer.ts'
import { openEnvelope } from './past-guard.ts'
import { type Job, ReadScheduler, type SchedulerPorts } from './read-scheduler.ts'
import { stampedAt } from './stamp.ts'
import { type StreamPage, StreamPages } from './stream-pages.ts'
import { scopeHash } from './stream-scope.ts'
import { SubtreeHistory, type SubtreeQuery } from './subtree-history.ts'
import { WaitLimits } from './wait-limits.ts'

/** Its bytes must not change. */
export interface StreamRequest extends PageQuery {
  readonly reader: ChangeReader
  readonly lists: boolean
  readonly waits: boolean
  readonly cursor: Uint8Array | null
  /** Called only during a term, and never while a transaction is applied. The page is valid during the call. */
  push(page: Uint8Array): void
}

export interface ChangePorts extends SchedulerPorts {
  readonly changePeers?: Pick<ChangePeers, 'isFilling' | 'findWriters'> | undefined
}

export interface ChangeServiceParts {
  readonly source: ChangeSource
  readonly ports: ChangePorts
  readonly clock: { readonly nowMs: number; after(delayMs: number, run: () => void): void }
  readonly counters: { change_streams_waiting: number; changes_delivered: number }
}

interface PendingStream extends Job {
  readonly request: StreamRequest
  readonly hash: number
  readonly sinceMs: number
  /** `IdleStreams.scannedBytes` when the request arrived. */
  readonly sinceBytes: number
  cursor: Cursor
  /** What happens if there is no change: the reader is told that it has caught up and waits on, it waits on, or the request ends. */
  ifIdle: 'announce' | 'wait' | 'end'
  woken(position: JournalPosition): void
}

/** One page that is read from the journal backwards. */
interface BackwardRead<Page> {
  readonly newBuilder: () => {
    readonly costBytes: number
    build(before: HistoryCursor | undefined): Page | CursorProblem
  }
  readonly built: (page: Page) => void
  readonly refused: (status: number) => void
}

/** Under heavy writes a progress cursor is sent sooner, so that the reader's cursor stays well within the retained history. */
const progressBytes = 16 * 1_048_576
const diskWaitMs = 1_000

export class ChangeService {
  readonly #parts: ChangeServiceParts
  readonly #source: ChangeSource
  readonly #scheduler: ReadScheduler
  readonly #cursors: CursorCheck
  readonly #pages: StreamPages
  readonly #idle: IdleStreams<PendingStream>
  readonly #limits: WaitLimits
  readonly #pendingByRequest = new Map<StreamRequest, PendingStream>()

  constructor(parts: ChangeServiceParts) {
    const { source } = parts
    this.#parts = parts
    this.#source = source
    this.#scheduler = new ReadScheduler(source, parts.ports)
    this.#cursors = new CursorCheck(source.journal, parts.clock)
    this.#pages = new StreamPages(source, (costBytes) => this.#scheduler.charge(costBytes))
    this.#idle = new IdleStreams(source.journal)
    this.#limits = new WaitLimits(source.limits)
  }

  /** @returns an encoded ChangePage, valid until the next call. Without a cursor or a listing, it always has the present position. */
  read(request: StreamRequest): Uint8Array {
    const cursor = this.#startOf(request)
    if (cursor instanceof Uint8Array) return cursor
    const isFree = request.cursor === null && !request.lists
    const isAdmitted = isFree || this.#scheduler.admits(request.reader)
    const page = isAdmitted ? this.#build(request, cursor) : 'queued'
    if (typeof page === 'object' && !(request.waits && isIdle(page))) return this.#delivered(page)
    if (typeof page === 'string' && page !== 'ahead' && page !== 'queued' && page !== 'missed')
      return this.#refusal(page)
    if (!this.#limits.add(request)) return emptyPage(ChangeStatus.tooManyStreams)
    const stream = this.#addPending(request, cursor)
    if (typeof page === 'object') {
      this.#wait(stream, page)
      return asPending(page.bytes)
    }
    if (page === 'ahead') this.#scheduler.enqueueAfterSync(stream)
    else this.#enqueue(stream)
    return emptyPage(ChangeStatus.ok, ChangePageFlag.pending)
  }

  /** Whether changes from before the journal's beginning may still arrive from another member. */
  get mayFillGap(): boolean {
    return this.#source.journal.gap !== undefined && this.#statusOf('gap') === ChangeStatus.later
  }

  isPending(request: StreamRequest): boolean {
    return this.#pendingByRequest.has(request)
  }

  cancel(request: StreamRequest): void {
    const stream = this.#pendingByRequest.get(request)
    if (stream === undefined) return
    this.#idle.delete(stream)
    this.#scheduler.cancel(stream)
    this.#pendingByRequest.delete(request)
    this.#limits.delete(request)
    this.#parts.counters.change_streams_waiting--
  }

  /** The reader's `isBlocked` has become false. */
  unblocked(reader: ChangeReader): void {
    this.#scheduler.unblocked(reader)
  }

  /**
   * @param done receives an encoded HistoryPage, perhaps at once
   * @param withoutWriters receives the page without addresses and identities, while the files are searched or the other members are asked
   * @returns a function that cancels the request
   */
  history(
    query: HistoryQuery,
    done: (page: Uint8Array) => void,
    withoutWriters?: (page: Uint8Array) => void,
  ): () => void {
    let isCancelled = false
    const answer = (page: HistoryPage): void => {
      if (!isCancelled) done(encode(historyPage, page))
    }
    const { archive } = this.#source.journal
    const built = ({ wanted, ...page }: BuiltHistory): void => {
      if (!wanted || !archive) return this.#addWriters(page, answer, withoutWriters)
      const last = page.records.at(-1)!
      Object.assign(last, { flags: ChangeFlag.valueMissing | ChangeFlag.valuePending })
      withoutWriters?.(encode(historyPage, page))
      archive.find(wanted.path, [wanted], (found) => {
        if (found !== 'later') {
          const flags = found[0] === undefined ? ChangeFlag.valueMissing : 0
          Object.assign(last, { flags, value: found[0] ?? null })
        }
        if (!isCancelled) this.#addWriters(page, answer, withoutWriters)
      })
    }
    const cancel = this.#readBackwards<BuiltHistory>(query, {
      newBuilder: () => new HistoryBuilder(this.#source, query),
      built,
      refused: (status) => answer(this.#historyRefusal(status)),
    })
    return () => {
      isCancelled = true
      cancel()
    }
  }

  /** Like {@link history}, for an encoded SubtreePage. */
  subtreeHistory(query: SubtreeQuery, done: (page: Uint8Array) => void): () => void {
    const { journal } = this.#source
    let isCancelled = false
    const answer = (page: SubtreePage): void => {
      if (isCancelled) return
      // A growing buffer would leave several times the page's size as garbage.
      const bytes = page.records.reduce(
        (sum, it) => sum + 2 * recordBytes + (it.value?.length ?? 0),
        recordBytes,
      )
      const writer = new JuteWriter(bytes)
      subtreePage.encode(writer, page)
      done(writer.written())
    }
    const archive = query.wanted?.length ? journal.archive : undefined
    const cancel = this.#readBackwards<SubtreePage>(query, {
      newBuilder: () => new SubtreeHistory(this.#source, query),
      built: (page) =>
        archive ? addArchivedValues(archive, utf8Decode(query.path), page, answer) : answer(page),
      refused: (status) => answer(emptySubtreePage(status, journal.beginMs)),
    })
    return () => {
      isCancelled = true
      cancel()
    }
  }

  #readBackwards<Page extends object>(
    query: Pick<HistoryQuery, 'reader' | 'before'>,
    { newBuilder, built, refused }: BackwardRead<Page>,
  ): () => void {
    const scheduler = this.#scheduler
    const before = query.before === null ? undefined : readHistoryCursor(query.before)
    let runCount = 0
    // The connection's pings wait behind this request, so a stalled disk must not hold it. The client asks again.
    const giveUp = (runCountBefore: number): void => {
      if (runCount > runCountBefore) return
      scheduler.cancel(job)
      refused(ChangeStatus.later)
    }
    // A timer that was made in `run` would keep the unfinished page and its chunks in memory.
    const giveUpLater = (count: number): void =>
      this.#parts.clock.after(diskWaitMs, () => giveUp(count))
    const run = (): void => {
      const count = ++runCount
      const builder = newBuilder()
      const page = scheduler.measure(() => {
        const from = before && this.#cursors.admit(before, job.isSynced)
        return typeof from === 'string' ? from : builder.build(from)
      }, job)
      scheduler.charge(builder.costBytes)
      if (page === 'missed') return giveUpLater(count)
      if (typeof page === 'object') built(page)
      else if (page === 'ahead' && !job.isSynced) scheduler.enqueueAfterSync(job)
      else refused(this.#statusOf(page))
    }
    const job: Job = { reader: query.reader, isSynced: false, run }
    if (query.before !== null && before === undefined) refused(refusalOfCursor(query.before))
    else if (scheduler.admits(query.reader)) run()
    else this.#enqueue(job)
    return () => {
      runCount = Infinity
      scheduler.cancel(job)
    }
  }

  // Calls from the client service.

  termStarted(): void {
    this.#scheduler.termStarted()
  }

  termEnded(): void {
    this.#scheduler.termEnded()
  }

  renewBudget(): void {
    this.#scheduler.renewBudget()
  }

  /** A batch of transactions has been applied, or an event-loop iteration ends. */
  deliveriesEnded(): void {
    if (!this.#scheduler.isInTerm) return
    this.#idle.scan()
    this.#scheduler.run()
  }

  ticked(): void {
    this.#pages.signatures.clear()
    const untilMs = this.#parts.clock.nowMs - this.#source.limits.progressMs
    const untilBytes = this.#idle.scannedBytes - progressBytes
    for (const stream of this.#pendingByRequest.values()) {
      if (stream.ifIdle !== 'wait') continue
      if (stream.sinceMs > untilMs && stream.sinceBytes > untilBytes) continue
      stream.ifIdle = 'end'
      this.#idle.wake(stream)
      this.#parts.ports.requestTurnEnd()
    }
  }

  stop(): void {
    for (const request of this.#pendingByRequest.keys()) this.cancel(request)
  }

  /** @returns the cursor at which the request begins, or the page that refuses it */
  #startOf(request: StreamRequest): Cursor | Uint8Array {
    const { journal } = this.#source
    if (request.cursor === null)
      return cursorAt(stampedAt(journal), request.lists ? listingOf(request) : undefined)
    const envelope = openEnvelope(request.cursor)
    const cursor = readCursor(envelope.cursor)
    if (cursor === undefined) return emptyPage(refusalOfCursor(envelope.cursor))
    if (!fitsScope(cursor, request)) return emptyPage(ChangeStatus.invalid)
    // A gateway has checked the cursor of its client.
    if (request.view !== undefined) return cursor
    return this.#pages.signatures.admits(request.reader.identities, envelope, cursor)
      ? cursor
      : emptyPage(ChangeStatus.expired, ChangePageFlag.needsLogin)
  }

  #build(request: StreamRequest, cursor: Cursor, job?: Job): StreamPage | CursorProblem | 'missed' {
    const { identities } = request.reader
    return this.#scheduler.measure(() => {
      const from = this.#cursors.admit(cursor, job?.isSynced === true)
      return typeof from === 'string' ? from : this.#pages.build(request, from, identities)
    }, job)
  }

  #delivered({ bytes, count }: StreamPage): Uint8Array {
    this.#scheduler.charge(bytes.length)
    this.#parts.counters.changes_delivered += count
    return bytes
  }

  #addPending(request: StreamRequest, cursor: Cursor): PendingStream {
    const stream: PendingStream = {
      request,
      reader: request.reader,
      hash: scopeHash(request),
      sinceMs: this.#parts.clock.nowMs,
      sinceBytes: this.#idle.scannedBytes,
      cursor,
      ifIdle: request.waits ? 'announce' : 'end',
      isSynced: false,
      run: () => this.#continue(stream),
      woken: (position) => {
        if (position.zxid > stream.cursor.zxid) stream.cursor = cursorAt(position)
        this.#scheduler.enqueue(stream)
      },
    }
    this.#pendingByRequest.set(request, stream)
    this.#parts.counters.change_streams_waiting++
    return stream
  }

  #wait(stream: PendingStream, page: StreamPage): void {
    stream.cursor = page.cursor
    stream.ifIdle = 'wait'
    this.#idle.add(stream)
  }

  #enqueue(job: Job): void {
    this.#scheduler.enqueue(job)
    this.#parts.ports.requestTurnEnd()
  }

  #continue(stream: PendingStream): void {
    const { request, ifIdle } = stream
    const page = this.#build(request, stream.cursor, stream)
    if (page === 'missed') return
    if (page === 'ahead' && !stream.isSynced) return this.#scheduler.enqueueAfterSync(stream)
    if (typeof page === 'object' && ifIdle !== 'end' && isIdle(page)) {
      // If the request ended here, the next one would be queued too, and many idle streams would use up the budget for ever.
      this.#wait(stream, page)
      if (ifIdle === 'announce') request.push(asPending(page.bytes))
      return
    }
    this.cancel(request)
    request.push(typeof page === 'object' ? this.#delivered(page) : this.#refusal(page))
  }

  #refusal(problem: CursorProblem): Uint8Array {
    const flags = problem === 'before-grant' ? ChangePageFlag.beforeGrant : 0
    return emptyPage(this.#statusOf(problem), flags)
  }

  /** A cursor that is still ahead after a sync with the leader is not part of this history. */
  #statusOf(problem: CursorProblem): number {
    if (problem === 'ahead' || problem === 'foreign') return ChangeStatus.foreign
    const mayArrive = problem === 'gap' && this.#parts.ports.changePeers?.isFilling !== false
    return mayArrive || problem === 'throttled' ? ChangeStatus.later : ChangeStatus.expired
  }

  #historyRefusal(status: number): HistoryPage {
    const { begin, beginMs } = this.#source.journal
    return { status, beginsAtZxid: begin.zxid, beginsAtMs: beginMs, next: null, records: [] }
  }

  #addWriters(
    page: HistoryPage,
    done: (page: HistoryPage) => void,
    withoutWriters: ((page: Uint8Array) => void) | undefined,
  ): void {
    const peers = this.#parts.ports.changePeers
    const written = page.records.filter(({ session }) => session !== 0n)
    if (peers === undefined || written.length === 0) return done(page)
    const search = { isDone: false }
    peers.findWriters(written, (writers) => {
      search.isDone = true
      const writerByRecord = new Map(written.map((record, at) => [record, writers[at]]))
      const records = page.records.map((record) => ({ ...record, ...writerByRecord.get(record) }))
      done({ ...page, records })
    })
    if (!search.isDone) withoutWriters?.(encode(historyPage, page))
  }
}

function isIdle({ count, flags }: StreamPage): boolean {
  return count === 0 && (flags & ChangePageFlag.caughtUp) !== 0
}
