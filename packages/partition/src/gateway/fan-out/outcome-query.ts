/**
 * Answers an outcome query from the outcome tables of all groups in which the session can have written.
 *
 * 1. No fence is needed: the reconnect has fenced the earlier connections in all those groups, and so has the close of an ended session.
 * 2. A question's `after` is a zxid of the root group. For a data group, the last checkpoint up to that zxid gives the lower bound.
 * 3. A write was never applied only if every group is certain of that, and no group has been removed since that checkpoint.
 * 4. A client that takes a session over may repeat the xids of the previous owner. The reply to its first query, which has no questions,
 *    names a checkpoint that follows all writes of the previous owner.
 */
import { burstWritesMax } from '@quorate/protocol/client/bursts'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import {
  type OutcomeAnswer,
  type OutcomeQuestion,
  type OutcomesRequest,
  outcomesResponse,
  OutcomeState,
} from '@quorate/protocol/client/outcome-records'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { formatSessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import { computedPasswords } from '@quorate/replica/sessions/session-passwords'
import type { SessionKey } from '../../model/commands.ts'
import { countRemovedGroups, isGroupKnown } from '../../model/owners.ts'
import { type Checkpoint, type GroupId, rootGroup, type StatZxid } from '../../model/records.ts'
import type { Placement } from '../../ports/placement.ts'
import type { ClientSession } from '../connection/client-session.ts'
import type { Task } from '../connection/tasks.ts'
import { emptyReply, replyFrame } from '../routing/frames.ts'
import { tryQuery } from './group-requests.ts'
import { OutcomeGuard } from './outcome-guard.ts'

/** How much of its timeout a session waits for the groups when it asks about an ended one, which may not have used them at all. */
const patienceFraction = 1 / 10

interface Inquiry {
  readonly session: SessionKey
  readonly questions: readonly OutcomeQuestion[]
  /** Set when the groups that have not answered are no longer waited for. */
  isOver: boolean
}

/** What one group knows. */
interface Report {
  /** In the order of the questions. */
  readonly answers: readonly OutcomeAnswer[]
  readonly isOpen?: boolean
}

/** @returns the reply */
export function* answerOutcomes(
  session: ClientSession,
  { questions, ended, proofs }: OutcomesRequest,
  nextHeaderZxid: () => Zxid,
): Task<Uint8Array> {
  const { sessionPasswords = computedPasswords } = session.shared.options
  if (ended === undefined && questions.length === 0) yield* awaitCheckpoint(session, nextHeaderZxid)
  else if (ended && (ended.passwd === null || !sessionPasswords.accepts(ended.id, ended.passwd)))
    return emptyReply(ErrorCode.NoAuth)
  // A repeated question would repeat a large result, and allow another guess at its proof.
  const allowed = questions.slice(0, burstWritesMax).filter(({ xid }) => xid > 0)
  const asked = Array.from(Map.groupBy(allowed, ({ xid }) => xid).values(), ([first]) => first!)
  const inquiry = {
    session: formatSessionId((ended ?? session).id),
    questions: asked,
    isOver: false,
  }
  const found = asked.length === 0 ? [] : yield* findOutcomes(session, inquiry, ended !== undefined)
  const foundByQuestion = new Map(found.map((answer, at) => [asked[at], answer]))
  const guard = new OutcomeGuard(session)
  const answers: OutcomeAnswer[] = []
  for (const [at, question] of questions.entries()) {
    const answer = foundByQuestion.get(question)
    const isShown = answer && (yield* guard.maySee(answer.body, proofs?.[at] ?? undefined))
    answers.push(isShown === true ? answer : without(question, 'unknown'))
  }
  return replyFrame(outcomesResponse, answers)
}

function* findOutcomes(
  session: ClientSession,
  inquiry: Inquiry,
  isOfEnded: boolean,
): Task<OutcomeAnswer[]> {
  const { tasks, shared } = session
  const { placement } = shared
  // The root group comes first. If the session has ended there, it had been blocked in all other groups before.
  const reports = [yield* askGroup(session, rootGroup, inquiry)]
  const mayStillWrite = isOfEnded && reports[0]!.isOpen !== false
  // An ended session has no record of its groups.
  const groups = placement.groups.filter(({ id }) => isOfEnded || session.isAttachedTo(id))
  const removedCount = countRemovedGroups(placement)
  for (const { id } of groups)
    tasks.run(askGroup(session, id, inquiry), (report) => reports.push(report))
  const reportCount = 1 + groups.length
  if (isOfEnded)
    tasks.run(tasks.sleep(session.timeoutMs * patienceFraction), () => (inquiry.isOver = true))
  yield* tasks.until(() => reports.length === reportCount || inquiry.isOver)
  return inquiry.questions.map((question, at) => {
    const answers = reports.map((report) => report.answers[at]!)
    const applied = answers.filter(({ state }) => state === OutcomeState.applied)
    if (applied.length === 1) return { ...applied[0]!, zxid: 0 }
    if (mayStillWrite || reports.length < reportCount) return without(question, 'undecided')
    const removedBefore = checkpointAt(placement, question.after)?.removedGroupCount ?? 0
    const isDenied = answers.every(({ state }) => state === OutcomeState.neverApplied)
    return without(
      question,
      isDenied && removedCount === removedBefore ? 'neverApplied' : 'unknown',
    )
  })
}

function* askGroup(session: ClientSession, group: GroupId, inquiry: Inquiry): Task<Report> {
  const { placement } = session.shared
  for (let failureCount = 0; !inquiry.isOver && isGroupKnown(placement, group); failureCount++) {
    const bounds = inquiry.questions.map(({ after }) => boundIn(placement, group, after))
    const questions = inquiry.questions.map(({ xid }, at) => ({ xid, after: bounds[at] ?? 0 }))
    const args = { session: inquiry.session, questions }
    const outcome = yield* tryQuery(session, group, 'outcomes', args)
    if (!outcome.ok && outcome.refusal === 'invalid') break
    // The placement lags while the root group's replica reloads its tree.
    if (outcome.ok && (group !== rootGroup || placement.zxid >= outcome.value.zxid)) {
      const found = outcomesResponse.decode(new JuteReader(outcome.payload!))
      // Without a bound, a write with this xid may be that of a previous owner.
      const answers = found.map((answer, at) =>
        bounds[at] === undefined && answer.state === OutcomeState.applied
          ? without(answer, 'unknown')
          : answer,
      )
      return { answers, isOpen: outcome.value.isOpen }
    }
    yield* session.tasks.backOff(failureCount)
  }
  return { answers: inquiry.questions.map((question) => without(question, 'unknown')) }
}

/** A zxid of the group's log that precedes the writes sent after the root zxid, and follows those of the session's previous owners. */
function boundIn(placement: Placement, group: GroupId, after: Zxid): Zxid | undefined {
  if (group === rootGroup) return after
  const checkpoint = checkpointAt(placement, after)
  if (checkpoint?.zxids === undefined) return undefined
  return checkpoint.positions[group] === undefined ? 0 : checkpoint.zxids[group]
}

function checkpointAt({ checkpoints }: Placement, zxid: Zxid): Checkpoint | undefined {
  return checkpoints.findLast((checkpoint) => checkpoint.zxid <= zxid)
}

/** Waits until replies name a checkpoint that covers everything that the session's data groups have committed so far. */
function* awaitCheckpoint(session: ClientSession, nextHeaderZxid: () => Zxid): Task {
  const { lanes, tasks, shared } = session
  const { placement, groups } = shared
  const positions = new Map<GroupId, StatZxid>()
  const isCovered = (checkpoint: Checkpoint | undefined): boolean =>
    session.dataGroups.every(
      (group) =>
        !isGroupKnown(placement, group) ||
        (checkpoint?.positions[group] ?? 0) >= (positions.get(group) ?? Infinity),
    )
  session.checkpointDueAtMs = shared.environment.clock.nowMs + shared.checkpointIntervalMs
  for (let pollCount = 0; !isCovered(checkpointAt(placement, nextHeaderZxid())); pollCount++) {
    yield* tasks.backOff(pollCount)
    for (const group of session.dataGroups) {
      if (positions.has(group) || !isGroupKnown(placement, group)) continue
      if ((yield* lanes.barrier(group)) && groups.position(group) > 0)
        positions.set(group, groups.position(group))
    }
    // Replies name a checkpoint only once all lanes have reached it.
    if (isCovered(placement.checkpoints.at(-1)))
      yield* tasks.all(lanes.all.map(({ group }) => lanes.barrier(group)))
  }
  session.checkpointDueAtMs = -Infinity
}

function without(
  { xid }: { readonly xid: number },
  state: Exclude<keyof typeof OutcomeState, 'applied'>,
): OutcomeAnswer {
  return { xid, state: OutcomeState[state], zxid: 0, err: 0, body: null }
}
