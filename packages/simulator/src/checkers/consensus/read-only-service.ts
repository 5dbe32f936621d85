import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { isLinearizable, isWrite, type Operation } from '../../client/operation.ts'
import type { Observation, Replied } from '../../history/observation.ts'
import { CommittedCursor, formatZxid, type TxnChronicle } from '../../history/txn-chronicle.ts'
import { type Checker, committingTypes } from '../checker.ts'
import { isRefusedByLimit } from '../../workload/floods.ts'
import { isRefusedByGrants } from '../../workload/tenants.ts'

interface ReadOnlyConnection {
  readonly server: string
  /** The zxid in this connection's replies. Undefined until the first reply. */
  zxid: Zxid | undefined
}

/**
 * A server that is partitioned from its ensemble serves only reads.
 *
 * 1. Writes, syncs and linearizable reads are rejected with NotReadOnly, unless grants or limits have refused them at admission.
 * 2. All replies on a connection carry the same zxid: the state cannot change until the server finds a leader, and then it closes its
 *    read-only connections. Some server has logged that transaction, but it need not be committed.
 * 3. The server's sessions are local: no transaction creates or closes one.
 *
 * The read-state checker verifies that the replies match the state at that zxid.
 */
export class ReadOnlyService implements Checker {
  readonly name = 'read-only-service'
  readonly reads: Checker['reads'] = ['connected', 'disconnected', 'replied', ...committingTypes]
  readonly #chronicle: TxnChronicle
  readonly #cursor: CommittedCursor
  readonly #connections = new Map<number, ReadOnlyConnection>()
  readonly #sessions = new Map<SessionId, string>()

  constructor(chronicle: TxnChronicle) {
    this.#chronicle = chronicle
    this.#cursor = new CommittedCursor(chronicle)
  }

  observe(observation: Observation): string | undefined {
    switch (observation.type) {
      case 'connected': {
        const { connection, server, session } = observation
        if (observation.isReadOnly !== true) return undefined
        this.#connections.set(connection, { server, zxid: undefined })
        this.#sessions.set(session, server)
        return undefined
      }
      case 'disconnected':
        this.#connections.delete(observation.connection)
        return undefined
      case 'replied': {
        const connection = this.#connections.get(observation.connection)
        return connection === undefined ? undefined : this.#replied(observation, connection)
      }
      default:
        return this.#advance()
    }
  }

  #replied(reply: Replied, connection: ReadOnlyConnection): string | undefined {
    const { operation, err, client, xid, zxid } = reply
    // The server answers an auth request without reading the tree.
    if (operation === undefined || operation.type === 'auth') return undefined
    const { server } = connection
    const isAdmitted = !isRefusedByGrants(reply) && !isRefusedByLimit(operation, err)
    if (isBeyondReading(operation) && isAdmitted && err !== ErrorCode.NotReadOnly)
      return `${client} receives result ${err} for request ${xid} (${operation.type}) from ${server}, which is read-only`
    connection.zxid ??= zxid
    if (connection.zxid !== zxid)
      return `${client} is shown ${formatZxid(connection.zxid)} and then ${formatZxid(zxid)} by ${server}, which is read-only`
    return this.#chronicle.entryOf(zxid) === undefined
      ? `${client} is shown ${formatZxid(zxid)} by ${server}, but no server logged it`
      : undefined
  }

  #advance(): string | undefined {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const { zxid, txn } = next
      const server = this.#sessions.get(txn.header.clientId)
      const { type } = txn.body
      if (server !== undefined && (type === OpCode.createSession || type === OpCode.closeSession))
        return `${formatZxid(zxid)} belongs to session ${txn.header.clientId}, which ${server} created while it was read-only`
    }
    return undefined
  }
}

function isBeyondReading(operation: Operation): boolean {
  if (operation.type === 'closeSession') return false
  return isWrite(operation) || operation.type === 'sync' || isLinearizable(operation)
}
