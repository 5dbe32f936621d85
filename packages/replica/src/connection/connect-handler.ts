/**
 * Handles the first frame of a connection, which creates a session or resumes one. The order of the checks follows
 * ZooKeeperServer.processConnectRequest.
 */
import { ordinaryWritesMax } from '@quorate/protocol/client/bursts'
import {
  Capability,
  connectRequest,
  connectResponse,
  SessionRefusal,
} from '@quorate/protocol/client/connect-records'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { agentIdentity } from '@quorate/tree/acl/identity'
import type { Tree } from '@quorate/tree/tree'
import { offeredWritesMax } from '../front/write-offer.ts'
import { unlessMalformed } from '../malformed-record.ts'
import { authenticateCertificate } from './authentication.ts'
import type { ClientConnection } from './client-connection.ts'
import { SessionReserve } from '../memory/session-reserve.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { Authority } from '../roles/authority.ts'
import { computedPasswords, type SessionPasswords } from '../sessions/session-passwords.ts'
import { liveTimeoutMs } from '../sessions/ending-mark.ts'

export type ConnectOutcome =
  /** Create a session with this timeout. */
  | { readonly type: 'create'; readonly timeoutMs: number }
  /** The password is correct: resume the session with this timeout, if it is still alive. */
  | { readonly type: 'reattach'; readonly sessionId: SessionId; readonly timeoutMs: number }
  /** The password is wrong: reply that the session does not exist, and close the connection. */
  | { readonly type: 'refuse' }
  /** Close the connection without a reply. */
  | { readonly type: 'close'; readonly reason: string }

/** The {@link Capability} bits that this server supports. */
const ownCapabilities =
  Capability.linearizableReads |
  Capability.outcomes |
  Capability.refusals |
  Capability.nodeTypes |
  Capability.nodeReads |
  Capability.childPages |
  Capability.subtreeDeletes |
  Capability.outcomeProofs |
  Capability.statChecks |
  Capability.bursts |
  Capability.moves
/** The capabilities that are offered without a leader, and to a gateway, which adds those that it implements itself. */
const basicCapabilities =
  Capability.linearizableReads |
  Capability.refusals |
  Capability.nodeTypes |
  Capability.nodeReads |
  Capability.childPages |
  Capability.moves
const journalCapabilities = Capability.changes | Capability.subtreeHistory | Capability.forgetting
const keeperCapabilities = Capability.keeperApi | Capability.keeperScans

/** The length that ClickHouse declares for its ConnectRequest, whatever it adds to it. */
const plainRequestBytes = 45
/** The protocol versions that change the framing. With version 10, compression, ClickHouse falls back to the plain protocol by itself. */
const keeperSettingsByVersion: ReadonlyMap<number, string> = new Map([
  [11, 'use_xid_64'],
  [12, 'pass_opentelemetry_tracing_context and use_xid_64'],
])

export class ConnectHandler {
  readonly #tree: Tree
  readonly #options: ReplicaOptions
  readonly #passwords: SessionPasswords
  readonly #capabilities: number
  readonly #reserve = new SessionReserve()

  constructor(tree: Tree, options: ReplicaOptions, offersChanges: boolean) {
    const keeper = tree.storage === undefined ? keeperCapabilities : Capability.keeperApi
    this.#capabilities =
      ownCapabilities |
      (offersChanges ? journalCapabilities : 0) |
      (options.keeperApi === true ? keeper : 0)
    this.#tree = tree
    this.#options = options
    this.#passwords = options.sessionPasswords ?? computedPasswords
  }

  decide(
    connection: ClientConnection,
    bytes: Uint8Array,
    frame: { readonly start: number; readonly end: number },
    authority: Pick<Authority, 'isReadOnly' | 'epochZxid' | 'leaderTerm'>,
  ): ConnectOutcome {
    const { isReadOnly, epochZxid, leaderTerm } = authority
    const { start, end } = frame
    const settings =
      end - start === plainRequestBytes && keeperSettingsByVersion.get(readInt32(bytes, start))
    if (settings) {
      const reason = `The client asks for an extension of ClickHouse Keeper's handshake that Quorate does not have. Turn off ${settings} in the <zookeeper> section of ClickHouse's configuration`
      return { type: 'close', reason }
    }
    const request = unlessMalformed(() => connectRequest.decode(new JuteReader(bytes, start, end)))
    if (request === undefined)
      return { type: 'close', reason: 'The first frame is not a valid ConnectRequest' }
    const attempt = request.sessionId === 0n ? 'create' : 'reattach'
    if (connection.link.isAgent === true) connection.addIdentity(agentIdentity)
    else if (!this.#options.admitSession(attempt)) {
      const reason =
        'Session requests exceed the rate set by connection_throttle_tokens; the client will retry'
      return { type: 'close', reason }
    }
    authenticateCertificate(connection, this.#options)
    connection.hasReadOnlyByte = request.readOnly !== undefined
    let offered = isReadOnly ? basicCapabilities : this.#capabilities
    // A gateway answers from the groups' journals, so its root replica tells it whether there is one.
    if (connection.lane !== undefined)
      offered &=
        basicCapabilities |
        journalCapabilities |
        keeperCapabilities |
        Capability.statChecks |
        Capability.bursts
    if (request.capabilities !== undefined) connection.capabilities = request.capabilities & offered
    if (isReadOnly && request.readOnly !== true) {
      const reason = 'The server is read-only, and the client does not accept a read-only server'
      return { type: 'close', reason }
    }
    const lastZxid = Math.max(this.#tree.lastZxid, epochZxid)
    if (request.lastZxidSeen > lastZxid) connection.awaitedZxid = request.lastZxidSeen
    const offeredZxid = attempt === 'reattach' ? (leaderTerm?.offeredZxid ?? 0) : 0
    if (request.lastZxidSeen > Math.max(lastZxid, offeredZxid)) {
      return {
        type: 'close',
        reason: `The client has seen zxid 0x${request.lastZxidSeen.toString(16)}, but this server is at 0x${lastZxid.toString(16)}; the client must try another server`,
      }
    }
    const { minSessionTimeoutMs, maxSessionTimeoutMs } = this.#options
    const boundedMs = Math.min(Math.max(request.timeOut, minSessionTimeoutMs), maxSessionTimeoutMs)
    const timeoutMs = liveTimeoutMs(boundedMs)
    if (request.sessionId === 0n) return this.#create(connection, timeoutMs)
    // Compatibility: Apache ZooKeeper closes the session's current connection before it checks the password, so anyone can disconnect a
    // healthy client. Quorate checks the password first.
    const isPasswordRight =
      request.passwd !== null && this.#passwords.accepts(request.sessionId, request.passwd)
    if (isPasswordRight) return { type: 'reattach', sessionId: request.sessionId, timeoutMs }
    if (this.#passwords.areAllKnown !== false) return { type: 'refuse' }
    const reason = "The server does not have its ensemble's secret yet; the client will retry"
    return { type: 'close', reason }
  }

  #create(connection: ClientConnection, timeoutMs: number): ConnectOutcome {
    const { memory } = this.#options
    if (memory?.isFull !== true) this.#reserve.clear()
    else if (!this.#reserve.take(connection)) {
      memory.refused()
      const reason = 'The server has no memory for new sessions; the client must try another server'
      return { type: 'close', reason }
    }
    return { type: 'create', timeoutMs }
  }

  /**
   * Explains why a session does not exist, for a client whose password was correct.
   * @returns a SessionRefusal
   */
  refusalOf(id: SessionId): number {
    const end = this.#tree.endOf(id)
    if (end !== undefined) return SessionRefusal[end]
    return this.#options.localSessionsEnabled ? SessionRefusal.local : SessionRefusal.unknown
  }

  /** @param session has a `refusal`, a SessionRefusal code, if the client gets no session */
  writeResponse(
    connection: ClientConnection,
    session: { readonly id: SessionId; readonly timeoutMs: number; readonly refusal?: number },
    isReadOnly: boolean,
  ): void {
    const { capabilities } = connection
    const { refusal } = session
    if (asksOutcomes(connection))
      connection.writesMax = can(connection, Capability.bursts)
        ? offeredWritesMax(this.#options, this.#tree.outcomes.hasRoomForBursts)
        : ordinaryWritesMax
    const { writesMax } = connection
    connectResponse.encode(connection.beginFrame(), {
      protocolVersion: 0,
      timeOut: session.timeoutMs,
      sessionId: session.id,
      passwd: session.id === 0n ? new Uint8Array(16) : this.#passwords.issue(session.id),
      readOnly: connection.hasReadOnlyByte ? isReadOnly : undefined,
      ...(capabilities === undefined ? {} : { capabilities }),
      ...(asksOutcomes(connection) ? { outcomes: { writesMax, zxid: this.#tree.lastZxid } } : {}),
      ...(can(connection, Capability.refusals) && refusal !== undefined ? { refusal } : {}),
    })
    connection.endFrame()
  }
}

/** Whether the client may query the outcomes of its writes. */
function asksOutcomes(connection: ClientConnection): boolean {
  return can(connection, Capability.outcomes)
}

function can({ capabilities = 0 }: ClientConnection, capability: number): boolean {
  return (capabilities & capability) !== 0
}
