import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Connected, Observation, Proposed } from '../../history/observation.ts'
import { CommittedCursor, type TxnChronicle } from '../../history/txn-chronicle.ts'
import { driftPpmMax } from '../../host.ts'
import { usPerMs } from '../../world.ts'
import { type Checker, committingTypes } from '../checker.ts'

interface SessionLife {
  /** The first timeout that was granted or committed, and each longer one since. */
  readonly timeouts: { readonly atUs: number; readonly timeoutMs: number }[]
  /** Whether a transaction created the session. A local session has no such transaction. */
  isGlobal: boolean
  /** When any server last received a message from the session. */
  heardAtUs: number
  /** The message that keeps the session alive for longest, of those that each server has received. */
  readonly heardByServer: Map<string, Heard>
  /** A sample of the session's message arrivals, oldest first. */
  readonly heard: Heard[]
}

interface Heard {
  readonly atUs: number
  readonly server: string
  /** The timeout of the message's connection. */
  readonly timeoutMs: number
}

/** How long after the timeout a leader may expire a session: time for the commit, and ticks for activity reports and rounding. */
const lateness = { commitMs: 2_100, ticks: 2 }
/** This long after the last fault, elections have finished and messages in flight have arrived. */
const calmAfterMs = 3_000
/** The longest time that a learner may take to report a session's activity to its leader, in the absence of faults. */
const touchDelayMs = 400
/** The fraction of a timeout after which it can elapse on the fastest clock. */
const shortestTimeout = 1 - driftPpmMax / 1_000_000
/** The minimum interval between the sampled arrivals of a session, and the maximum number of samples. */
const heardApartMs = 50
const heardMax = 200

/**
 * Sessions expire on time, and not early.
 *
 * 1. A leader or a standalone server expires a session only if it has itself received nothing from the session for its timeout. Data
 *    waiting in the sockets of a paused process counts as received, but messages behind a request to close the session do not. (Activity
 *    that a learner saw may never have reached the leader.)
 * 2. A leader expires no session until it has led for that session's timeout, because a new leader restarts all timeouts.
 * 3. After the faults have ended, a leader does not expire a session that another server has heard from within the timeout, if that server
 *    was in sync for the whole time.
 * 4. At the end, no session remains that has been silent for its timeout plus a margin while a leader was serving.
 *
 * Servers may grant different timeouts (ADR 66). In 1 and 3, each message counts for the timeout of its connection. In 2 and 4, the longest
 * timeout counts, because a new leader takes it from the log, and an abandoned handshake can restore it at any time.
 */
export class SessionLifetimes implements Checker {
  readonly name = 'session-lifetimes'
  readonly reads: Checker['reads'] = [
    ...committingTypes,
    'resumeAsked',
    'connected',
    'disconnected',
    'invoked',
    'arrived',
    'agentLinked',
    'termEnded',
    'serverEnded',
    'faultsEnded',
    'proposed',
    'settled',
  ]
  readonly #cursor: CommittedCursor
  readonly #latenessMs: number
  readonly #sessions = new Map<SessionId, SessionLife>()
  readonly #connections = new Map<number, Connected>()
  /** A handshake or message that arrives ends its session's silence, even if the client has left the connection by then. */
  readonly #sessionByConnection = new Map<number, SessionId>()
  /** The sessions of connected agents, which count as active. */
  readonly #serverByAgent = new Map<SessionId, string>()
  readonly #leadingSinceUs = new Map<string, number>()
  /** When each server started to serve in its current role and epoch. */
  readonly #termSinceUs = new Map<string, number>()
  #faultsEndedAtUs = 0
  /** Whether the servers form an ensemble. A standalone server never reports `termStarted`. */
  #isEnsemble = false

  constructor(chronicle: TxnChronicle, tickTimeMs = 200) {
    this.#latenessMs = lateness.commitMs + lateness.ticks * tickTimeMs
    this.#cursor = new CommittedCursor(chronicle)
  }

  observe(observation: Observation, atUs: number): string | undefined {
    this.#advance(atUs)
    switch (observation.type) {
      case 'resumeAsked':
        this.#sessionByConnection.set(observation.connection, observation.session)
        return undefined
      case 'connected':
        if (observation.isReadOnly === true) {
          this.#sessionByConnection.delete(observation.connection)
          return undefined
        }
        this.#connections.set(observation.connection, observation)
        this.#sessionByConnection.set(observation.connection, observation.session)
        this.#life(observation.session, observation.timeoutMs, atUs)
        return undefined
      case 'disconnected':
        this.#connections.delete(observation.connection)
        return undefined
      case 'invoked':
        // A server ignores what follows a request to close the session.
        if (observation.operation.type === 'closeSession')
          this.#connections.delete(observation.connection)
        return undefined
      case 'arrived':
        // Messages to the client do not keep a session alive.
        if (observation.isFromDialler) this.#arrived(observation.connection, atUs)
        return undefined
      case 'agentLinked':
        if (observation.isConnected)
          this.#serverByAgent.set(observation.session, observation.server)
        else this.#agentLeft(observation.session, atUs)
        return undefined
      case 'termStarted':
        this.#isEnsemble = true
        this.#termSinceUs.set(observation.server, atUs)
        if (observation.role === 'leading') this.#leadingSinceUs.set(observation.server, atUs)
        return undefined
      case 'recovered':
        this.#leadingSinceUs.set(observation.server, atUs)
        return undefined
      case 'termEnded':
      case 'serverEnded': {
        // Check now if the leader stops after the last fault, as it does when all servers are stopped. A restart resets all timeouts.
        const isLast =
          observation.type === 'serverEnded' &&
          this.#faultsEndedAtUs > 0 &&
          this.#leadingSinceUs.has(observation.server)
        const problem = isLast ? this.#silentProblem(atUs) : undefined
        for (const [session, server] of this.#serverByAgent)
          if (observation.type === 'serverEnded' && server === observation.server)
            this.#agentLeft(session, atUs)
        this.#leadingSinceUs.delete(observation.server)
        this.#termSinceUs.delete(observation.server)
        return problem
      }
      case 'faultsEnded':
        this.#faultsEndedAtUs = atUs
        return undefined
      case 'proposed':
        return this.#proposed(observation, atUs)
      case 'settled':
        return this.#silentProblem(atUs)
      default:
        return undefined
    }
  }

  #advance(atUs: number): void {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const { header, body } = next.txn
      if (body.type === OpCode.createSession) {
        const life = this.#life(header.clientId, body.timeOut, atUs)
        life.heardAtUs = atUs
        life.isGlobal = true
      }
      if (body.type === OpCode.closeSession) this.#sessions.delete(header.clientId)
    }
  }

  #life(session: SessionId, timeoutMs: number, atUs: number): SessionLife {
    const life: SessionLife = this.#sessions.get(session) ?? {
      timeouts: [{ atUs: -Infinity, timeoutMs }],
      isGlobal: false,
      heardAtUs: 0,
      heardByServer: new Map(),
      heard: [],
    }
    if (timeoutMs > life.timeouts.at(-1)!.timeoutMs) life.timeouts.push({ atUs, timeoutMs })
    this.#sessions.set(session, life)
    return life
  }

  #agentLeft(session: SessionId, atUs: number): void {
    this.#serverByAgent.delete(session)
    const life = this.#sessions.get(session)
    if (life !== undefined) life.heardAtUs = atUs
  }

  #arrived(connection: number, atUs: number): void {
    const session = this.#sessionByConnection.get(connection)
    const life = session === undefined ? undefined : this.#sessions.get(session)
    if (life === undefined) return
    life.heardAtUs = atUs
    const known = this.#connections.get(connection)
    if (known === undefined) return
    const message = { atUs, server: known.server, timeoutMs: known.timeoutMs }
    if (dueUs(message) >= dueUs(life.heardByServer.get(known.server) ?? message))
      life.heardByServer.set(known.server, message)
    const { heard } = life
    if (atUs - (heard.at(-1)?.atUs ?? -Infinity) < heardApartMs * usPerMs) return
    heard.push(message)
    if (heard.length > heardMax) heard.shift()
  }

  #proposed({ txn, server }: Proposed, atUs: number): string | undefined {
    const { header, body } = txn
    // An expiry is a closeSession that the server initiates, without a client request.
    if (body.type !== OpCode.closeSession || header.cxid !== 0) return undefined
    const life = this.#sessions.get(header.clientId)
    const sinceUs = this.#leadingSinceUs.get(server)
    // Learners only log the expiries that their leader, or a former leader, decided.
    if (life === undefined || (sinceUs === undefined && this.#isEnsemble)) return undefined
    const own = life.heardByServer.get(server)
    if (own !== undefined && atUs <= dueUs(own) - usPerMs)
      return `${server} expires session ${header.clientId} after ${Math.ceil((atUs - own.atUs) / usPerMs)} ms of silence; its timeout is ${own.timeoutMs} ms`
    const { timeoutMs } = life.timeouts.findLast((it) => it.atUs <= (sinceUs ?? 0))!
    const ledMs = sinceUs === undefined ? Infinity : Math.ceil((atUs - sinceUs) / usPerMs)
    if (ledMs < timeoutMs * shortestTimeout)
      return `${server} expires session ${header.clientId} after it has led for ${ledMs} ms; the timeout is ${timeoutMs} ms`
    const heard = this.#heardByOthers(life, atUs, sinceUs)
    return heard === undefined
      ? undefined
      : `${server} expires session ${header.clientId}, which ${heard.server} had heard from ${Math.floor((atUs - heard.atUs) / usPerMs)} ms before; its timeout is ${heard.timeoutMs} ms`
  }

  /** Finds activity of the session, during a period without faults, that a server had enough time to report to the leader. */
  #heardByOthers(
    { heard }: SessionLife,
    atUs: number,
    sinceUs: number | undefined,
  ): Heard | undefined {
    if (this.#faultsEndedAtUs === 0 || sinceUs === undefined) return undefined
    const calmSinceUs = Math.max(sinceUs, this.#faultsEndedAtUs + calmAfterMs * usPerMs)
    return heard.find((it) => {
      const fromUs = atUs - it.timeoutMs * shortestTimeout * usPerMs
      return (
        it.atUs > fromUs &&
        it.atUs < atUs - touchDelayMs * usPerMs &&
        Math.max(calmSinceUs, this.#termSinceUs.get(it.server) ?? Infinity) <= fromUs
      )
    })
  }

  #silentProblem(atUs: number): string | undefined {
    const leadingSinceUs = Math.max(this.#faultsEndedAtUs, ...this.#leadingSinceUs.values())
    for (const [session, { heardAtUs, timeouts, isGlobal }] of this.#sessions) {
      if (!isGlobal || this.#serverByAgent.has(session)) continue
      const { timeoutMs } = timeouts.at(-1)!
      const silentMs = (atUs - Math.max(heardAtUs, leadingSinceUs)) / usPerMs
      if (silentMs > timeoutMs + this.#latenessMs)
        return `session ${session} still exists after ${Math.floor(silentMs)} ms of silence; its timeout is ${timeoutMs} ms`
    }
    return undefined
  }
}

/** The earliest time at which the session may expire after this message. */
function dueUs({ atUs, timeoutMs }: Heard): number {
  return atUs + timeoutMs * shortestTimeout * usPerMs
}
