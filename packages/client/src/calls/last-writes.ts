/**
 * Resolves the writes that a lost session left unanswered. Quorate servers keep their outcomes for a while after the session ends. Another
 * session queries them, and proves its right to do so with the lost session's password.
 *
 * 1. Each write is settled when its outcome is known, at its own deadline, or after two session timeouts without an outcome.
 * 2. No write is resent. One that was never applied is rejected, and its caller decides what to do.
 * 3. Ephemeral nodes are deleted with the session, so an applied create of one is rejected as if it had not been applied. Otherwise its
 *    caller would believe that it owns the node.
 * 4. While the lost session lives on the servers, they cannot say that a write will never be applied. A client that has replaced the
 *    session resumes it and asks there, which decides that at once.
 */
import { pathRecord } from '@quorate/protocol/client/client-records'
import { type CreateMode, isEphemeral } from '@quorate/protocol/client/create-mode'
import { multiResponse } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { type OutcomeAnswer, OutcomeState } from '@quorate/protocol/client/outcome-records'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { Call } from './call.ts'
import type { Pauses } from '../connection/pauses.ts'
import type { Session } from '../session/session.ts'
import type { SessionRemains } from '../session/session-remains.ts'
import { hasEnded } from '../session/session-state.ts'
import {
  createsOf,
  inquiry,
  type LastWrites,
  proofsOf,
  type UnresolvedWrite,
} from './unresolved-writes.ts'
import type { Clock } from '../world.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

export interface Asking {
  /** The session that sends the queries. If it has ended, the querying stops. */
  readonly session: () => Session
  /** Defined if the client has replaced the lost session. */
  readonly remains?: SessionRemains | undefined
  readonly serverCount: () => number
  readonly clock: Clock
  readonly pauses: Pauses
}

/** Two, because a new leader restarts the timeout of every session. */
const timeoutsMax = 2
/** The pause between queries, as a fraction of the session timeout. Each query costs the servers a transaction. */
const pauseFractionFirst = 1 / 20
const pauseFractionMax = 1 / 4
/** The first pause if the client ends the session itself. The outcomes stay undecided only while that end is in flight. */
const resumedPauseMs = 100

/** Resolves when all the writes are settled. */
export async function settleLastWrites(last: LastWrites, asking: Asking): Promise<void> {
  const { clock, pauses } = asking
  const endMs = clock.nowMs() + timeoutsMax * last.timeoutMs
  let unknownOutcomeCount = 0
  let pauseMs = Math.min(
    last.timeoutMs * pauseFractionFirst,
    asking.remains ? resumedPauseMs : Infinity,
  )
  for (;;) {
    const open = unsettledOf(last)
    const session = asking.session()
    const leftMs = endMs - clock.nowMs()
    if (open.length === 0 || leftMs <= 0 || hasEnded(session)) break
    let told = await ask(session, open, last, leftMs)
    if (told === 'undecided' && session.state === 'connected' && asking.remains !== undefined)
      told = await askResumed(asking.remains, last, endMs - clock.nowMs())
    if (told === 'refused') break
    if (told === 'forgotten') {
      if (++unknownOutcomeCount >= asking.serverCount()) break
      session.move({ isFinal: true })
    } else if (told === 'undecided') {
      await pauses.wait(Math.max(0, Math.min(pauseMs, endMs - clock.nowMs())))
      pauseMs = Math.min(pauseMs * 2, last.timeoutMs * pauseFractionMax)
    }
  }
  giveUpLastWrites(last)
}

/** Fails the writes that are still unsettled. */
export function giveUpLastWrites({ writes, loss }: LastWrites): void {
  for (const { call } of writes) call.fail('SessionExpired', loss)
}

/** The result of a query. `undecided`: the same server may know the writes' outcomes later. `forgotten`: only another server may. */
type Told = 'all' | 'undecided' | 'forgotten' | 'refused'

async function ask(
  session: Session,
  writes: readonly UnresolvedWrite[],
  last: LastWrites,
  deadlineMs: number,
): Promise<Told> {
  const questions = writes.map(({ question }) => question)
  const ended = { id: last.identity.id, passwd: last.identity.password }
  try {
    const proofs = proofsOf(writes)
    const answers = await session.submit(inquiry({ questions, ended, proofs }), { deadlineMs })
    return settle(writes, answers, last)
  } catch (error) {
    // A reply that cannot be decoded counts as a refusal.
    if (!(error instanceof ZooKeeperError)) return 'refused'
    if (error.code === 'Unimplemented') return 'forgotten'
    return error.retryable || error.code === 'SessionExpired' ? 'undecided' : 'refused'
  }
}

/** Also deletes the ephemeral nodes that the writes have made, because the session may last a while longer. */
async function askResumed(
  remains: SessionRemains,
  last: LastWrites,
  deadlineMs: number,
): Promise<Told> {
  const writes = unsettledOf(last)
  if (writes.length === 0) return 'all'
  const questions = writes.map(({ question }) => question)
  const asked = remains.whileResumed(async (old) => {
    const answers = await old.submit(inquiry({ questions, proofs: proofsOf(writes) }), {
      deadlineMs,
    })
    const made = writes.flatMap(({ call }, at) => ephemeralPathsOf(call, answers[at]))
    await remains.removeUnpinned(old, made)
    return settle(writes, answers, last)
  })
  return await asked.catch(() => 'undecided')
}

function unsettledOf({ writes }: LastWrites): readonly UnresolvedWrite[] {
  return writes.filter(({ call }) => !call.isSettled)
}

/** The node that a single create has made, if it is ephemeral. */
function ephemeralPathsOf(call: Call, answer: OutcomeAnswer | undefined): readonly string[] {
  if (answer?.state !== OutcomeState.applied || answer.err !== 0 || answer.body === null) return []
  if (ephemeralsMade(call, answer.body) !== 'all') return []
  return [pathRecord.decode(new JuteReader(answer.body)).path]
}

function settle(
  writes: readonly UnresolvedWrite[],
  answers: readonly OutcomeAnswer[],
  { loss }: LastWrites,
): Told {
  let told: Told = 'all'
  writes.forEach(({ call, question }, at) => {
    const answer = answers[at]
    if (answer?.state === OutcomeState.undecided) told = 'undecided'
    else if (answer?.xid !== question.xid || answer.state === OutcomeState.unknown)
      told = told === 'all' ? 'forgotten' : told
    else if (answer.state === OutcomeState.applied) settleApplied(call, answer, loss)
    else failWithoutTrace(call, loss)
  })
  return told
}

function settleApplied(call: Call, { err, body }: OutcomeAnswer, loss: unknown): void {
  const result = body ?? new Uint8Array(0)
  const made = err === 0 ? ephemeralsMade(call, result) : 'none'
  if (made === 'all') failWithoutTrace(call, loss)
  else if (made === 'some') call.fail('SessionExpired', loss)
  else call.answer(err, new JuteReader(result))
}

/** Fails a write that has left no effect and never will, with `applied: 'no'`. */
function failWithoutTrace(call: Call, loss: unknown): void {
  call.wasSent = false
  call.fail('SessionExpired', loss)
}

/** How much of the write's effect was ephemeral, and so ended with the session. */
function ephemeralsMade(call: Call, result: Uint8Array): 'none' | 'some' | 'all' {
  if (!createsOf(call).some(({ flags }) => isEphemeral(flags as CreateMode))) return 'none'
  if (call.operation.type !== OpCode.multi) return 'all'
  return multiResponse.decode(new JuteReader(result)).some(({ type }) => type === -1)
    ? 'none'
    : 'some'
}
