import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type {
  Connected,
  LocalSessionsReported,
  Observation,
  SessionExpired,
} from '../../history/observation.ts'
import { driftPpmMax } from '../../host.ts'
import { usPerMs } from '../../world.ts'
import type { Checker } from '../checker.ts'

/** A session that only one server knows. */
interface LocalLife {
  timeoutMs: number
  /** When the server last received a message from the session, not counting the connect request. */
  arrivedAtUs: number
  /** The later of `arrivedAtUs` and the time when the client last received a connect response. */
  seenAtUs: number
}

/** The extra time beyond the timeout that a server may need to expire a session, because it checks only once per tick. */
const latenessMs = 2_500
/** The longest time that a connect response can be in flight. */
const welcomeMsMax = 3_000
const driftMax = driftPpmMax / 1_000_000

/**
 * Sessions that have no transaction also expire on time, and not early. These are the local sessions of servers with
 * `localSessionsEnabled`, and all sessions of read-only servers.
 *
 * 1. A server expires such a session only after receiving nothing from it for its timeout.
 * 2. A server does not let a client resume a session that expired long ago.
 * 3. After all load and faults have ended, no server has a local session that has been silent for its timeout plus a margin, or that a
 *    transaction has upgraded to a global one.
 */
export class LocalSessions implements Checker {
  readonly name = 'local-sessions'
  readonly reads: Checker['reads'] = [
    'connected',
    'disconnected',
    'arrived',
    'proposed',
    'termStarted',
    'serverEnded',
    'sessionExpired',
    'faultsEnded',
    'localSessions',
  ]
  readonly #livesByServer = new Map<string, Map<SessionId, LocalLife>>()
  readonly #lifeByConnection = new Map<number, LocalLife>()
  readonly #global = new Set<SessionId>()
  readonly #expiredAtUs = new Map<SessionId, number>()
  #faultsEndedAtUs = 0

  observe(observation: Observation, atUs: number): string | undefined {
    switch (observation.type) {
      case 'connected':
        return this.#connected(observation, atUs)
      case 'disconnected':
        this.#lifeByConnection.delete(observation.connection)
        return undefined
      case 'arrived':
        if (observation.isFromDialler) this.#arrived(observation.connection, atUs)
        return undefined
      case 'proposed': {
        const { header, body } = observation.txn
        if (body.type === OpCode.createSession) this.#global.add(header.clientId)
        return undefined
      }
      case 'termStarted':
        // The sessions of held connections get their full timeout again.
        for (const life of this.#livesByServer.get(observation.server)?.values() ?? [])
          life.seenAtUs = atUs
        return undefined
      case 'serverEnded':
        this.#livesByServer.delete(observation.server)
        return undefined
      case 'sessionExpired':
        return this.#expired(observation, atUs)
      case 'faultsEnded':
        this.#faultsEndedAtUs = atUs
        return undefined
      case 'localSessions':
        return this.#told(observation, atUs)
      default:
        return undefined
    }
  }

  #connected(
    { session, connection, server, timeoutMs }: Connected,
    atUs: number,
  ): string | undefined {
    if (this.#global.has(session)) return undefined
    const expiredAtUs = this.#expiredAtUs.get(session) ?? Infinity
    if (atUs - expiredAtUs > welcomeMsMax * usPerMs)
      return `${server} lets a client resume the expired session ${session}`
    const lives = this.#livesByServer.get(server) ?? new Map<SessionId, LocalLife>()
    this.#livesByServer.set(server, lives)
    const life = lives.get(session) ?? { timeoutMs, arrivedAtUs: -Infinity, seenAtUs: atUs }
    lives.set(session, life)
    life.timeoutMs = timeoutMs
    life.seenAtUs = atUs
    this.#lifeByConnection.set(connection, life)
    return undefined
  }

  #arrived(connection: number, atUs: number): void {
    const life = this.#lifeByConnection.get(connection)
    if (life === undefined) return
    life.arrivedAtUs = atUs
    life.seenAtUs = atUs
  }

  #expired({ server, session }: SessionExpired, atUs: number): string | undefined {
    if (this.#global.has(session)) return undefined
    this.#expiredAtUs.set(session, atUs)
    const lives = this.#livesByServer.get(server)
    const life = lives?.get(session)
    lives?.delete(session)
    if (life === undefined) return undefined
    const silentMs = Math.ceil((atUs - life.arrivedAtUs) / usPerMs)
    return silentMs >= life.timeoutMs * (1 - driftMax)
      ? undefined
      : `${server} expires its session ${session} after ${silentMs} ms of silence; its timeout is ${life.timeoutMs} ms`
  }

  #told({ server, sessions }: LocalSessionsReported, atUs: number): string | undefined {
    for (const session of sessions) {
      if (this.#global.has(session))
        return `${server} treats the global session ${session} as local`
      const life = this.#livesByServer.get(server)?.get(session)
      if (life === undefined) continue
      const silentMs = (atUs - Math.max(life.seenAtUs, this.#faultsEndedAtUs)) / usPerMs
      if (silentMs > life.timeoutMs * (1 + driftMax) + latenessMs)
        return `${server} still has its session ${session} after ${Math.floor(silentMs)} ms of silence; its timeout is ${life.timeoutMs} ms`
    }
    return undefined
  }
}
