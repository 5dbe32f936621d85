import { OpCode } from '@quorate/protocol/client/op-code'
import type { Txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Observation } from '../../history/observation.ts'
import { CommittedCursor, type TxnChronicle } from '../../history/txn-chronicle.ts'
import { committingTypes } from '../checker.ts'

/** Tracks when the expiries of sessions commit. In a partitioned ensemble, only the proposal distinguishes an expiry from a close. */
export class CommittedExpiries {
  static readonly reads: readonly Observation['type'][] = [...committingTypes, 'proposed']
  readonly atUsBySession: Map<SessionId, number> = new Map()
  readonly #cursor: CommittedCursor
  readonly #proposed = new Set<SessionId>()

  constructor(chronicle: TxnChronicle) {
    this.#cursor = new CommittedCursor(chronicle)
  }

  /** @returns whether any expiry has been committed since the last call */
  observe(observation: Observation, atUs: number): boolean {
    if (observation.type === 'proposed') this.#noteProposal(observation.txn)
    const { size } = this.atUsBySession
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const { clientId } = next.txn.header
      if (isExpiry(next.txn) && this.#proposed.has(clientId)) this.atUsBySession.set(clientId, atUs)
    }
    return this.atUsBySession.size > size
  }

  /** If a leader accepts the client's own close, an earlier expiry has been lost with its leader. */
  #noteProposal({ header, body }: Txn): void {
    if (body.type !== OpCode.closeSession) return
    if (header.cxid === 0) this.#proposed.add(header.clientId)
    else if (header.cxid > 0) this.#proposed.delete(header.clientId)
  }
}

function isExpiry({ header, body }: Txn): boolean {
  return body.type === OpCode.closeSession && header.cxid === 0
}
