import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { describe, isWrite } from '../../client/operation.ts'
import type { Observation, Replied } from '../../history/observation.ts'
import { formatZxid, isEpochStart, type TxnChronicle } from '../../history/txn-chronicle.ts'
import { matchesReply } from '../write-transaction.ts'
import { isRefusedByLimit } from '../../workload/floods.ts'
import { isRefusedByGrants } from '../../workload/tenants.ts'
import type { Checker } from '../checker.ts'
import { isMissingSubtree } from '../subtree-results.ts'

/**
 * A transaction that a client has seen is never lost.
 *
 * 1. The zxid in a reply or an event is committed when it arrives. (The total-order checker verifies that it stays committed, and that
 *    every later leader has it.)
 * 2. The zxid in a write's reply identifies a transaction with the same session and xid, which does exactly what was requested.
 * 3. A standalone server recovers every transaction that any reply has shown.
 *
 * A read-only server may show transactions that were never committed.
 */
export class AcknowledgedWrites implements Checker {
  readonly name = 'acknowledged-writes'
  readonly reads: Checker['reads'] = ['connected', 'replied', 'notified', 'recovered']
  readonly #chronicle: TxnChronicle
  readonly #readOnlyConnections = new Set<number>()
  #lastShown: { readonly zxid: Zxid; readonly client: string; readonly xid: number } | undefined

  constructor(chronicle: TxnChronicle) {
    this.#chronicle = chronicle
  }

  observe(observation: Observation): string | undefined {
    switch (observation.type) {
      case 'connected':
        if (observation.isReadOnly === true) this.#readOnlyConnections.add(observation.connection)
        return undefined
      case 'replied':
        return this.#readOnlyConnections.has(observation.connection)
          ? undefined
          : this.#replied(observation)
      case 'notified': {
        const { client, connection, zxid } = observation
        if (zxid < 0 || this.#readOnlyConnections.has(connection) || this.#isSettled(zxid))
          return undefined
        return `${client} received an event for ${formatZxid(zxid)}, which is not committed`
      }
      case 'recovered': {
        const { lastZxid } = observation.view
        const shown = this.#lastShown
        if (shown === undefined || shown.zxid <= lastZxid) return undefined
        return `${observation.server} recovered with ${formatZxid(lastZxid)} as its last transaction, but ${shown.client} was shown ${formatZxid(shown.zxid)} by the reply to ${shown.xid}`
      }
      default:
        return undefined
    }
  }

  #replied(reply: Replied): string | undefined {
    const { zxid, client, xid, session, operation, err } = reply
    if (zxid > (this.#lastShown?.zxid ?? 0)) this.#lastShown = { zxid, client, xid }
    if (operation === undefined) return undefined
    if (
      isWrite(operation) &&
      isFromLog(operation.type, err) &&
      !isRefusedByLimit(operation, err) &&
      !isMissingSubtree(reply) &&
      !isRefusedByGrants(reply)
    ) {
      const txn = this.#chronicle.entryOf(zxid)?.txn
      const header = txn?.header
      if (txn === undefined || header?.clientId !== session || header.cxid !== xid)
        return `${client} was told that its request ${xid} is transaction ${formatZxid(zxid)}, which is ${header === undefined ? 'missing' : `request ${header.cxid} of session ${header.clientId}`}`
      if (!matchesReply(reply, txn.body))
        return `${client} received result ${err} for request ${xid}, but transaction ${formatZxid(zxid)} does not match that result of ${describe(operation)}`
    }
    return zxid <= 0 || this.#isSettled(zxid)
      ? undefined
      : `${client} is shown ${formatZxid(zxid)} by the reply to ${xid}, which is not committed`
  }

  /** Counters begin at 1. A zxid with counter 0 stands for an epoch that has no transactions yet. */
  #isSettled(zxid: Zxid): boolean {
    return this.#chronicle.isCommitted(zxid) || isEpochStart(zxid)
  }
}

const refusals: ReadonlySet<number> = new Set([
  ErrorCode.SessionExpired,
  ErrorCode.SessionMoved,
  ErrorCode.EphemeralOnLocalSession,
])

/**
 * Whether a write with this reply has its own transaction. The reply to closeSession carries the last zxid of the batch that it was applied
 * in. A request that is rejected because its session has expired, has moved or is local has no transaction.
 */
function isFromLog(type: string, err: number): boolean {
  return type !== 'closeSession' && !refusals.has(err)
}
