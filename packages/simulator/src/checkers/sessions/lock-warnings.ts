import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Observation } from '../../history/observation.ts'
import type { TxnChronicle } from '../../history/txn-chronicle.ts'
import { usPerMs } from '../../world.ts'
import type { Checker } from '../checker.ts'
import { CommittedExpiries } from './committed-expiries.ts'

interface Belief {
  readonly client: string
  readonly session: SessionId
  readonly timeoutUs: number
  /** When the server last received something, and last sent something. */
  heardAtUs: number
  sentAtUs: number
  /** When it last sent something to a client that was not late with its pings. */
  promisedAtUs: number
}

/**
 * No two stock clients believe that they hold one lock. Any session may hold one, and its rival may get it as soon as the session's expiry
 * is committed. So by then the holder must have seen a disconnect: the server has closed the connection, or has been silent for two thirds
 * of the timeout. Times are taken at the server, because the guarantee assumes a short delay on the client's link.
 *
 * A client whose pings do not arrive can only be warned by a close, so its server must have closed the connection by its next tick.
 */
export class LockWarnings implements Checker {
  readonly name = 'lock-warnings'
  readonly reads: Checker['reads'] = [
    ...CommittedExpiries.reads,
    'accepted',
    'connected',
    'disconnected',
    'arrived',
    'serverSent',
    'serverClosed',
    'ticked',
  ]
  readonly #expiries: CommittedExpiries
  /** The connections that are open at both ends. */
  readonly #open = new Map<number, { readonly server: string; sentAtUs: number }>()
  readonly #beliefs = new Map<number, Belief>()

  constructor(chronicle: TxnChronicle) {
    this.#expiries = new CommittedExpiries(chronicle)
  }

  observe(observation: Observation, atUs: number): string | undefined {
    switch (observation.type) {
      case 'accepted':
        this.#open.set(observation.connection, { server: observation.server, sentAtUs: atUs })
        return undefined
      case 'connected': {
        const { client, session, connection, timeoutMs, isReadOnly } = observation
        const sentAtUs = this.#open.get(connection)?.sentAtUs
        if (sentAtUs === undefined || isReadOnly === true) return undefined
        const times = { heardAtUs: sentAtUs, sentAtUs, promisedAtUs: sentAtUs }
        this.#beliefs.set(connection, { client, session, timeoutUs: timeoutMs * usPerMs, ...times })
        return undefined
      }
      case 'disconnected':
      case 'serverClosed':
        this.#open.delete(observation.connection)
        this.#beliefs.delete(observation.connection)
        return undefined
      case 'arrived': {
        const belief = this.#beliefs.get(observation.connection)
        if (belief !== undefined && observation.isFromDialler) belief.heardAtUs = atUs
        return undefined
      }
      case 'serverSent':
        this.#sent(observation.connection, atUs)
        return undefined
      case 'ticked':
        return this.#problem(atUs, observation.server)
      default:
        return this.#expiries.observe(observation, atUs) ? this.#problem(atUs) : undefined
    }
  }

  #sent(connection: number, atUs: number): void {
    const open = this.#open.get(connection)
    const belief = this.#beliefs.get(connection)
    if (open !== undefined) open.sentAtUs = atUs
    if (belief === undefined) return
    // A stock client has left by now, although a simulated one may be more patient.
    if (atUs - belief.sentAtUs > (belief.timeoutUs * 2) / 3) this.#beliefs.delete(connection)
    belief.sentAtUs = atUs
    if (atUs - belief.heardAtUs <= belief.timeoutUs / 3) belief.promisedAtUs = atUs
  }

  #problem(atUs: number, tickedServer?: string): string | undefined {
    for (const [connection, belief] of this.#beliefs) {
      const { client, session, timeoutUs, sentAtUs, promisedAtUs } = belief
      if (!this.#expiries.atUsBySession.has(session)) continue
      const { server } = this.#open.get(connection)!
      const silentUs = atUs - (server === tickedServer ? sentAtUs : promisedAtUs)
      if (silentUs < (timeoutUs * 2) / 3)
        return `session ${session} has expired, but ${client} still believes that it holds its locks: ${server} wrote to n${connection} ${Math.floor(silentUs / usPerMs)} ms ago, and the timeout is ${timeoutUs / usPerMs} ms`
    }
    return undefined
  }
}
