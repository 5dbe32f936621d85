import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { Connected, Observation } from '../../history/observation.ts'
import { formatZxid } from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

const restoring: ReadonlySet<string> = new Set(['auth', 'ping', 'setWatches'])

/**
 * A session never sees an older state than it has already seen, even on another connection. A moving client has two connections, and
 * withholds the input of both. Until its next request, that input is only compared with what it had seen before the move.
 */
export class ZxidOrder implements Checker {
  readonly name = 'zxid-order'
  readonly reads: Checker['reads'] = [
    'dialled',
    'connected',
    'disconnected',
    'invoked',
    'replied',
    'notified',
  ]
  readonly #lastZxids = new Map<SessionId, Zxid>()
  readonly #openByConnection = new Map<number, Connected>()
  readonly #movingSessions = new Set<SessionId>()

  observe(observation: Observation): string | undefined {
    this.#trackMoves(observation)
    if (observation.type !== 'replied' && observation.type !== 'notified') return undefined
    const { session, client, zxid } = observation
    // Missed events that setWatches triggers have no zxid.
    if (zxid < 0) return undefined
    // The server answers an auth request without reading the tree.
    if (observation.type === 'replied' && observation.operation?.type === 'auth') return undefined
    const last = this.#lastZxids.get(session) ?? 0
    if (zxid >= last) {
      if (!this.#movingSessions.has(session)) this.#lastZxids.set(session, zxid)
      return undefined
    }
    return `${client} saw ${formatZxid(zxid)} after ${formatZxid(last)} in session ${session}`
  }

  #trackMoves(observation: Observation): void {
    const open = this.#openByConnection
    if (observation.type === 'connected') open.set(observation.connection, observation)
    else if (observation.type === 'disconnected') open.delete(observation.connection)
    else if (observation.type === 'dialled') {
      for (const { client, session } of open.values())
        if (client === observation.client) this.#movingSessions.add(session)
    } else if (observation.type === 'invoked' && !restoring.has(observation.operation.type))
      this.#movingSessions.delete(observation.session)
  }
}
