import { OpCode, type SessionId } from '@quorate/protocol'
import type { Observation, Proposed } from '../../history/observation.ts'
import { CommittedCursor, type TxnHistory } from '../../history/txn-history.ts'
import { driftPpmMax } from '../../host.ts'
import { usPerMs } from '../../world.ts'
import { type Checker, committingTypes } from '../checker.ts'

interface SessionLife {
  readonly timeoutMs: number
  /** Whether a transaction created the session. A local session has no such transaction. */
  isGlobal: boolean
  /** When any server last received a message from the session. */
  heardAtUs: number
  /** When each server last received a message from the session. */
  heardAtUsByServer: Map<string, number>
  /** A sample of the session's message arrivals, oldest first. */
  readonly heard: Heard[]
}

interface Heard {
  readonly atUs: number
  readonly server: string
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
 *    waiting in the sockets of a paused process counts as received. (Activity that a learner saw may never have reached the leader.)
 * 2. A leader expires no session until it has led for that session's timeout, because a new leader restarts all timeouts.
 * 3. After the faults have ended, a leader does not expire a session that another server has heard from within the timeout, if that server
 *    was in sync for the whole time.
 * 4. At the end, no session remains that has been silent for its timeout plus a margin while a leader was serving.
 */
export class SessionLifetimes implements Checker {
  readonly name = 'session-lifetimes'
  readonly reads: Checker['reads'] = [
    ...committingTypes,
    'connected',
    'disconnected',
    'arrived',
    'termEnded',
    'serverEnded',
    'faultsEnded',
    'proposed',
    'settled',
  ]
  readonly #cursor: CommittedCursor
  readonly #latenessMs: number
  readonly #sessions = new Map<SessionId, SessionLife>()
  readonly #connections = new Map<
    number,
    { readonly session: SessionId; readonly server: string }
  >()
  readonly #leadingSinceUs = new Map<string, number>()
  /** When each server started to serve in its current role and epoch. */
  readonly #termSinceUs = new Map<string, number>()
  #faultsEndedAtUs = 0
  /** Whether the servers form an ensemble. A standalone server never reports `termStarted`. */
  #isEnsemble = false

  constructor(history: TxnHistory, tickTimeMs = 200) {
    this.#latenessMs = lateness.commitMs + lateness.ticks * tickTimeMs
    this.#cursor = new CommittedCursor(history)
  }

  observe(observation: Observation, atUs: number): string | undefined {
    this.#advance(atUs)
    switch (observation.type) {
      case 'connected':
        if (observation.isReadOnly === true) return undefined
        this.#connections.set(observation.connection, observation)
        this.#life(observation.session, observation.timeoutMs)
        return undefined
      case 'disconnected':
        this.#connections.delete(observation.connection)
        return undefined
      case 'arrived':
        // Messages to the client do not keep a session alive.
        if (observation.isFromDialler) this.#arrived(observation.connection, atUs)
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
        const life = this.#life(header.clientId, body.timeOut)
        life.heardAtUs = atUs
        life.isGlobal = true
      }
      if (body.type === OpCode.closeSession) this.#sessions.delete(header.clientId)
    }
  }

  #life(session: SessionId, timeoutMs: number): SessionLife {
    const known = this.#sessions.get(session)
    if (known !== undefined) return known
    const life: SessionLife = {
      timeoutMs,
      isGlobal: false,
      heardAtUs: 0,
      heardAtUsByServer: new Map(),
      heard: [],
    }
    this.#sessions.set(session, life)
    return life
  }

  #arrived(connection: number, atUs: number): void {
    const known = this.#connections.get(connection)
    const life = known === undefined ? undefined : this.#sessions.get(known.session)
    if (known === undefined || life === undefined) return
    life.heardAtUs = atUs
    life.heardAtUsByServer.set(known.server, atUs)
    const { heard } = life
    if (atUs - (heard.at(-1)?.atUs ?? -Infinity) < heardApartMs * usPerMs) return
    heard.push({ atUs, server: known.server })
    if (heard.length > heardMax) heard.shift()
  }

  #proposed({ txn, server }: Proposed, atUs: number): string | undefined {
    const { header, body } = txn
    // An expiry is a closeSession that the server initiates, without a client request.
    if (body.type !== OpCode.closeSession || header.cxid !== 0) return undefined
    const life = this.#sessions.get(header.clientId)
    const heardAtUs = life?.heardAtUsByServer.get(server) ?? -Infinity
    const sinceUs = this.#leadingSinceUs.get(server)
    // Learners only log the expiries that their leader, or a former leader, decided.
    if (life === undefined || (sinceUs === undefined && this.#isEnsemble)) return undefined
    const silentMs = Math.ceil((atUs - heardAtUs) / usPerMs)
    if (silentMs < life.timeoutMs * shortestTimeout)
      return `${server} expires session ${header.clientId} after ${silentMs} ms of silence; its timeout is ${life.timeoutMs} ms`
    const ledMs = sinceUs === undefined ? Infinity : Math.ceil((atUs - sinceUs) / usPerMs)
    if (ledMs < life.timeoutMs * shortestTimeout)
      return `${server} expires session ${header.clientId} after it has led for ${ledMs} ms; the timeout is ${life.timeoutMs} ms`
    const heard = this.#heardByOthers(life, atUs, sinceUs)
    return heard === undefined
      ? undefined
      : `${server} expires session ${header.clientId}, which ${heard.server} had heard from ${Math.floor((atUs - heard.atUs) / usPerMs)} ms before; its timeout is ${life.timeoutMs} ms`
  }

  /** Finds activity of the session, during a period without faults, that a server had enough time to report to the leader. */
  #heardByOthers(
    { heard, timeoutMs }: SessionLife,
    atUs: number,
    sinceUs: number | undefined,
  ): Heard | undefined {
    const fromUs = atUs - timeoutMs * shortestTimeout * usPerMs
    const isCalm =
      this.#faultsEndedAtUs > 0 && this.#faultsEndedAtUs + calmAfterMs * usPerMs < fromUs
    if (!isCalm || sinceUs === undefined || sinceUs > fromUs) return undefined
    return heard.find(
      (it) =>
        it.atUs > fromUs &&
        it.atUs < atUs - touchDelayMs * usPerMs &&
        (this.#termSinceUs.get(it.server) ?? Infinity) <= fromUs,
    )
  }

  #silentProblem(atUs: number): string | undefined {
    const leadingSinceUs = Math.max(this.#faultsEndedAtUs, ...this.#leadingSinceUs.values())
    for (const [session, { heardAtUs, timeoutMs, isGlobal }] of this.#sessions) {
      if (!isGlobal) continue
      const silentMs = (atUs - Math.max(heardAtUs, leadingSinceUs)) / usPerMs
      if (silentMs > timeoutMs + this.#latenessMs)
        return `session ${session} still exists after ${Math.floor(silentMs)} ms of silence; its timeout is ${timeoutMs} ms`
    }
    return undefined
  }
}
