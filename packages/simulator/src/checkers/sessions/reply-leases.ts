import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Connected, Observation } from '../../history/observation.ts'
import type { TxnChronicle } from '../../history/txn-chronicle.ts'
import { usPerMs } from '../../world.ts'
import type { Checker } from '../checker.ts'
import { CommittedExpiries } from './committed-expiries.ts'

interface Visit {
  readonly connected: Connected
  readonly unanswered: { readonly xid: number; readonly sentAtUs: number }[]
}

interface Lease {
  readonly connected: Connected
  readonly untilUs: number
}

/**
 * If a read-write server answers a request or a handshake, the session's expiry does not commit within two thirds of that connection's
 * timeout after the client sent it. The recipes keep their locks for that long, even if the connection closes. Any session could hold one,
 * so this is checked for all clients.
 */
export class ReplyLeases implements Checker {
  readonly name = 'reply-leases'
  readonly reads: Checker['reads'] = [
    ...CommittedExpiries.reads,
    'accepted',
    'connected',
    'invoked',
    'replied',
  ]
  readonly #expiries: CommittedExpiries
  readonly #acceptedAtUs = new Map<number, number>()
  readonly #visitByConnection = new Map<number, Visit>()
  readonly #leaseBySession = new Map<SessionId, Lease>()

  constructor(chronicle: TxnChronicle) {
    this.#expiries = new CommittedExpiries(chronicle)
  }

  observe(observation: Observation, atUs: number): string | undefined {
    switch (observation.type) {
      case 'accepted':
        this.#acceptedAtUs.set(observation.connection, atUs)
        return undefined
      case 'connected': {
        const { connection, isReadOnly } = observation
        if (isReadOnly === true) return undefined
        this.#visitByConnection.set(connection, { connected: observation, unanswered: [] })
        return this.#answered(observation, this.#acceptedAtUs.get(connection) ?? -Infinity)
      }
      case 'invoked': {
        const { connection, xid } = observation
        this.#visitByConnection.get(connection)?.unanswered.push({ xid, sentAtUs: atUs })
        return undefined
      }
      case 'replied': {
        const visit = this.#visitByConnection.get(observation.connection)
        const at = visit?.unanswered.findIndex(({ xid }) => xid === observation.xid) ?? -1
        if (visit === undefined || at < 0) return undefined
        return this.#answered(visit.connected, visit.unanswered.splice(at, 1)[0]!.sentAtUs)
      }
      default:
        if (!this.#expiries.observe(observation, atUs)) return undefined
        return Array.from(this.#leaseBySession.values(), (it) => this.#problem(it)).find(Boolean)
    }
  }

  #answered(connected: Connected, sentAtUs: number): string | undefined {
    const { session, timeoutMs } = connected
    const lease = { connected, untilUs: sentAtUs + (timeoutMs * usPerMs * 2) / 3 }
    if (lease.untilUs > (this.#leaseBySession.get(session)?.untilUs ?? -Infinity))
      this.#leaseBySession.set(session, lease)
    return this.#problem(lease)
  }

  #problem({ connected, untilUs }: Lease): string | undefined {
    const { client, session, server, connection, timeoutMs } = connected
    const earlyUs = untilUs - (this.#expiries.atUsBySession.get(session) ?? Infinity)
    return earlyUs > 0
      ? `session ${session} has expired ${Math.ceil(earlyUs / usPerMs)} ms before the end of the lease that ${server} gave ${client} with a reply on n${connection}; the timeout is ${timeoutMs} ms`
      : undefined
  }
}
