import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { Outcome } from '../client/operation.ts'
import type { Observation } from '../history/observation.ts'
import { CommittedCursor, formatZxid, type TxnChronicle } from '../history/txn-chronicle.ts'
import { type Checker, committingTypes } from './checker.ts'

/**
 * Servers correctly report the outcomes of writes whose replies were lost.
 *
 * 1. A write reported as applied is the transaction that the server names, with the error code that it names.
 * 2. A write reported as never applied has no transaction, then or later. The exception is a transaction that failed because its session
 *    had moved or expired. It has the corresponding error, or the error of the request that an observer master sends in its place.
 * 3. Both rules also hold when another session asks about a session that has ended.
 */
export class WriteOutcomes implements Checker {
  readonly name = 'write-outcomes'
  readonly reads: Checker['reads'] = [...committingTypes, 'replied']
  readonly #chronicle: TxnChronicle
  readonly #cursor: CommittedCursor
  /** The zxids of executed requests, by session and xid. */
  readonly #zxids = new Map<string, Zxid>()
  /** By session and xid, the client that was told that the write was never applied. */
  readonly #denials = new Map<string, string>()

  constructor(chronicle: TxnChronicle) {
    this.#chronicle = chronicle
    this.#cursor = new CommittedCursor(chronicle)
  }

  observe(observation: Observation): string | undefined {
    const late = this.#advance()
    if (late !== undefined || observation.type !== 'replied') return late
    const { client, operation, answer } = observation
    const ended = operation?.type === 'outcomes' ? operation.ended : undefined
    const session = ended?.id ?? observation.session
    for (const outcome of answer.outcomes ?? []) {
      const problem = this.#problem(session, outcome)
      if (problem !== undefined)
        return `${client} is told that its request ${outcome.xid} ${problem}`
      if (outcome.state === 'neverApplied') this.#denials.set(keyOf(session, outcome.xid), client)
    }
    return undefined
  }

  #problem(session: SessionId, outcome: Outcome): string | undefined {
    const { xid } = outcome
    if (outcome.state !== 'applied') {
      const known = this.#zxids.get(keyOf(session, xid))
      return known === undefined || outcome.state !== 'neverApplied'
        ? undefined
        : `was never applied, but it is transaction ${formatZxid(known)}`
    }
    const { zxid, err } = outcome
    const txn = this.#chronicle.isCommitted(zxid) ? this.#chronicle.entryOf(zxid)?.txn : undefined
    if (txn?.header.clientId !== session || txn.header.cxid !== xid)
      return `is transaction ${formatZxid(zxid)}, which is wrong`
    const expected = errorOf(txn)
    return expected === err ? undefined : `ended with ${err}, but it ended with ${expected}`
  }

  #advance(): string | undefined {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const { clientId, cxid } = next.txn.header
      if (cxid <= 0 || tooLate.has(errorOf(next.txn))) continue
      const key = keyOf(clientId, cxid)
      this.#zxids.set(key, next.zxid)
      const client = this.#denials.get(key)
      if (client !== undefined)
        return `${client} was told that its request ${cxid} was never applied, but it is now transaction ${formatZxid(next.zxid)}`
    }
    return undefined
  }
}

/** The errors of a request that was not executed because it arrived too late. */
export const tooLate: ReadonlySet<number> = new Set([
  ErrorCode.SessionMoved,
  ErrorCode.SessionExpired,
  ErrorCode.BadArguments,
])

function errorOf({ body }: Txn): number {
  return body.type === OpCode.error ? body.err : ErrorCode.Ok
}

function keyOf(session: SessionId, xid: number): string {
  return `${session}/${xid}`
}
