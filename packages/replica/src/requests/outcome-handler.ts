/**
 * Reports to a client the outcomes of writes whose replies were lost.
 *
 * 1. A query is answered after a fence: a transaction of the session that changes nothing. Once the fence is applied, each earlier write
 *    of the session has been applied here or will never be applied anywhere. So if the outcome table is certain that it has no such
 *    write, the write was never applied and may be sent again.
 * 2. A client asks about an ended session through another session, and proves ownership with the ended session's password.
 * 3. Unless passwords are secret, a result that the querying client may not see is reported as unknown; see `outcome-access.ts`.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import {
  type EndedSession,
  type OutcomeAnswer,
  outcomesRequest,
  type OutcomesRequest,
  outcomesResponse,
  OutcomeState,
} from '@quorate/protocol/client/outcome-records'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { isAllowed } from '@quorate/tree/acl/acl-check'
import { isSuper } from '@quorate/tree/acl/identity'
import { type Outcome, outcomeBytesMax } from '@quorate/tree/outcomes/outcome-table'
import type { Tree } from '@quorate/tree/tree'
import type { ReplyOrder } from '../connection/reply-order.ts'
import { unlessMalformed } from '../malformed-record.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { Authority } from '../roles/authority.ts'
import { computedPasswords, type SessionPasswords } from '../sessions/session-passwords.ts'
import { OutcomeAccess } from './outcome-access.ts'
import type { OrderedRequest } from './write.ts'

export class OutcomeHandler {
  readonly #tree: Tree
  readonly #host: { readonly authority: Authority }
  readonly #order: ReplyOrder
  readonly #options: ReplicaOptions
  readonly #passwords: SessionPasswords

  constructor(parts: {
    readonly tree: Tree
    readonly host: { readonly authority: Authority }
    readonly order: ReplyOrder
    readonly options: ReplicaOptions
  }) {
    this.#tree = parts.tree
    this.#host = parts.host
    this.#order = parts.order
    this.#options = parts.options
    this.#passwords = parts.options.sessionPasswords ?? computedPasswords
  }

  get #authority(): Authority {
    return this.#host.authority
  }

  /** @param reader positioned at the request's record */
  ask(request: OrderedRequest, reader: JuteReader): void {
    const asked = readRequest(reader)
    if (asked === undefined) {
      this.#refuse(request, ErrorCode.MarshallingError)
      return
    }
    const { ended } = asked
    if (ended !== undefined) {
      this.#queryEndedSession(request, ended, asked)
      return
    }
    this.#authority.fence(request, (err) => {
      if (err !== ErrorCode.Ok) return this.#refuse(request, err)
      const { fencesMoves } = this.#authority
      this.#answer(request, () => {
        const answers = this.#answers(request, request.session.id, asked)
        return fencesMoves ? answers : answers.map(unknownIfNever)
      })
    })
  }

  #queryEndedSession(
    request: OrderedRequest,
    { id, passwd }: EndedSession,
    asked: OutcomesRequest,
  ): void {
    if (passwd === null || !this.#passwords.accepts(id, passwd)) {
      this.#refuse(request, ErrorCode.NoAuth)
      return
    }
    this.#authority.fenceEnded(request, id, (isOver) => {
      this.#answer(request, () => {
        const answers = this.#answers(request, id, asked)
        return isOver ? answers : answers.map(undecidedIfNever)
      })
    })
  }

  /** Limits the reply to about the size of all stored outcomes, because a query may name the same large result many times. */
  #answers(
    request: OrderedRequest,
    session: SessionId,
    { questions, proofs }: OutcomesRequest,
  ): OutcomeAnswer[] {
    const access = this.#accessOf(request)
    const { gate, admitted } = request.connection
    let lengthBytes = 0
    return questions.map(({ xid, after }, index) => {
      if (lengthBytes > outcomeBytesMax) return answerOf(xid, { type: 'unknown' })
      const outcome = this.#tree.outcomes.find(session, xid, after)
      if (outcome.type !== 'applied') return answerOf(xid, outcome)
      lengthBytes += outcome.body.length
      const isHidden =
        !gate.maySeeOutcome(admitted, outcome.body) ||
        access?.maySee(outcome.zxid, outcome.body, proofs?.[index] ?? undefined) === false
      return answerOf(xid, isHidden ? { type: 'unknown' } : outcome)
    })
  }

  /** Undefined if the querying client may see every result. */
  #accessOf({ identities }: OrderedRequest): OutcomeAccess | undefined {
    const { skipAcl, anySaslUserId } = this.#options
    if (skipAcl || this.#passwords.areSecret || isSuper(identities)) return undefined
    const tree = this.#tree
    return new OutcomeAccess(tree, (node, perms) =>
      isAllowed(tree.aclById(tree.znodes.aclId(node)), perms, identities, anySaslUserId),
    )
  }

  /** @param answers called only when the request is next in order, because they may be large and the client may be gone by then */
  #answer(request: OrderedRequest, answers: () => readonly OutcomeAnswer[]): void {
    const { connection, xid } = request
    this.#order.ready(request, () => {
      const out = connection.beginReply(xid, this.#tree.lastZxid, ErrorCode.Ok)
      outcomesResponse.encode(out, answers())
      connection.endReply()
    })
  }

  #refuse(request: OrderedRequest, err: number): void {
    const { connection, xid } = request
    this.#order.ready(request, () => connection.reply(xid, this.#tree.lastZxid, err))
  }
}

/** Decodes a copy, because the proofs are needed after the fence, when the socket's buffer has been reused. */
function readRequest({ bytes, position, remaining }: JuteReader): OutcomesRequest | undefined {
  const copy = new Uint8Array(bytes.subarray(position, position + remaining))
  return unlessMalformed(() => outcomesRequest.decode(new JuteReader(copy)))
}

export function answerOf(xid: number, outcome: Outcome): OutcomeAnswer {
  if (outcome.type === 'applied') {
    const { zxid, err, body } = outcome
    return { xid, state: OutcomeState.applied, zxid, err, body }
  }
  return { xid, state: OutcomeState[outcome.type], zxid: 0, err: 0, body: null }
}

function unknownIfNever(answer: OutcomeAnswer): OutcomeAnswer {
  return answer.state === OutcomeState.neverApplied
    ? { ...answer, state: OutcomeState.unknown }
    : answer
}

function undecidedIfNever(answer: OutcomeAnswer): OutcomeAnswer {
  return answer.state === OutcomeState.neverApplied
    ? { ...answer, state: OutcomeState.undecided }
    : answer
}
