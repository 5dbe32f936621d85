/**
 * Resolves writes whose replies were lost with a connection. The client queries a Quorate server on the next connection (OpCode.outcomes),
 * and the server replies once none of the writes can be applied any more.
 *
 * 1. A write that was applied is settled with its original result.
 * 2. A write that was never applied is resent as a new request, unless its caller disabled resending or a later write was applied. In the
 *    latter case the server had refused it, and resending would reorder the writes.
 * 3. If the server has forgotten an outcome, another server may know it. If none does, the write fails with `applied: 'unknown'`. Until
 *    then, no write is settled or resent.
 */
import { createRequest, type CreateRequest } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { type CreateMode, isSequential } from '@quorate/protocol/client/create-mode'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import {
  createdPathsProof,
  type OutcomeAnswer,
  type OutcomeQuestion,
  outcomesRequest,
  type OutcomesRequest,
  outcomesResponse,
  OutcomeState,
} from '@quorate/protocol/client/outcome-records'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { Call, type Operation } from './call.ts'
import type { Connection } from '../connection/connection.ts'
import type { SessionIdentity } from '../session/session-state.ts'
import type { ZooKeeperError } from '../zookeeper-error.ts'

/** A write that was sent, and the query for its outcome. */
export interface UnresolvedWrite {
  readonly call: Call
  readonly question: OutcomeQuestion
}

/** The unanswered writes of a lost session: see last-writes.ts. */
export interface LastWrites {
  /** The identity of the lost session. */
  readonly identity: SessionIdentity
  readonly writes: readonly UnresolvedWrite[]
  readonly timeoutMs: number
  /** Why the session was lost. */
  readonly loss: unknown
}

/** The calls whose outcomes can be queried, in their original order. */
export function unresolvedWrites(calls: Iterable<Call>): UnresolvedWrite[] {
  const writes: UnresolvedWrite[] = []
  for (const call of calls)
    if (call.question !== undefined) writes.push({ call, question: call.question })
  return writes
}

/**
 * Queries the outcomes of the writes.
 * @param answered receives the outcomes in the order of the writes, or the error if the query fails. It is not called if the connection is
 *   lost first.
 */
export function askOutcomes(
  connection: Connection,
  writes: readonly UnresolvedWrite[],
  answered: (answers: readonly OutcomeAnswer[], error?: ZooKeeperError) => void,
): void {
  const questions = writes.map(({ question }) => question)
  const proofs = connection.lacks(Capability.outcomeProofs) ? undefined : proofsOf(writes)
  connection.send(
    new Call(
      inquiry({ questions, proofs }),
      (answers) => answered(answers as readonly OutcomeAnswer[]),
      (error) => {
        if (!isLostWithItsConnection(error)) answered([], error)
      },
    ),
  )
}

/** Proves which paths each write asked to create. Without that, a server withholds a created path that the client may not list. */
export function proofsOf(writes: readonly UnresolvedWrite[]): (Uint8Array | null)[] {
  return writes.map(({ call }) => {
    const paths = createsOf(call).map(({ path, flags }) =>
      isSequential(flags as CreateMode) ? `${path}0000000000` : path,
    )
    return paths.length === 0 ? null : createdPathsProof(paths)
  })
}

const createTypes: ReadonlySet<number> = new Set([
  OpCode.create,
  OpCode.create2,
  OpCode.createContainer,
  OpCode.createTTL,
])

/** The creates that a write consists of or contains. */
export function createsOf(call: Call): readonly CreateRequest[] {
  const { type } = call.operation
  if (type !== OpCode.multi && !createTypes.has(type)) return []
  const writer = new JuteWriter()
  call.writeRequest(writer)
  const request = new JuteReader(writer.written())
  if (type !== OpCode.multi) return [createRequest.decode(request)]
  return multiRequest.decode(request).filter((op) => 'flags' in op)
}

/** Whether the server has forgotten the outcome of any of the writes. */
export function isAnyForgotten(answers: readonly OutcomeAnswer[]): boolean {
  return answers.some(({ state }) => state === OutcomeState.unknown)
}

/** Settles the writes by their outcomes. Writes that are to be resent stay pending, and their `question` is cleared. */
export function settleWrites(
  writes: readonly UnresolvedWrite[],
  answers: readonly OutcomeAnswer[],
  cause?: unknown,
): void {
  const lastApplied = answers.findLastIndex(({ state }) => state === OutcomeState.applied)
  writes.forEach(({ call, question }, at) => {
    const answer = answers[at]?.xid === question.xid ? answers[at] : undefined
    if (answer?.state === OutcomeState.applied)
      call.answer(answer.err, new JuteReader(answer.body ?? new Uint8Array(0)))
    else if (answer?.state === OutcomeState.neverApplied) call.takeBack(at > lastApplied)
    else call.fail('ConnectionLoss', cause)
  })
}

/** Whether the call is an outcome query. It is never resent, because the next connection sends its own. */
export function isInquiry(call: Call): boolean {
  return call.operation.type === OpCode.outcomes
}

export function inquiry(request: OutcomesRequest): Operation<readonly OutcomeAnswer[]> {
  return {
    name: 'outcomes',
    type: OpCode.outcomes,
    path: undefined,
    isWrite: false,
    write: (writer) => outcomesRequest.encode(writer, request),
    read: (reader) => outcomesResponse.decode(reader),
  }
}

function isLostWithItsConnection({ code }: ZooKeeperError): boolean {
  return code === 'ConnectionLoss' || code === 'Closed' || code === 'SessionExpired'
}
