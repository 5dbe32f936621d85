/** The current connection of each session on this server. */
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { txnSession } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { TransientMap } from '../collections/transient-map.ts'
import type { Session } from './session-tracker.ts'
import type { ClientConnection } from '../connection/client-connection.ts'

export class SessionConnections {
  readonly #connections = new TransientMap<SessionId, ClientConnection>()
  /** The number of sessions for each 32-bit hash of an ID. It spares most lookups by transaction the allocation of a bigint. */
  readonly #countByHash = new Map<number, number>()

  get(id: SessionId): ClientConnection | undefined {
    return this.#connections.get(id)
  }

  /** The connection of the session that a transaction names. */
  ofTxn(txn: Uint8Array): ClientConnection | undefined {
    if (!this.#countByHash.has(readInt32(txn, 0) ^ readInt32(txn, 4))) return undefined
    return this.get(txnSession(txn))
  }

  set(session: Session, connection: ClientConnection): void {
    if (this.get(session.id) === undefined) this.#count(session, 1)
    this.#connections.set(session.id, connection)
  }

  /** Does nothing if the session has a newer connection. */
  delete(session: Session, connection: ClientConnection): void {
    if (this.get(session.id) !== connection) return
    this.#count(session, -1)
    this.#connections.delete(session.id, connection)
  }

  #count({ idHigh, idLow }: Session, change: 1 | -1): void {
    const hash = idHigh ^ idLow
    const count = (this.#countByHash.get(hash) ?? 0) + change
    if (count === 0) this.#countByHash.delete(hash)
    else this.#countByHash.set(hash, count)
  }
}
