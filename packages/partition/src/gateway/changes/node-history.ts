/**
 * A page of a node's history. It reads the journal of the unit's owner backwards, and continues at each arrival in the previous group.
 * The history begins where one of those journals does, or at an arrival from a group that has been removed.
 */
import {
  ChangeScope,
  ChangeStatus,
  ChangeType,
  historyPage,
  type HistoryPage,
  type HistoryRecord,
  type HistoryRequest,
} from '@quorate/protocol/client/change-records'
import { getDataResponse, pathWatchRequest } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { encodeHistoryCursor as encodeGroupCursor } from '@quorate/replica/change-streams/serving/cursor'
import { mayReadHistory } from '@quorate/replica/change-streams/serving/past-guard'
import type { ArrivalMarker, ChangeQueries, Placed } from '../../model/change-queries.ts'
import { ownerOf } from '../../model/owners.ts'
import { type GroupId, rootGroup } from '../../model/records.ts'
import type { ClientSession } from '../connection/client-session.ts'
import type { Task } from '../connection/tasks.ts'
import { askOwner } from '../fan-out/group-requests.ts'
import { emptyReply, errorOf, replyBody, replyFrame, requestFrame } from '../routing/frames.ts'
import { decodeHistoryCursor, encodeHistoryCursor, type HistoryCursor } from './cursors.ts'
import { type Answer, GroupJournals, statusOfMissing, unsupported } from './group-journals.ts'
import { type Subject, subjectOf } from './subject.ts'

/** Enough for a unit that is moving. The client repeats the request after longer waits, so that its other requests can proceed. */
const attemptsMax = 6
/** An attempt that waits for a stalled disk takes longer than this, and is not repeated. */
const retryMsMax = 500

/** @returns the reply */
export function* answerHistory(session: ClientSession, request: HistoryRequest): Task<Uint8Array> {
  if (!mayReadHistory(session.shared.options, session.identities))
    return emptyReply(ErrorCode.NoAuth)
  const { path, before, limit } = request
  const subject = subjectOf(session.shared.patterns, path, ChangeScope.node)
  if (subject === undefined || limit < 1) return emptyReply(ErrorCode.BadArguments)
  const reader = new HistoryReader(session, subject, limit)
  const { clock } = session.shared.environment
  const untilMs = clock.nowMs + retryMsMax
  let page = yield* reader.read(before)
  for (let count = 1; page === ChangeStatus.later && count < attemptsMax; count++) {
    if (clock.nowMs >= untilMs) break
    yield* session.tasks.backOff(count)
    page = yield* reader.read(before)
  }
  if (page === unsupported) return emptyReply(ErrorCode.Unimplemented)
  if (typeof page === 'number')
    page = { status: page, beginsAtZxid: 0, beginsAtMs: 0, next: null, records: [] }
  return replyFrame(historyPage, page)
}

class HistoryReader {
  readonly #session: ClientSession
  readonly #journals: GroupJournals
  readonly #subject: Subject
  readonly #limit: number

  constructor(session: ClientSession, subject: Subject, limit: number) {
    this.#session = session
    this.#journals = new GroupJournals(session)
    this.#subject = subject
    this.#limit = limit
  }

  *read(bytes: Uint8Array | null): Task<Answer<HistoryPage>> {
    const start = yield* this.#startAt(bytes)
    if (typeof start === 'number') return start
    const before = start.before && [...start.before]
    const result = yield* this.#readGroup(start.group, { before, stateBefore: 0 })
    if (typeof result === 'number') return result
    const { stop } = result
    let { page } = result
    const oldestZxid = page.records.at(-1)?.zxid
    let cursor = { ...start, before: page.next }
    if (oldestZxid !== undefined) cursor = { ...cursor, oldestGroup: start.group, oldestZxid }
    if (stop !== undefined)
      page = { ...page, beginsAtZxid: stop.position.zxid, beginsAtMs: stop.timeMs }
    if (page.next === null && stop?.type === 'arrival') {
      const departure = yield* this.#departureBefore(stop)
      if (typeof departure === 'object') cursor = { ...cursor, group: stop.from, before: departure }
      else if (departure !== ChangeStatus.expired) return departure
    }
    if (cursor.before !== null) {
      const layoutId = this.#session.shared.placement.layout?.id ?? 0
      return { ...page, next: encodeHistoryCursor(this.#subject, { ...cursor, layoutId }) }
    }
    const earlier = yield* this.#earlierState(cursor, page)
    return typeof earlier === 'number'
      ? earlier
      : { ...page, records: [...page.records, ...earlier] }
  }

  *#startAt(bytes: Uint8Array | null): Task<Answer<HistoryCursor>> {
    const { lanes, shared } = this.#session
    if (bytes === null) {
      const group = ownerOf(shared.placement, this.#subject.unit)
      if (!(yield* lanes.barrier(group))) return ChangeStatus.later
      return { group, before: null, oldestGroup: rootGroup, oldestZxid: 0 }
    }
    const cursor = decodeHistoryCursor(this.#subject, bytes)
    if (typeof cursor === 'number') return cursor
    const status = yield* this.#journals.checkLayout(cursor.layoutId, [
      cursor.group,
      cursor.oldestGroup,
    ])
    return status === ChangeStatus.ok ? cursor : status
  }

  *#readGroup(
    group: GroupId,
    where: Pick<ChangeQueries['readHistory']['args'], 'before' | 'stateBefore'>,
  ): Task<Answer<{ page: HistoryPage; stop: Placed | undefined }>> {
    const args = { ...where, path: this.#subject.path, limit: this.#limit }
    const result = yield* this.#journals.read(group, 'readHistory', args)
    if (typeof result === 'number') return result
    const { payload, stop } = result
    const page = historyPage.decode(new JuteReader(payload))
    return page.status === ChangeStatus.ok ? { page, stop } : page.status
  }

  /** @returns a cursor of the previous group */
  *#departureBefore({ unit, from, releasedAt }: ArrivalMarker): Task<Answer<Uint8Array>> {
    const query = { unit, after: releasedAt - 1, nodes: [] }
    const trace = yield* this.#journals.ask(from, 'traceUnit', query)
    if (typeof trace === 'number') return trace
    const position = trace.markers[0]?.position
    if (position?.zxid !== releasedAt) return statusOfMissing(trace)
    return encodeGroupCursor({ ...position, oldestZxid: 0 })
  }

  /** The state before the oldest change, or the present state of a node without any. */
  *#earlierState(
    { oldestGroup, oldestZxid }: HistoryCursor,
    { beginsAtZxid }: HistoryPage,
  ): Task<Answer<readonly HistoryRecord[]>> {
    const { path, unit } = this.#subject
    if (oldestZxid > 0) {
      const result = yield* this.#readGroup(oldestGroup, { before: null, stateBefore: oldestZxid })
      if (result === ChangeStatus.expired) return []
      return typeof result === 'number' ? result : result.page.records
    }
    const request = requestFrame(OpCode.getData, pathWatchRequest, { path, watch: false })
    const reply = yield* askOwner(this.#session, unit, request)
    // The group checks only the ACL, and the reader may have lost its grant while it waited.
    if (errorOf(reply) !== ErrorCode.Ok || !this.#session.connection.isGranted(path)) return []
    const { data: value, stat } = replyBody(getDataResponse, reply)
    const writer = { session: 0n as SessionId, address: '', identities: [] }
    const head = { type: ChangeType.existing, flags: 0, zxid: stat.mzxid, timeMs: stat.mtime }
    return stat.mzxid > beginsAtZxid ? [] : [{ ...head, value, stat, ...writer }]
  }
}
