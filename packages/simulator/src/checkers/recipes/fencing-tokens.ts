import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Observation } from '../../history/observation.ts'
import { CommittedCursor, formatZxid, type TxnChronicle } from '../../history/txn-chronicle.ts'
import { effectiveBodies } from '../../history/txn-steps.ts'
import { lockOfTokenPath } from '../../workload/contended.ts'
import { type Checker, committingTypes } from '../checker.ts'

/**
 * A client that has lost a lock cannot make writes guarded by it. Each holder writes its token under the lock's guard, and the written
 * tokens never decrease in transaction order.
 */
export class FencingTokens implements Checker {
  readonly name = 'fencing-tokens'
  readonly reads: Checker['reads'] = committingTypes
  readonly #cursor: CommittedCursor
  readonly #tokensByLock = new Map<string, number>()

  constructor(chronicle: TxnChronicle) {
    this.#cursor = new CommittedCursor(chronicle)
  }

  observe(_observation: Observation): string | undefined {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next())
      for (const body of effectiveBodies(next.txn)) {
        const problem = this.#written(body, next.txn.header.zxid)
        if (problem !== undefined) return problem
      }
    return undefined
  }

  #written(body: TxnBody, zxid: Zxid): string | undefined {
    const isWrite =
      body.type === OpCode.setData || body.type === OpCode.create || body.type === OpCode.create2
    const lock = isWrite ? lockOfTokenPath(body.path) : undefined
    if (!isWrite || lock === undefined || body.data === null) return undefined
    const token = Number(utf8Decode(body.data))
    const last = this.#tokensByLock.get(lock) ?? 0
    this.#tokensByLock.set(lock, token)
    return token < last
      ? `the holder of ${lock} with token ${formatZxid(token)} writes at ${formatZxid(zxid)}, after one with ${formatZxid(last)}`
      : undefined
  }
}
