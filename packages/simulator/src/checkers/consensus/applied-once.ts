import { OpCode } from '@quorate/protocol/client/op-code'
import type { Txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { Observation } from '../../history/observation.ts'
import { CommittedCursor, formatZxid, type TxnChronicle } from '../../history/txn-chronicle.ts'
import { effectiveBodies, parentOf } from '../../history/txn-steps.ts'
import { type Checker, committingTypes } from '../checker.ts'

const sequential = /-(\d{10})$/

/**
 * No write takes effect twice.
 *
 * 1. A request (session and xid) has one committed transaction.
 * 2. The sequence numbers under one parent increase, until that parent is created again.
 * 3. The versions of a node grow by one.
 */
export class AppliedOnce implements Checker {
  readonly name = 'applied-once'
  readonly reads: Checker['reads'] = committingTypes
  readonly #cursor: CommittedCursor
  /** By session and xid. */
  readonly #requests = new Map<SessionId, Map<number, Zxid>>()
  readonly #lastNumbers = new Map<string, number>()
  readonly #versions = new Map<string, number>()

  constructor(chronicle: TxnChronicle) {
    this.#cursor = new CommittedCursor(chronicle)
  }

  observe(_observation: Observation): string | undefined {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const problem = this.#checkRequest(next.txn) ?? this.#checkNames(next.txn)
      if (problem !== undefined) return problem
    }
    return undefined
  }

  #checkRequest({ header }: Txn): string | undefined {
    // Transactions that the server generates itself, such as createSession or an expiry, have no client xid.
    if (header.cxid <= 0) return undefined
    let ofSession = this.#requests.get(header.clientId)
    if (ofSession === undefined) this.#requests.set(header.clientId, (ofSession = new Map()))
    const before = ofSession.get(header.cxid)
    ofSession.set(header.cxid, header.zxid)
    return before === undefined
      ? undefined
      : `request ${header.cxid} of session ${header.clientId} was applied twice, as transactions ${formatZxid(before)} and ${formatZxid(header.zxid)}`
  }

  #checkNames(txn: Txn): string | undefined {
    for (const body of effectiveBodies(txn)) {
      switch (body.type) {
        case OpCode.create:
        case OpCode.create2:
        case OpCode.createTTL:
        case OpCode.createContainer: {
          this.#versions.set(body.path, 0)
          // Sequence numbers restart under a newly created node.
          this.#lastNumbers.delete(body.path)
          const problem = this.#checkSequential(body.path)
          if (problem !== undefined) return problem
          break
        }
        case OpCode.setData: {
          const before = this.#versions.get(body.path)
          if (before !== undefined && body.version !== before + 1)
            return `the version of ${body.path} goes from ${before} to ${body.version}`
          this.#versions.set(body.path, body.version)
          break
        }
        default:
          break
      }
    }
    return undefined
  }

  #checkSequential(path: string): string | undefined {
    const digits = sequential.exec(path)?.[1]
    // The locking queue names each lock node after its item, so these digits are not a new sequence number.
    if (digits === undefined || path.includes('/taken/')) return undefined
    const parent = parentOf(path)
    const last = this.#lastNumbers.get(parent) ?? -1
    const number = Number(digits)
    this.#lastNumbers.set(parent, number)
    return number > last ? undefined : `${path} was assigned after number ${last}`
  }
}
