/**
 * The outcomes of each session's latest writes, for clients that lost their connection before the reply arrived.
 *
 * 1. The table depends only on the transactions, so all servers have the same table at the same zxid. A server that started from a snapshot
 *    without a table (from Apache ZooKeeper) has fewer entries, and so has a release that knows no bursts.
 * 2. It keeps the last {@link ordinaryWritesMax} outcomes of each session, open or closed, until {@link outcomeAgeSeconds} after the
 *    session's last write. Writes with burst xids add to those, up to `burstWritesMax`, until the next ordinary write or close.
 * 3. Above {@link outcomeBytesMax} in total, the longest bursts are trimmed first. Then a writing session is trimmed down to
 *    {@link outcomeCountMin} entries. If that is not enough, the sessions that wrote least recently are dropped.
 * 4. It is complete after the zxid `floor`, so a later write that is missing from the table was never applied.
 *
 * New outcomes are buffered. They move to their sessions when the buffer is full, a second has passed, or the table is read, so
 * the buffering is not observable.
 *
 * Time comes from transaction timestamps, which come from the leaders' wall clocks. Each advance counts as at most a second, and the
 * first one of an epoch is ignored, so a clock change never expires all outcomes at once.
 */
import { isBurstXid, ordinaryWritesMax } from '@quorate/protocol/client/bursts'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { ownSessionXidMin } from '@quorate/protocol/client/xid-ranges'
import { highHalf, lowHalf, readInt32, readLong } from '@quorate/protocol/jute/bytes'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import {
  epochOf,
  type SessionId,
  sessionIdHigh,
  sessionIdLow,
  sessionIdOf,
  type Zxid,
} from '@quorate/protocol/txn/zxid'
import { type OutcomeMoment, OutcomeBuffer, type OutcomeResult } from './outcome-buffer.ts'
import {
  type ByteSpan,
  entryBytes,
  EntryField,
  ordinaryCapacity,
  type OutcomeEntry,
  outcomeHeadBytes,
  OutcomeRings,
} from './outcome-rings.ts'
import { noSession, OutcomeSessions, SessionField } from './outcome-sessions.ts'
import {
  type OutcomeBounds,
  type OutcomeHead,
  type OutcomeImage,
  OutcomeWalk,
} from './outcome-walk.ts'

/** Three times the longest practical session timeout. */
export const outcomeAgeSeconds = 600
export const outcomeBytesMax: number = 32 * 1_024 * 1_024
/** The entries that a writing session keeps even when the table is full. */
const outcomeCountMin = 16
/** The entries that a full table takes from a burst at a time, so that it searches for the longest one less often. */
const burstTrimCount = 64
const stepMsMax = 1_000
/** A group of a partitioned ensemble refuses a write with this error code or a lower one. No client receives them. */
const refusalErrMax = -600

const noBytes = new Uint8Array(0)

/** The outcome of a write. */
export type Outcome =
  | {
      readonly type: 'applied'
      readonly zxid: Zxid
      readonly err: number
      readonly body: Uint8Array
    }
  | { readonly type: 'neverApplied' }
  /** The table does not reach back far enough, or did not keep the result. */
  | { readonly type: 'unknown' }

/** An entry as it is stored in a snapshot. */
export interface KeptOutcome extends OutcomeEntry {
  readonly sessionHigh: number
  readonly sessionLow: number
  /** The zxid of the session's previous write, or 0 if there is none. */
  readonly previousZxid: Zxid
  /** `bytes[start, end)`, valid until the next entry is read. Undefined if the body was too long to keep. */
  readonly body: ByteSpan | undefined
}

export class OutcomeTable {
  readonly #sessions = new OutcomeSessions()
  readonly #rings = new OutcomeRings(this.#sessions)
  readonly #buffer = new OutcomeBuffer()
  #walk: OutcomeWalk | undefined
  #walkNumber = 0
  /** The sessions that changed since {@link takeChanges}; undefined unless the tree is stored. */
  #changed: Set<SessionId> | undefined
  /** The entries of the session that was last asked about, until the table changes. A query asks about many writes. */
  #asked: { readonly session: number; readonly indexesByCxid: Map<number, number[]> } | undefined
  #floor: Zxid = 0
  /** The cxids of the outcomes that were dropped up to this zxid are not known. */
  #loadedAt: Zxid = 0
  #clockMs = 0
  #stampMs = 0
  /** `#clockMs` in whole seconds. */
  #seconds = 0
  /** The time of the last sweep for expired entries. */
  #sweptSeconds = -1
  #epoch = 0
  /** Whether results match the leader's. False during replay over a fuzzy snapshot, which has effects of later transactions. */
  #isExact = true

  /** The table is complete only for transactions after this zxid. */
  get floor(): Zxid {
    this.#settle()
    return this.#floor
  }

  get count(): number {
    this.#settle()
    return this.#rings.count
  }

  /** Whether clients may begin bursts. The other half of the table takes those that begin before the clients learn that it is full. */
  get hasRoomForBursts(): boolean {
    this.#settle()
    return this.#bytes <= outcomeBytesMax / 2
  }

  /** Whether outcomes are buffered. If so, the recorded reply bodies must stay in place. */
  get hasNotes(): boolean {
    return this.#buffer.count > 0
  }

  /** The memory used by the entries, excluding the session records. */
  get memoryBytes(): number {
    return this.#rings.memoryBytes
  }

  /** Called when the tree was loaded at `zxid` from a snapshot without an outcome table. */
  beginWithout(zxid: Zxid): void {
    this.#floor = zxid
    this.#isExact = zxid === 0
    this.#epoch = epochOf(zxid)
  }

  beginWith(bounds: OutcomeBounds, zxid: Zxid, isExact = true): void {
    this.#floor = bounds.floor
    this.#loadedAt = zxid
    this.#clockMs = bounds.clockMs
    this.#seconds = Math.floor(bounds.clockMs / 1_000)
    this.#stampMs = bounds.stampMs
    this.#epoch = epochOf(zxid)
    this.#isExact = isExact
    this.#order()
  }

  /** The entries of each session must be restored in zxid order. */
  restore(entry: KeptOutcome): void {
    const { sessionHigh, sessionLow, previousZxid, body } = entry
    const session = this.#sessionFor(sessionHigh, sessionLow, previousZxid)
    const { cxid, zxid, err, seconds } = entry
    const { bytes, start, end } = body ?? { bytes: noBytes, start: 0, end: -1 }
    const words = Int32Array.of(
      cxid,
      highHalf(zxid),
      lowHalf(zxid),
      err,
      seconds,
      end - start,
      start,
    )
    this.#rings.add(session, words, 0, bytes)
  }

  /** Called when the last transaction's digest matches the tree's, which proves that results match the leader's from now on. */
  proveExact(): void {
    this.#isExact = true
  }

  /**
   * Records an applied transaction. Internal transactions, which have no positive cxid, are skipped because no client asks for them.
   * A write that failed with SessionMoved or SessionExpired counts as never applied. So does one that failed with BadArguments, because
   * an observer master replaces the write of a moved session with an invalid request. If the client's own write was invalid, sending it
   * again is harmless. A group's refusal is not an outcome either, because the gateway sends the write again with the same cxid.
   */
  record(moment: OutcomeMoment, result: OutcomeResult): void {
    const { cxid, zxid } = moment
    this.#advance(highHalf(zxid), moment.timeMs)
    if (!this.#isExact) this.#floor = zxid
    else if (cxid > 0 && isOutcome(result.err)) this.#append(moment, result)
    if (this.#buffer.isFull) this.#settle()
    if (this.#seconds === this.#sweptSeconds) return
    this.#settle()
    this.#dropOld()
  }

  /** Records the end of a session. Only Quorate's client says with its cxid that it needs no outcome of an earlier burst. */
  closed({ sessionHigh, sessionLow, cxid }: OutcomeMoment): void {
    if (cxid < ownSessionXidMin || isBurstXid(cxid)) return
    this.#settle()
    const session = this.#sessions.find(sessionHigh, sessionLow)
    if (this.#rings.bursting.has(session)) this.#trim(session, ordinaryWritesMax)
  }

  /**
   * @param after a zxid that the client had seen when it sent the write
   * @param comparesCxids whether a write also counts as never applied if all dropped outcomes had lower cxids. That helps if `after` is
   *   so early that answered writes have been dropped since
   */
  find(id: SessionId, cxid: number, after: Zxid, comparesCxids = false): Outcome {
    this.#settle()
    const rings = this.#rings
    const session = this.#sessions.find(sessionIdHigh(id), sessionIdLow(id))
    if (session === noSession) return this.#absent(this.#floor, after)
    for (const index of this.#indexesByCxid(session).get(cxid) ?? []) {
      const { zxid, err } = rings.entry(session, index)
      // Releases up to 0.4.0 stored refusals too.
      if (zxid <= after || !isOutcome(err)) continue
      const body = rings.body(session, index)
      if (body === undefined) return { type: 'unknown' }
      return { type: 'applied', zxid, err, body: body.bytes.slice(body.start, body.end) }
    }
    const isNewer = comparesCxids && cxid > this.#sessions.get(session, SessionField.forgottenCxid)
    const forgotten = Math.min(rings.forgotten(session), isNewer ? this.#loadedAt : Infinity)
    return this.#absent(Math.max(this.#floor, forgotten), after)
  }

  /** Opens a snapshot of the table. Only one may be open at a time. */
  openImage(): OutcomeImage {
    this.#settle()
    const walk = new OutcomeWalk({
      sessions: this.#sessions,
      rings: this.#rings,
      bounds: { floor: this.#floor, clockMs: this.#clockMs, stampMs: this.#stampMs },
      number: ++this.#walkNumber,
      closed: () => {
        if (this.#walk === walk) this.#walk = undefined
      },
    })
    this.#walk = walk
    return walk
  }

  /** From now on the table remembers which sessions change. */
  trackChanges(): void {
    this.#changed = new Set()
  }

  /** The table's bounds, and the sessions whose entries have changed since the last call or since {@link trackChanges}. */
  takeChanges(): { readonly head: OutcomeHead; readonly sessions: Iterable<SessionId> } {
    this.#settle()
    const sessions = this.#changed ?? []
    this.trackChanges()
    const head = {
      floor: this.#floor,
      clockMs: this.#clockMs,
      stampMs: this.#stampMs,
      isExact: this.#isExact,
    }
    return { head, sessions }
  }

  /** Appends a session's entries, if it has any, in the encoding of an {@link OutcomeImage}. */
  writeSession(writer: JuteWriter, id: SessionId): void {
    this.#settle()
    const sessions = this.#sessions
    const session = sessions.find(sessionIdHigh(id), sessionIdLow(id))
    if (session !== noSession) this.#rings.write(writer, session)
  }

  get #bytes(): number {
    return this.#rings.count * entryBytes + this.#rings.bodyBytes
  }

  #indexesByCxid(session: number): ReadonlyMap<number, readonly number[]> {
    if (this.#asked?.session === session) return this.#asked.indexesByCxid
    const indexes = Array.from({ length: this.#countOf(session) }, (_, index) => index)
    const indexesByCxid = Map.groupBy(indexes, (index) => this.#rings.cxid(session, index))
    this.#asked = { session, indexesByCxid }
    return indexesByCxid
  }

  #countOf(session: number): number {
    return this.#sessions.get(session, SessionField.count)
  }

  #trim(session: number, count: number): void {
    this.#beforeChange(session)
    this.#rings.trim(session, count)
  }

  #beforeChange(session: number): void {
    this.#asked = undefined
    this.#walk?.writeAhead(session)
    this.#markChanged(session)
  }

  #markChanged(session: number): void {
    const sessions = this.#sessions
    this.#changed?.add(
      sessionIdOf(
        sessions.get(session, SessionField.idHigh),
        sessions.get(session, SessionField.idLow),
      ),
    )
  }

  #absent(floor: Zxid, after: Zxid): Outcome {
    return floor <= after ? { type: 'neverApplied' } : { type: 'unknown' }
  }

  #advance(epoch: number, timeMs: number): void {
    const stepMs = timeMs - this.#stampMs
    if (epoch === this.#epoch && stepMs > 0) {
      this.#clockMs += stepMs < stepMsMax ? stepMs : stepMsMax
      this.#seconds = Math.floor(this.#clockMs / 1_000)
    }
    this.#epoch = epoch
    this.#stampMs = timeMs
  }

  #append(moment: OutcomeMoment, result: OutcomeResult): void {
    const buffer = this.#buffer
    if (result.body !== buffer.bodies) {
      this.#settle()
      buffer.bodies = result.body
    }
    buffer.add(moment, result, this.#seconds)
  }

  /** Moves the buffered outcomes to their sessions' rings. */
  #settle(): void {
    const buffer = this.#buffer
    const { count, words } = buffer
    const { bytes, position } = buffer.bodies
    const rings = this.#rings
    const bytesAfter = this.#bytes + count * entryBytes + position
    // If the size limit may be reached, every outcome affects what is evicted, so none can be skipped.
    if (bytesAfter <= outcomeBytesMax) buffer.discardSuperseded(this.#sessions, this.#forgetAll)
    for (let number = 0; number < count; number++) {
      const at = buffer.offsetOf(number)
      if (at === -1) continue
      const session = this.#sessionFor(buffer.sessionHigh(at), buffer.sessionLow(at), 0)
      if (!isBurstXid(words[at + EntryField.cxid]!)) rings.trim(session, ordinaryWritesMax - 1)
      rings.add(session, words, at, bytes)
      this.#makeRoom(session)
    }
    buffer.count = 0
  }

  /** @param zxid the newest of the dropped writes */
  readonly #forgetAll = (session: number, zxid: Zxid): void => {
    this.#trim(session, 0)
    this.#rings.forget(session, zxid)
  }

  /**
   * Finds or adds the session, and marks it as the most recent writer.
   * @param previousZxid for a new session, the zxid of its newest dropped write
   */
  #sessionFor(idHigh: number, idLow: number, previousZxid: Zxid): number {
    const sessions = this.#sessions
    const known = sessions.find(idHigh, idLow)
    if (known !== noSession) {
      this.#beforeChange(known)
      sessions.becomeLatest(known)
      return known
    }
    const session = sessions.add(idHigh, idLow)
    sessions.set(session, SessionField.writtenTo, this.#walkNumber)
    this.#rings.forget(session, previousZxid)
    this.#markChanged(session)
    return session
  }

  /** @param writing the session that has just written */
  #makeRoom(writing: number): void {
    const rings = this.#rings
    while (this.#bytes > outcomeBytesMax) {
      if (rings.bursting.size > 0) this.#trimLongestBurst()
      else if (this.#countOf(writing) > outcomeCountMin) rings.dropOldest(writing)
      else this.#remove(this.#sessions.oldest)
    }
  }

  /** Of equally long bursts, the earliest is trimmed, because the order of the set depends on how the table was loaded. */
  #trimLongestBurst(): void {
    let longest = noSession
    for (const session of this.#rings.bursting) {
      const lead = longest === noSession ? 1 : this.#countOf(session) - this.#countOf(longest)
      if (lead > 0 || (lead === 0 && this.#newest(session).zxid < this.#newest(longest).zxid))
        longest = session
    }
    this.#trim(longest, Math.max(ordinaryCapacity, this.#countOf(longest) - burstTrimCount))
  }

  #dropOld(): void {
    this.#sweptSeconds = this.#seconds
    const oldest = this.#seconds - outcomeAgeSeconds
    for (;;) {
      const session = this.#sessions.oldest
      if (session === noSession || this.#newest(session).seconds >= oldest) return
      this.#remove(session)
    }
  }

  /** Removes the least recent writer. The table is then complete only after that session's last write, so `floor` moves there. */
  #remove(session: number): void {
    this.#beforeChange(session)
    this.#floor = this.#newest(session).zxid
    this.#rings.release(session)
    this.#sessions.remove(session)
  }

  #newest(session: number): OutcomeEntry {
    return this.#rings.entry(session, this.#countOf(session) - 1)
  }

  /** Sorts the sessions by their last write, because a snapshot lists them in any order. */
  #order(): void {
    const sessions = Array.from({ length: this.#sessions.end }, (_, session) => ({
      session,
      zxid: this.#newest(session).zxid,
    }))
    for (const { session } of sessions.toSorted((a, b) => a.zxid - b.zxid))
      this.#sessions.becomeLatest(session)
  }
}

/** Whether a write that ended with this error code was executed. */
function isOutcome(err: number): boolean {
  return (
    err > refusalErrMax &&
    err !== ErrorCode.SessionMoved &&
    err !== ErrorCode.SessionExpired &&
    err !== ErrorCode.BadArguments
  )
}

/** Decodes an entry that an {@link OutcomeImage} wrote at `at`. Its body must be there too. */
export function decodeOutcome(bytes: Uint8Array, at: number): KeptOutcome {
  const bodyAt = at + outcomeHeadBytes
  const bodyLength = readInt32(bytes, bodyAt - 4)
  return {
    sessionHigh: readInt32(bytes, at),
    sessionLow: readInt32(bytes, at + 4),
    cxid: readInt32(bytes, at + 8),
    zxid: readLong(bytes, at + 12),
    err: readInt32(bytes, at + 20),
    seconds: readInt32(bytes, at + 24),
    previousZxid: readLong(bytes, at + 28),
    body: bodyLength < 0 ? undefined : { bytes, start: bodyAt, end: bodyAt + bodyLength },
  }
}
