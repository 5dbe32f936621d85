import { isEphemeral } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Txn, TxnBody } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { describe, hasKeeperWrite, type Operation, writesIn } from '../client/operation.ts'
import type { CommittedTree } from '../history/committed-tree.ts'
import type { Observation, Replied } from '../history/observation.ts'
import { CommittedCursor, formatZxid } from '../history/txn-chronicle.ts'
import { effectiveBodies } from '../history/txn-steps.ts'
import { type Prediction, predictWrites } from '../history/write-prediction.ts'
import { type Checker, committingTypes } from './checker.ts'
import { effectsProblem, resultsProblem } from './predicted-writes.ts'
import { tooLate } from './write-outcomes.ts'

/**
 * A request that has one of ClickHouse Keeper's writes does what the model predicts from the tree just before its transaction.
 *
 * 1. The transaction has exactly the predicted effects or the predicted error, whether or not the client receives a reply.
 * 2. The reply, or the outcome that a server reports later, has the predicted result for each write.
 * 3. If sessions cannot own ephemeral nodes, a request that would create one is refused before any of its writes is evaluated. A leader
 *    refuses it with an error transaction, and other servers without one. No other request fails with `EphemeralOnLocalSession`.
 */
export class KeeperResults implements Checker {
  readonly name = 'keeper-results'
  readonly reads: Checker['reads'] = [
    ...committingTypes,
    'invoked',
    'replied',
    'ephemeralsDisabled',
  ]
  readonly #committed: CommittedTree
  readonly #cursor: CommittedCursor
  /** By session and xid. A request has a prediction once it is committed. */
  readonly #requests = new Map<string, { readonly operation: Operation; prediction?: Prediction }>()
  #areEphemeralsDisabled = false

  constructor(committed: CommittedTree) {
    this.#committed = committed
    this.#cursor = new CommittedCursor(committed.chronicle)
  }

  observe(observation: Observation): string | undefined {
    if (observation.type === 'ephemeralsDisabled') this.#areEphemeralsDisabled = true
    if (observation.type === 'invoked' && hasKeeperWrite(observation.operation)) {
      const { session, xid, operation } = observation
      this.#requests.set(`${session}/${xid}`, { operation })
    }
    if (this.#requests.size === 0) return undefined
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const problem = this.#txnProblem(next.txn)
      if (problem !== undefined) return problem
    }
    return observation.type === 'replied' ? this.#replied(observation) : undefined
  }

  #txnProblem(txn: Txn): string | undefined {
    const { clientId: session, cxid, zxid } = txn.header
    const request = this.#requests.get(`${session}/${cxid}`)
    const err = errorOf(txn.body)
    if (request === undefined || tooLate.has(err)) return undefined
    const isRefused = this.#isRefused(request.operation)
    if (isRefused && err === ephemeralRefusal.err) return undefined
    const before = { tree: this.#committed.now, position: zxid - 1, session }
    const prediction = isRefused
      ? ephemeralRefusal
      : predictWrites(writesIn(request.operation), before)
    request.prediction = prediction
    const problem =
      err === prediction.err
        ? effectsProblem(prediction, effectiveBodies(txn))
        : `its result is ${err}, and should be ${prediction.err}`
    return problem && `${formatZxid(zxid)} is ${describe(request.operation)}, but ${problem}`
  }

  #replied(reply: Replied): string | undefined {
    const { client, session, operation, answer } = reply
    const owner = (operation?.type === 'outcomes' && operation.ended?.id) || session
    const applied = answer.outcomes?.filter((it) => it.state === 'applied') ?? [reply]
    for (const each of applied) {
      const problem = this.#resultProblem(owner, each)
      if (problem !== undefined) return `${client} gets a wrong result for ${each.xid}: ${problem}`
    }
    return undefined
  }

  #resultProblem(
    session: SessionId,
    { xid, err, answer }: Pick<Replied, 'xid' | 'err' | 'answer'>,
  ): string | undefined {
    const { operation, prediction } = this.#requests.get(`${session}/${xid}`) ?? {}
    if (operation === undefined) return undefined
    if (prediction !== undefined) return resultsProblem(prediction, { operation, err, answer })
    const errors = answer.results?.map((it) => ('err' in it ? it.err : ErrorCode.Ok)) ?? [err]
    if (this.#isRefused(operation) && errors.includes(ephemeralRefusal.err)) return undefined
    return errors.some((it) => refusals.has(it)) ? undefined : 'no transaction has executed it'
  }

  #isRefused(operation: Operation): boolean {
    return (
      this.#areEphemeralsDisabled &&
      writesIn(operation).some((write) => 'mode' in write && isEphemeral(write.mode))
    )
  }
}

const ephemeralRefusal: Prediction = { err: ErrorCode.EphemeralOnLocalSession, effects: [] }

/** The errors with which any request can fail before the leader evaluates it. */
const refusals: ReadonlySet<number> = new Set([
  ErrorCode.SessionExpired,
  ErrorCode.SessionMoved,
  ErrorCode.NotReadOnly,
])

/** The error of the transaction, or of its first operation that failed. */
function errorOf(body: TxnBody): number {
  const parts = body.type === OpCode.multi ? body.txns : [body]
  const errors = parts.map((it) => (it.type === OpCode.error ? it.err : ErrorCode.Ok))
  return errors.find((err) => err !== ErrorCode.Ok) ?? ErrorCode.Ok
}
