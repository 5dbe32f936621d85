/**
 * The change streams of one connection. A request is answered at once as pending, and its page is pushed when the groups have supplied
 * it. So a stream delays no other request, whatever the state of its groups.
 *
 * 1. A stream has at most one pending request. It ends with a push that is not pending, with the stream's next request, or with the
 *    connection.
 * 2. Only a few pages are in preparation at once, and none is begun while the client does not read its output.
 */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import {
  changePage,
  type ChangePage,
  ChangePageFlag,
  ChangeRequestFlag,
  type ChangesRequest,
  ChangeStatus,
} from '@quorate/protocol/client/change-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { bytesEqual } from '@quorate/protocol/jute/bytes'
import { changeLimitDefaults } from '@quorate/replica/change-streams/serving/change-source'
import { mayResume, openEnvelope } from '@quorate/replica/change-streams/serving/past-guard'
import type { Waiter, WaitLimits } from '@quorate/replica/change-streams/serving/wait-limits'
import type { GroupPosition } from '../../model/change-queries.ts'
import { ownerOf } from '../../model/owners.ts'
import type { GroupId } from '../../model/records.ts'
import type { ClientOutput } from '../connection/client-output.ts'
import type { ClientSession } from '../connection/client-session.ts'
import type { ReadFreshness } from '../connection/read-freshness.ts'
import type { Task } from '../connection/tasks.ts'
import { emptyReply, replyFrame } from '../routing/frames.ts'
import { decodeStreamCursor, reachOf, type StreamCursor, type WithLayout } from './cursors.ts'
import { GroupJournals, unsupported } from './group-journals.ts'
import { type Pass, type ReaderParts, StreamReader } from './stream-reader.ts'
import { type Subject, subjectOf } from './subject.ts'

/** For each group, and for the streams above units. A group that is slow to answer holds up only its own streams. */
const readingCountMax = 8
const stalledMsMax = 500
/** A stream that starts at the present holds up its connection, for at most this time or a third of the session's timeout. */
const startMsMax = 3_000
/** Beyond this, the oldest listing passes its hidden nodes again. */
const listingCountMax = 64

interface Pending extends Waiter {
  readonly streamId: number
  readonly xid: number
  readonly waits: boolean
  readonly dueAtMs: number
  readonly stream: StreamReader
  readonly stopByGroup: Map<GroupId, () => void>
  /** The queue in which it waits for its turn. */
  queue: ReadQueue | undefined
  state: 'queued' | 'reading' | 'woken' | 'waiting' | 'unsupported' | 'ended'
  timer: Appointment | undefined
  stallCount: number
  /** Whether the client has been told that the stream is caught up. */
  isAnnounced: boolean
}

interface ReadQueue {
  readonly waiting: Set<Pending>
  readingCount: number
}

export class ChangeStreams {
  readonly #session: ClientSession
  readonly #output: ClientOutput
  readonly #freshness: ReadFreshness
  readonly #journals: GroupJournals
  readonly #pendingByStreamId = new Map<number, Pending>()
  readonly #queuesByGroup = new Map<GroupId | undefined, ReadQueue>()
  /** For each group, the connection's other replies that its last barrier has followed. */
  readonly #syncedCountByGroup = new Map<GroupId, number>()
  readonly #listingsByStreamId = new Map<number, { cursor: Uint8Array; hiddenUntil: string }>()
  #requestCount = 0
  #isStarting = false

  constructor(session: ClientSession, output: ClientOutput, freshness: ReadFreshness) {
    this.#session = session
    this.#output = output
    this.#freshness = freshness
    this.#journals = new GroupJournals(session)
    session.tasks.onStop(() => this.#pendingByStreamId.forEach((it) => this.#end(it)))
  }

  /**
   * Only a request that starts at the present has to wait, so that the stream covers the connection's later writes.
   * @returns the reply. Call {@link advance} after it has been written.
   */
  *answer(xid: number, request: ChangesRequest): Task<Uint8Array> {
    const { streamId, path, scope, flags } = request
    const { patterns } = this.#session.shared
    const seenCount = this.#output.answeredCount - this.#requestCount++
    const previous = this.#pendingByStreamId.get(streamId)
    const isUnsupported = previous?.state === 'unsupported'
    if (previous !== undefined) this.#end(previous)
    if ((flags & ChangeRequestFlag.closes) !== 0) return pageReply(emptyPage(ChangeStatus.ok))
    const subject = subjectOf(patterns, path, scope)
    if (subject === undefined) return emptyReply(ErrorCode.BadArguments)
    if (isUnsupported) return emptyReply(ErrorCode.Unimplemented)
    const lists = (flags & ChangeRequestFlag.lists) !== 0
    const start = request.cursor === null ? lists : this.#open(subject, request.cursor)
    if (typeof start === 'object' && 'status' in start) return pageReply(start)
    if (start === false) return yield* this.#start(subject, seenCount)
    const waits = (flags & ChangeRequestFlag.waits) !== 0
    const waiter = { reader: this.#session, path, cursor: { length: request.cursor?.length ?? 0 } }
    if (!this.#limitsOf(waits).add(waiter)) return pageReply(emptyPage(ChangeStatus.tooManyStreams))
    const parts = this.#readerParts(seenCount, (group) => this.#listen(pending, group))
    const stream = new StreamReader(parts, subject, start)
    const pending = this.#add({ ...waiter, streamId, xid, waits, stream })
    const listing = this.#listingsByStreamId.get(streamId)
    if (
      listing !== undefined &&
      request.cursor !== null &&
      bytesEqual(listing.cursor, request.cursor)
    )
      stream.hiddenUntil = listing.hiddenUntil
    return pageReply(emptyPage(ChangeStatus.ok, ChangePageFlag.pending))
  }

  /** Begins the pages whose turn has come. */
  advance(): void {
    const session = this.#session
    if (this.#queuesByGroup.size === 0 || this.#isStarting) return
    this.#isStarting = true
    for (const [group, queue] of this.#queuesByGroup) {
      for (const pending of queue.waiting) {
        if (!session.isServed || this.#output.isBacklogged) break
        if (queue.readingCount === readingCountMax) break
        queue.waiting.delete(pending)
        queue.readingCount++
        pending.state = 'reading'
        session.tasks.run(pending.stream.read(), (pass) => {
          queue.readingCount--
          if (pending.state !== 'ended') this.#passEnded(pending, pass)
        })
      }
      if (queue.waiting.size + queue.readingCount === 0) this.#queuesByGroup.delete(group)
    }
    this.#isStarting = false
  }

  /** @returns the client's cursor, or the page that refuses it */
  #open(subject: Subject, bytes: Uint8Array): WithLayout<StreamCursor> | ChangePage {
    const { shared, identities } = this.#session
    const envelope = openEnvelope(bytes)
    const cursor = decodeStreamCursor(subject, envelope.cursor)
    if (typeof cursor === 'number') return emptyPage(cursor)
    return mayResume(shared.options.cursorSigner, identities, envelope, reachOf(subject, cursor))
      ? cursor
      : emptyPage(ChangeStatus.expired, ChangePageFlag.needsLogin)
  }

  *#start(subject: Subject, seenCount: number): Task<Uint8Array> {
    const parts = this.#readerParts(seenCount, () => {})
    const { clock } = this.#session.shared.environment
    const untilMs = clock.nowMs + Math.min(startMsMax, this.#session.timeoutMs / 3)
    for (let failureCount = 0; ; failureCount++) {
      const reader = new StreamReader(parts, subject, false)
      const { refusal, page } = yield* reader.read()
      if (refusal === unsupported) return emptyReply(ErrorCode.Unimplemented)
      if (reader.cursor !== undefined) return pageReply(page.finish(subject, reader.cursor))
      if (clock.nowMs >= untilMs) return pageReply(emptyPage(ChangeStatus.later))
      yield* this.#session.tasks.backOff(failureCount)
    }
  }

  #readerParts(seenCount: number, reading: ReaderParts['reading']): ReaderParts {
    const sync = (group: GroupId): Task<boolean> => this.#sync(group, seenCount)
    return { session: this.#session, journals: this.#journals, sync, reading }
  }

  *#sync(group: GroupId, seenCount: number): Task<boolean> {
    const synced = this.#syncedCountByGroup
    if ((synced.get(group) ?? 0) >= seenCount) return true
    if (this.#session.shared.changeFeeds.isDown(group)) return false
    if (!(yield* this.#session.lanes.barrier(group))) return false
    synced.set(group, Math.max(seenCount, synced.get(group) ?? 0))
    return true
  }

  #limitsOf(waits: boolean): WaitLimits {
    return this.#session.shared.changeFeeds.limits[waits ? 'waiting' : 'others']
  }

  #add(request: Waiter & Pick<Pending, 'streamId' | 'xid' | 'waits' | 'stream'>): Pending {
    const { environment, changeFeeds, options } = this.#session.shared
    const progressMs = options.changeLimits?.progressMs ?? changeLimitDefaults.progressMs
    const pending: Pending = {
      ...request,
      dueAtMs: environment.clock.nowMs + progressMs,
      stopByGroup: new Map(),
      queue: undefined,
      state: 'queued',
      timer: undefined,
      stallCount: 0,
      isAnnounced: false,
    }
    this.#pendingByStreamId.set(request.streamId, pending)
    changeFeeds.streamCount++
    this.#enqueue(pending)
    return pending
  }

  #listen(pending: Pending, group: GroupId): void {
    const { stream, stopByGroup } = pending
    if (pending.state === 'ended' || stopByGroup.has(group)) return
    const changed = (before: GroupPosition | undefined): void => {
      stream.changed(group, before)
      this.#wake(pending)
    }
    stopByGroup.set(group, this.#session.shared.changeFeeds.listen(group, stream.subject, changed))
  }

  #wake(pending: Pending): void {
    if (pending.state === 'reading') pending.state = 'woken'
    if (pending.state !== 'waiting') return
    pending.timer?.cancel()
    this.#enqueue(pending)
    this.advance()
  }

  #enqueue(pending: Pending): void {
    const { isAboveUnits, unit } = pending.stream.subject
    const group = isAboveUnits ? undefined : ownerOf(this.#session.shared.placement, unit)
    const queue = this.#queuesByGroup.get(group) ?? { waiting: new Set(), readingCount: 0 }
    this.#queuesByGroup.set(group, queue)
    queue.waiting.add(pending)
    pending.queue = queue
    pending.state = 'queued'
  }

  #passEnded(pending: Pending, pass: Pass): void {
    const { clock } = this.#session.shared.environment
    const { stream } = pending
    const { cursor, subject } = stream
    const { page, refusal, isStalled } = pass
    const leftMs = pending.dueAtMs - clock.nowMs
    const isCaughtUp = (page.flags & ChangePageFlag.caughtUp) !== 0
    // An empty page would make a listing pass its hidden nodes again on another connection, so it needs a reason.
    const isDue = leftMs <= 0 && (cursor?.listed === undefined || isStalled)
    if (refusal === unsupported) return this.#refuseNextRequest(pending)
    if (refusal !== undefined) return this.#finish(pending, emptyPage(refusal, pass.refusalFlags))
    if (page.hasNews || isDue || (isCaughtUp && !pending.waits)) {
      const isVoid = cursor === undefined || (isStalled && !pass.hasReadGroup)
      for (const [group, zxid] of page.shown) this.#freshness.changesReleased(group, zxid)
      return this.#finish(
        pending,
        isVoid ? emptyPage(ChangeStatus.later) : page.finish(subject, cursor),
      )
    }
    if (isCaughtUp && !pending.isAnnounced) {
      pending.isAnnounced = true
      page.flags |= ChangePageFlag.pending
      this.#push(pending, page.finish(subject, cursor!))
    }
    if (pass.isBehind || pending.state === 'woken') return this.#enqueue(pending)
    const pauseMs = Math.min(2 ** pending.stallCount, stalledMsMax)
    pending.stallCount = isCaughtUp ? 0 : pending.stallCount + 1
    pending.state = 'waiting'
    pending.timer = clock.after(isCaughtUp ? leftMs : pauseMs, () => {
      stream.refresh()
      this.#wake(pending)
    })
  }

  /** A push has no error code, so the client is made to ask again. The delay paces an open stream, which keeps asking. */
  #refuseNextRequest(pending: Pending): void {
    const { clock } = this.#session.shared.environment
    pending.state = 'unsupported'
    pending.timer = clock.after(stalledMsMax, () =>
      this.#push(pending, emptyPage(ChangeStatus.later)),
    )
  }

  #finish(pending: Pending, page: ChangePage): void {
    const listings = this.#listingsByStreamId
    const { hiddenUntil } = pending.stream
    const { cursor, flags } = page
    this.#end(pending)
    this.#push(pending, page)
    listings.delete(pending.streamId)
    if (hiddenUntil === undefined || cursor === null || flags !== 0) return
    if (listings.size === listingCountMax) listings.delete(listings.keys().next().value!)
    listings.set(pending.streamId, { cursor, hiddenUntil })
  }

  /** A client that has lost its grant is made to ask again. */
  #push({ streamId, xid, stream }: Pending, page: ChangePage): void {
    const isGranted = this.#session.connection.isGranted(stream.subject.path)
    this.#output.pushChanges({
      streamId,
      xid,
      page: isGranted ? page : emptyPage(ChangeStatus.later),
    })
  }

  #end(pending: Pending): void {
    pending.state = 'ended'
    pending.timer?.cancel()
    pending.queue?.waiting.delete(pending)
    for (const stop of pending.stopByGroup.values()) stop()
    this.#pendingByStreamId.delete(pending.streamId)
    this.#limitsOf(pending.waits).delete(pending)
    this.#session.shared.changeFeeds.streamCount--
  }
}

function emptyPage(status: number, flags = 0): ChangePage {
  return { status, flags, zxid: -1, cursor: null, cursorPrefix: null, changes: [] }
}

function pageReply(page: ChangePage): Uint8Array {
  return replyFrame(changePage, page)
}
