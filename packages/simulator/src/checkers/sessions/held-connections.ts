import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { electorateOf, isQuorum } from '../../history/electorate.ts'
import type {
  Applied,
  Attached,
  Observation,
  Released,
  ServerClosed,
  TermStarted,
} from '../../history/observation.ts'
import { CommittedCursor, type TxnChronicle } from '../../history/txn-chronicle.ts'
import { driftPpmMax } from '../../host.ts'
import { usPerMs } from '../../world.ts'
import type { Checker } from '../checker.ts'
import { NeedlessReloads } from './needless-reloads.ts'

/** The period in which a third of a connection's session timeout has passed since its server last heard from a leader. */
interface Hold {
  readonly earliestUs: number
  readonly latestUs: number
  /** The epoch of the term in which it was last served. */
  readonly epoch: number
  readonly wasObserving: boolean
}

interface Connection extends Attached {
  hold: Hold | undefined
  /** Whether the server has said why it closes the connection. */
  isExplained: boolean
  /** After a reconfiguration, a server delays the output that it has committed to, and a close, until the membership is on disk. */
  hasReconfigured: boolean
}

/** The last two instants at which a link delivered bytes. They are equal if there was only one. */
interface Heard {
  readonly lastUs: number
  readonly previousUs: number
}

interface Server {
  term: TermStarted | undefined
  /** The last epoch that it has stored, or 0 with another engine. */
  zabEpoch: number
  /** Whether this server's own vote is a quorum. With weights, that is possible even among several voters. */
  isQuorum: boolean
  /** The open connections that got their session during a term. */
  readonly connections: Map<number, Connection>
  /** Since the last term ended, when each link from a leader, and each link from a learner, last delivered bytes. */
  readonly heardAtUs: Record<'leaders' | 'learners', Map<number, Heard>>
  /** When it last resumed reading such a link. Like bytes that wait in the kernel, buffered packets count when they are handled. */
  resumedReadingAtUs: number
  readonly reloads: NeedlessReloads
  /** Since the last term ended, whether the server has loaded its state or has been sent a snapshot. */
  hasNewLedger: boolean
  /** A connection that was released in that time because the history changes. */
  releasedForLedger: number | undefined
  /** The session of the last applied transaction, if that has failed with BadArguments. */
  refusedSession: SessionId | undefined
}

/** A server notices the first bytes of a long message only at its next check, half a tick later. */
const noticeUs = 100 * usPerMs
const driftMax = driftPpmMax / 1_000_000

/**
 * A server holds its clients' connections between terms.
 *
 * 1. It sends nothing on them while it has no term.
 * 2. It resumes or releases each one within a third of the session timeout after it last heard from a leader, or as soon afterwards as its
 *    process runs.
 * 3. It closes a connection only if the session ends, or for a reason that it reports.
 * 4. The reason for a release is true. (The session-moves checker verifies `moved`. Nothing shows whether a leader is `unreachable`.)
 * 5. It does not reload its tree without need: see {@link NeedlessReloads}.
 *
 * The other checkers of clients apply to a resumed connection as to any other.
 */
export class HeldConnections implements Checker {
  readonly name = 'held-connections'
  readonly reads: Checker['reads'] = [
    ...NeedlessReloads.reads,
    'termStarted',
    'membershipChanged',
    'peerHeard',
    'ticked',
    'sessionExpired',
    'invoked',
    'attached',
    'serverSent',
    'serverClosed',
    'dropped',
    'resumed',
    'released',
    'serverStopping',
  ]
  readonly #cursor: CommittedCursor
  readonly #servers = new Map<string, Server>()
  /** The timeout that was last committed for each session. */
  readonly #timeoutMsBySession = new Map<SessionId, number>()
  /** The sessions that a client or a server has begun to close. */
  readonly #ending = new Set<SessionId>()

  constructor(chronicle: TxnChronicle) {
    this.#cursor = new CommittedCursor(chronicle)
  }

  observe(observation: Observation, atUs: number): string | undefined {
    if (observation.type === 'invoked') {
      const { operation, session, connection } = observation
      if (operation.type === 'closeSession') this.#ending.add(session)
      if (operation.type === 'reconfig')
        for (const { connections } of this.#servers.values())
          if (connections.has(connection)) connections.get(connection)!.hasReconfigured = true
    }
    if (!('server' in observation)) return undefined
    const server = this.#server(observation.server)
    const problem =
      server.reloads.observe(observation, atUs) ?? this.#observe(server, observation, atUs)
    return problem && `${observation.server} ${problem}`
  }

  #observe(server: Server, observation: Observation, atUs: number): string | undefined {
    switch (observation.type) {
      case 'termStarted':
        server.term = observation
        return server.releasedForLedger === undefined || server.hasNewLedger
          ? undefined
          : `released n${server.releasedForLedger} because its history changes, but has kept its history`
      case 'epochOnDisk':
        server.zabEpoch = observation.epoch
        return undefined
      case 'termEnded':
        endTerm(server, atUs)
        return undefined
      case 'serverStopping':
      case 'serverEnded':
        this.#servers.delete(observation.server)
        return undefined
      case 'membershipChanged':
        server.isQuorum = isQuorum(
          electorateOf(observation.text),
          (it) => it === observation.server,
        )
        return undefined
      case 'peerHeard':
        if (observation.isBuffered === true) server.resumedReadingAtUs = atUs
        else hear(server.heardAtUs[observation.from], observation.connection, atUs)
        return undefined
      case 'ticked':
        return overdue(server, this.#ending, atUs)
      case 'loaded':
      case 'synchronised':
        server.hasNewLedger ||= observation.type === 'loaded' || observation.kind === 'SNAP'
        return undefined
      case 'applied':
        server.refusedSession = refusedSessionOf(observation)
        return undefined
      case 'proposed': {
        const { type, clientId } = observation.txn.header
        if (type === OpCode.closeSession) this.#ending.add(clientId)
        return undefined
      }
      case 'sessionExpired':
        this.#ending.add(observation.session)
        return undefined
      case 'attached': {
        const state = { hold: undefined, isExplained: false, hasReconfigured: false }
        if (server.term !== undefined)
          server.connections.set(observation.connection, { ...observation, ...state })
        return undefined
      }
      default:
        return 'connection' in observation
          ? this.#observeConnection(server, observation, atUs)
          : undefined
    }
  }

  #observeConnection(
    server: Server,
    observation: Extract<Observation, { connection: number }>,
    atUs: number,
  ): string | undefined {
    const connection = server.connections.get(observation.connection)
    if (connection === undefined) return undefined
    const name = `n${observation.connection}`
    switch (observation.type) {
      case 'serverSent':
        return server.term === undefined && !connection.hasReconfigured
          ? `sends on ${name} while it has no term`
          : undefined
      case 'serverClosed':
        return this.#closed(server, connection, observation)
      case 'released': {
        const objection = this.#objection(server, connection, observation.reason, atUs)
        connection.isExplained = true
        return (
          objection && `releases ${name} (${observation.reason ?? 'no reason'}), but ${objection}`
        )
      }
      case 'dropped':
        connection.isExplained = true
        return undefined
      case 'resumed':
        connection.hold = undefined
        return undefined
      default:
        return undefined
    }
  }

  #closed(server: Server, connection: Connection, closed: ServerClosed): string | undefined {
    server.connections.delete(closed.connection)
    return closed.isLost || connection.isExplained || this.#ending.has(connection.session)
      ? undefined
      : `closes n${closed.connection} without reporting a reason`
  }

  /** Why the reason for a release is false, or undefined if it is true. */
  #objection(
    server: Server,
    connection: Connection,
    reason: Released['reason'],
    atUs: number,
  ): string | undefined {
    const { term } = server
    const { session, isHoldable } = connection
    // A release at the end of a term is reported before that end.
    const hold = connection.hold ?? (term && holdOf(server, term, connection, atUs))
    switch (reason) {
      case undefined:
        return isHoldable ? 'it is configured to hold connections' : undefined
      case 'timeout': {
        const leftMs = Math.ceil(((hold?.earliestUs ?? 0) - atUs) / usPerMs)
        return leftMs > 0 ? `could have held it for ${leftMs} ms more` : undefined
      }
      case 'history':
        server.releasedForLedger = connection.connection
        return undefined
      case 'session':
        return this.#isLogged(connection) && !this.#ending.has(session)
          ? `session ${session} is alive`
          : undefined
      case 'leader':
        // A voter that this server has not heard in an election could be Apache ZooKeeper, and have led the epoch in between (ADR 97).
        if (hold !== undefined && server.zabEpoch > hold.epoch + 1) return undefined
        // An observer cannot tell its own failed write from its master's refusal of another connection's write (ADR 97).
        if (hold?.wasObserving && server.refusedSession === session) return undefined
        return term !== undefined && term.epoch === hold?.epoch
          ? undefined
          : 'it has not rejoined the same leader'
      case 'role':
      case 'unreachable':
        return term && `it is ${term.role}`
      case 'handshake':
        return 'the connection has a session'
      case 'output':
        return 'no simulated state is large enough for that'
      default:
        return undefined
    }
  }

  /** Whether the log has the session with the timeout of this connection. */
  #isLogged({ session, timeoutMs }: Connection): boolean {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const { header, body } = next.txn
      if (body.type === OpCode.createSession)
        this.#timeoutMsBySession.set(header.clientId, body.timeOut)
    }
    return this.#timeoutMsBySession.get(session) === timeoutMs
  }

  #server(name: string): Server {
    let server = this.#servers.get(name)
    if (server === undefined) {
      server = {
        term: undefined,
        isQuorum: false,
        connections: new Map(),
        heardAtUs: { leaders: new Map(), learners: new Map() },
        resumedReadingAtUs: 0,
        zabEpoch: 0,
        reloads: new NeedlessReloads(),
        hasNewLedger: false,
        releasedForLedger: undefined,
        refusedSession: undefined,
      }
      this.#servers.set(name, server)
    }
    return server
  }
}

/** A connection that the term has not resumed keeps its earlier deadline. */
function endTerm(server: Server, atUs: number): void {
  const { term, connections, heardAtUs } = server
  if (term === undefined) return
  for (const connection of connections.values())
    connection.hold ??= holdOf(server, term, connection, atUs)
  server.term = undefined
  server.hasNewLedger = false
  server.releasedForLedger = undefined
  heardAtUs.leaders.clear()
  heardAtUs.learners.clear()
}

/**
 * A leader's last contact with a quorum lies between its last contacts with any one link and with all of them. A leader that is a
 * quorum by itself is in contact until its term ends. One that has heard no learner may be such a leader.
 */
function holdOf(
  server: Server,
  { role, epoch }: TermStarted,
  { timeoutMs }: Connection,
  endedAtUs: number,
): Hold {
  const contacts = [...server.heardAtUs[role === 'leading' ? 'learners' : 'leaders'].values()]
  const needsNobody = role === 'leading' && (server.isQuorum || contacts.length === 0)
  const lastUs = needsNobody
    ? endedAtUs
    : Math.max(...contacts.map((it) => it.lastUs), server.resumedReadingAtUs)
  // After a pause, a leader reads each link's old bytes and then its end, so a quorum of them is never heard together.
  const certainUs = contacts.map((it) =>
    role === 'leading' && it.lastUs === endedAtUs ? it.previousUs : it.lastUs,
  )
  const thirdUs = (timeoutMs / 3) * usPerMs
  return {
    earliestUs: Math.min(endedAtUs, ...certainUs) - noticeUs + thirdUs * (1 - driftMax),
    latestUs: lastUs + noticeUs + thirdUs * (1 + driftMax),
    epoch,
    wasObserving: role === 'observing',
  }
}

function refusedSessionOf({ txn: { header, body } }: Applied): SessionId | undefined {
  const isRefused = body.type === OpCode.error && body.err === ErrorCode.BadArguments
  return isRefused ? header.clientId : undefined
}

function hear(links: Map<number, Heard>, connection: number, atUs: number): void {
  const { lastUs: previousUs = atUs } = links.get(connection) ?? {}
  if (!links.has(connection) || previousUs < atUs)
    links.set(connection, { lastUs: atUs, previousUs })
}

function overdue(server: Server, ending: ReadonlySet<SessionId>, atUs: number): string | undefined {
  for (const it of server.connections.values()) {
    const { connection, hold, timeoutMs } = it
    const isClosing = it.isExplained || (it.hasReconfigured && ending.has(it.session))
    if (hold !== undefined && !isClosing && atUs > hold.latestUs)
      return `still holds n${connection}, although it has had no leader for more than a third of the session timeout of ${timeoutMs} ms`
  }
  return undefined
}
