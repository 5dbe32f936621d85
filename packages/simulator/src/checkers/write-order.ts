import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Observation } from '../history/observation.ts'
import { CommittedCursor, formatZxid, type TxnChronicle } from '../history/txn-chronicle.ts'
import { type Checker, committingTypes } from './checker.ts'

/**
 * A session's writes take effect in the order in which its client sent them, also if a server sends them again to a new leader.
 *
 * A close that an Apache ZooKeeper learner forwards is exempt. It succeeds even if the session has moved on, as `apache-learners` requires.
 */
export class WriteOrder implements Checker {
  readonly name = 'write-order'
  readonly reads: Checker['reads'] = [...committingTypes, 'zabPacketSent']
  readonly #cursor: CommittedCursor
  readonly #lastXidBySession = new Map<SessionId, number>()
  /** The closes that Apache ZooKeeper learners have forwarded, as `session/xid`. */
  readonly #unconditionalCloses = new Set<string>()

  constructor(chronicle: TxnChronicle) {
    this.#cursor = new CommittedCursor(chronicle)
  }

  observe(observation: Observation): string | undefined {
    if (observation.type === 'zabPacketSent') {
      const { isApache, isFromLearner, subject } = observation
      if (isApache && isFromLearner && subject?.op === OpCode.closeSession)
        this.#unconditionalCloses.add(`${subject.session}/${subject.cxid}`)
      return undefined
    }
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const { clientId, cxid, type } = next.txn.header
      // A write from a connection that its client has left may fail at any later time.
      if (cxid <= 0 || type === OpCode.error) continue
      if (this.#unconditionalCloses.has(`${clientId}/${cxid}`)) continue
      const lastXid = this.#lastXidBySession.get(clientId) ?? 0
      if (cxid < lastXid)
        return `request ${cxid} of session ${clientId} is applied as ${formatZxid(next.zxid)}, after its later request ${lastXid}`
      this.#lastXidBySession.set(clientId, cxid)
    }
    return undefined
  }
}
