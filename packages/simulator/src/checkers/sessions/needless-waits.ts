import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { limitsPath } from '@quorate/replica/admission/limits'
import { isLinearizable, type Operation } from '../../client/operation.ts'
import type { Invoked, LinksIdle, Observation, Proposed } from '../../history/observation.ts'
import { CommittedCursor, type TxnChronicle } from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

/**
 * Between two idle moments, every message in flight arrives and every server ends an event-loop iteration. The longest exchange is an
 * observer's handshake: a revalidation and a lease, each through a master and with two rounds of pings.
 */
const idleCountMax = 16
const plainReads: ReadonlySet<Operation['type']> = new Set(['exists', 'getData', 'getChildren'])

interface Connection {
  readonly client: string
  readonly server: string
  readonly session: SessionId
  /** Oldest first. Undefined during the handshake. */
  readonly requests?: Invoked[]
  /** The idle moments through which the handshake or the oldest request has waited without a reason. */
  idleCount: number
}

/**
 * A stalled write delays only those who depend on it. Waits are measured in moments at which the links are idle, so no other fault can
 * explain them.
 *
 * 1. A live global session that has no transaction in flight is resumed, or its connection is closed.
 * 2. A plain read that follows no unanswered request of its connection is answered, unless the run has rate limits.
 *
 * During a reconfiguration, an acknowledged proposal may wait for another quorum. An Apache ZooKeeper learner needs the answers about
 * all sessions in order, and may serve observers, so in its ensemble only the leader's clients are checked. A leader with a full store
 * queues the writes that its learners forward, and their revalidations wait in the same queues. That excuses only handshakes with learners.
 */
export class NeedlessWaits implements Checker {
  readonly name = 'needless-waits'
  readonly reads: Checker['reads'] = [
    'proposed',
    'applied',
    'termStarted',
    'termEnded',
    'serverEnded',
    'zabPacketSent',
    'resumeAsked',
    'connected',
    'disconnected',
    'invoked',
    'replied',
    'linksIdle',
  ]
  readonly #cursor: CommittedCursor
  readonly #connections = new Map<number, Connection>()
  readonly #termsByServer = new Map<string, { readonly epoch: number; lastZxid: Zxid }>()
  readonly #globalSessions = new Set<SessionId>()
  /** Infinity once the session's end has been proposed, because a refusal waits for all proposals. */
  readonly #lastZxidBySession = new Map<SessionId, Zxid>()
  #reconfigZxid: Zxid = 0
  #hasApacheLearner = false
  #hasLimits = false

  constructor(chronicle: TxnChronicle) {
    this.#cursor = new CommittedCursor(chronicle)
  }

  observe(observation: Observation): string | undefined {
    if (observation.type === 'linksIdle') return this.#check(observation)
    this.#trackServers(observation)
    this.#trackClients(observation)
    return undefined
  }

  #trackServers(observation: Observation): void {
    const { type } = observation
    if (type === 'proposed') this.#proposed(observation)
    else if (type === 'zabPacketSent') this.#hasApacheLearner ||= observation.isApache
    else if (type === 'termStarted') this.#termsByServer.set(observation.server, { ...observation })
    else if (type === 'termEnded' || type === 'serverEnded')
      this.#termsByServer.delete(observation.server)
    else if (type === 'applied') {
      const term = this.#termsByServer.get(observation.server)
      if (term !== undefined) term.lastZxid = observation.zxid
    }
  }

  #proposed({ zxid, txn }: Proposed): void {
    const { clientId, type } = txn.header
    const before = this.#lastZxidBySession.get(clientId) ?? 0
    const last = type === OpCode.closeSession ? Infinity : Math.max(before, zxid)
    this.#lastZxidBySession.set(clientId, last)
    if (type === OpCode.reconfig) this.#reconfigZxid = Math.max(this.#reconfigZxid, zxid)
  }

  #trackClients(observation: Observation): void {
    const { type } = observation
    if (type === 'resumeAsked' && observation.isRealClient !== true)
      this.#connections.set(observation.connection, { ...observation, idleCount: 0 })
    else if (type === 'connected')
      this.#connections.set(observation.connection, { ...observation, requests: [], idleCount: 0 })
    else if (type === 'disconnected') this.#connections.delete(observation.connection)
    else if (type === 'invoked') {
      const { connection, operation } = observation
      this.#hasLimits ||= 'path' in operation && operation.path === limitsPath
      this.#connections.get(connection)?.requests?.push(observation)
    } else if (type === 'replied') {
      const connection = this.#connections.get(observation.connection)
      const at = connection?.requests?.findIndex(({ xid }) => xid === observation.xid) ?? -1
      if (at >= 0) connection!.requests!.splice(at, 1)
      if (at === 0) connection!.idleCount = 0
    }
  }

  #check(idle: LinksIdle): string | undefined {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next())
      if (next.txn.header.type === OpCode.createSession)
        this.#globalSessions.add(next.txn.header.clientId)
    for (const number of idle.connections) {
      const connection = this.#connections.get(number)
      if (connection === undefined) continue
      connection.idleCount = this.#isAnswerDue(connection, idle) ? connection.idleCount + 1 : 0
      if (connection.idleCount <= idleCountMax) continue
      const { client, server, requests } = connection
      const subject = requests === undefined ? 'the handshake' : `read ${requests[0]!.xid}`
      return `${server} leaves ${subject} of ${client} on n${number} unanswered, although the links are idle and only other sessions' writes are stalled`
    }
    return undefined
  }

  #isAnswerDue({ server, session, requests }: Connection, idle: LinksIdle): boolean {
    const { leader, isStoreFull = false } = idle
    const term = this.#termsByServer.get(server)
    if (term === undefined || term.epoch !== this.#termsByServer.get(leader)?.epoch) return false
    if (this.#hasApacheLearner && server !== leader) return false
    const awaitedZxid = Math.max(this.#lastZxidBySession.get(session) ?? 0, this.#reconfigZxid)
    if (awaitedZxid > term.lastZxid) return false
    if (requests === undefined)
      return this.#globalSessions.has(session) && (server === leader || !isStoreFull)
    const operation = requests[0]?.operation
    if (operation === undefined || this.#hasLimits) return false
    return plainReads.has(operation.type) && !isLinearizable(operation)
  }
}
