/**
 * The ports that clients connect to: the main one and, optionally, a second one for TLS. They share their connection limits.
 * Connections that never get a session are closed.
 *
 * Compatibility: the port is opened when the server can serve; Apache ZooKeeper opens it first, and a client may connect
 * to a server that never answers it.
 */
import { plainAddress } from '@quorate/client/node/host-resolver'
import type { FourLetterWord } from '@quorate/config/admin/words'
import type { ClientTlsConfig } from '@quorate/config/security/client-tls-config'
import type { ConnectionThrottleOptions } from '@quorate/config/server-config'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type { MoveNotice } from '@quorate/protocol/client/connect-records'
import { TransientMap } from '@quorate/replica/collections/transient-map'
import type { ConnectionView } from '@quorate/replica/monitoring/inspection'
import type { SessionAttempt } from '@quorate/replica/replica-options'
import { hasDescriptorLeft } from '../descriptor-reserve.ts'
import { admitConnection } from '../descriptor-shares.ts'
import type { Identity } from '@quorate/tree/acl/identity'
import { ExitCode, ServerError } from '../../lifecycle/server-error.ts'
import type { Accepted } from '../sockets/acceptance.ts'
import { clientSocketOf } from '../sockets/bare-socket.ts'
import type { ClientSocket } from '../sockets/client-socket.ts'
import { type BoundAddress, ClientListener, type ListenAddress } from './client-listener.ts'
import type { ClientTls } from './client-tls.ts'
import { ConnectionThrottle } from './connection-throttle.ts'
import {
  type InProcessConnection,
  type InProcessListener,
  type InProcessPeer,
  InProcessSocket,
} from './in-process-socket.ts'
import { type AcceptJoin, type LinkOwner, SocketLink } from './socket-link.ts'
import type { WrongProtocol } from './first-bytes.ts'
import type { WordAnswer } from '../../four-letter-words/answer.ts'

export type { BoundAddress }

export interface ClientPortOptions {
  /** Undefined: all addresses. */
  readonly address: string | undefined
  /** 0: any free port. */
  readonly port: number
  /** −1 means 50, Java's default. */
  readonly backlog: number
  readonly maxByAddress: number
  readonly maxTotal: number
  readonly throttle: ConnectionThrottleOptions
  readonly keepsAlive: boolean
  readonly sessionlessTimeoutMs: number
  readonly juteMaxBuffer: number
  /** The whitelist. Any other word is refused without waiting for its argument. Default: all. */
  readonly fourLetterWords?: ReadonlySet<string> | 'all'
  /** Whether the words of ClickHouse Keeper are known. Default false. */
  readonly keeperApi?: boolean | undefined
  /** Default: plaintext only. */
  readonly tls?: ClientTls | undefined
  /** A second port, for TLS only. It requires `tls`. */
  readonly securePort?: ListenAddress | undefined
  /** Default: requests to join or leave are refused. */
  readonly acceptJoin?: AcceptJoin | undefined
}

/** A connection as its replica or, on a partitioned server, the gateway knows it. */
export interface ServedConnection extends ConnectionView {
  readonly identities?: readonly Identity[]
  readonly session?: { readonly isLocal: boolean } | undefined
  /** Whether everything that has arrived is answered, so that closing the connection fails no request. */
  readonly isIdle: boolean
  /** Whether the client understands move notices, and its session can move. */
  readonly canMove: boolean
  askToMove(notice: MoveNotice): void
  /** Sends the buffered output first. */
  close(): void
}

/** Receives the port's connections and their events. `C` is the replica's connection. */
export interface ClientPortHandler<C> {
  /** Returns undefined if clients are not being served, in which case the connection is closed. */
  connected(link: SocketLink<C>): C | undefined
  enterWithInput(connection: C, bytes: Uint8Array, start: number, end: number): void
  /** Everything written to the connection has been sent. */
  drained(connection: C): void
  disconnected(connection: C): void
  hasSession(connection: C): boolean
  answer(word: FourLetterWord, argument: Uint8Array, remoteAddress: string): WordAnswer
  report(level: 'info' | 'warn', code: LogCode, message: string): void
}

/** How long a closing connection may take to send its pending output. */
const lingerMs = 5_000
/** The same limit while the server is stopping. */
const stopLingerMs = 1_000

export class ClientPort<C> implements LinkOwner<C> {
  readonly juteMaxBuffer: number
  readonly keeperApi: boolean | undefined
  readonly tls: ClientTls | undefined
  readonly acceptJoin: AcceptJoin | undefined
  /** Connections that a limit or the throttle rejected. */
  rejectedCount = 0
  /** Connections that were closed because they never asked for a session. */
  sessionlessExpiredCount = 0
  /** Connections that the client or the network ended before the server did. */
  droppedCount = 0
  /** Requests for a new or resumed session that the throttle has admitted. */
  sessionRequestCount = 0
  receivedBytes = 0
  /** While true, clients from the network are refused. Four-letter words and clients in this process are still served. */
  isDraining = false
  #options: ClientPortOptions
  readonly #handler: ClientPortHandler<C>
  readonly #limits = new ConnectionLimits()
  readonly #throttle: ConnectionThrottle
  readonly #mode: ClientTlsConfig['clientPortMode']
  readonly #listener: ClientListener
  readonly #secureListener: ClientListener
  #securePort: number | undefined
  readonly #links = new TransientMap<number, SocketLink<C>>()
  #admittedCount = 0
  #isAccepting = true
  #emptied: (() => void) | undefined

  constructor(options: ClientPortOptions, handler: ClientPortHandler<C>) {
    this.juteMaxBuffer = options.juteMaxBuffer
    this.keeperApi = options.keeperApi
    this.#options = options
    this.#handler = handler
    this.tls = options.tls
    this.acceptJoin = options.acceptJoin
    this.#mode = options.tls?.config.clientPortMode ?? 'plaintext'
    this.#listener = this.#newListener(this.#mode)
    this.#secureListener = this.#newListener('tls')
    this.#throttle = new ConnectionThrottle(options.throttle, performance.now(), Math.random)
  }

  /** Takes the new limits and whitelist. Open connections stay, even above a limit. */
  reloaded({ maxByAddress, maxTotal, fourLetterWords = 'all' }: ClientPortOptions): void {
    this.#options = { ...this.#options, maxByAddress, maxTotal, fourLetterWords }
  }

  isWhitelisted(word: FourLetterWord): boolean {
    const { fourLetterWords = 'all' } = this.#options
    return fourLetterWords === 'all' || fourLetterWords.has(word)
  }

  /** The port that accepts only TLS, once it is bound. */
  get securePort(): number | undefined {
    return this.#securePort
  }

  /**
   * Starts to listen, on the secure port too if there is one.
   * @returns the address and port of the main port
   * @throws ServerError CLIENT_PORT_UNAVAILABLE
   */
  async listen(): Promise<BoundAddress> {
    const bound = await this.#listener.listen(this.#options)
    const secure = this.#options.securePort
    if (secure !== undefined) this.#securePort = (await this.#secureListener.listen(secure)).port
    else if (this.#mode === 'tls') this.#securePort = bound.port
    return bound
  }

  /**
   * Moves the main port to another address. Existing connections stay open.
   *
   * @throws ServerError CLIENT_PORT_UNAVAILABLE; the port then keeps its previous address
   */
  async move(to: BoundAddress): Promise<BoundAddress> {
    if (this.#mode !== 'tls') return await this.#listener.listen(to)
    const message = `A server that accepts only TLS does not open the plaintext client port ${to.address}:${to.port} while it runs.`
    throw new ServerError('CLIENT_PORT_UNAVAILABLE', ExitCode.unexpectedError, message)
  }

  #newListener(mode: ClientTlsConfig['clientPortMode']): ClientListener {
    return new ClientListener({
      key: mode === 'tls' ? 'secureClientPort' : 'clientPort',
      backlog: this.#options.backlog,
      accepted: (connection) =>
        this.#accept(
          mode === 'plaintext'
            ? clientSocketOf(connection)
            : this.#tlsSocketOf(connection, mode === 'unified'),
          mode === 'tls',
        ),
      acceptFailed: (reason) => this.#reportAccept(reason),
    })
  }

  #tlsSocketOf(connection: Accepted, allowsPlaintext: boolean): ClientSocket {
    const socket = this.tls!.socketOf(connection, allowsPlaintext, (code, message) => {
      const { address, port } = socket.peer
      this.#handler.report('warn', code, `from ${plainAddress(address)}:${port}: ${message}`)
    })
    return socket
  }

  #reportAccept(reason: string): void {
    const message = `Cannot accept a client connection: ${reason}. Check the limit of open files (ulimit -n).`
    this.#handler.report('warn', 'CLIENT_ACCEPT_FAILED', message)
  }

  #accept(socket: ClientSocket, isOnSecurePort: boolean): void {
    const releaseDescriptor = admitConnection(socket.descriptor)
    if (releaseDescriptor === undefined) {
      this.rejectedCount++
      this.#reportAccept('the remaining file descriptors are reserved for data files and peers')
      return socket.destroy()
    }
    const { peer } = socket
    const address = plainAddress(peer.address)
    const admission = address === '' ? 'gone' : this.#limits.admit(address, this.#options)
    if (admission !== 'admitted') {
      if (admission !== 'gone') this.#reject(address, admission)
      releaseDescriptor()
      return socket.destroy()
    }
    const ordinal = ++this.#admittedCount
    const link = new SocketLink<C>(socket, this, { address, port: peer.port, ordinal })
    link.isOnSecurePort = isOnSecurePort
    link.releaseDescriptor = releaseDescriptor
    this.#links.set(ordinal, link)
    socket.start(link)
    if (this.#options.keepsAlive) socket.keepAlive()
  }

  /** Opens an in-process connection. The connection limits do not count these, so the caller must bound their number. */
  openConnection(peer: InProcessPeer, listener: InProcessListener): InProcessConnection {
    const socket = new InProcessSocket(peer, listener)
    if (this.#isAccepting) {
      const ordinal = ++this.#admittedCount
      const link = new SocketLink<C>(socket, this, { ...socket.peer, ordinal })
      link.isCounted = false
      link.isInProcess = true
      link.isAgent = peer.isAgent === true
      this.#links.set(ordinal, link)
      socket.start(link)
    } else socket.destroy()
    return socket.connection
  }

  #reject(address: string, limit: 'maxClientCnxns' | 'maxCnxns'): void {
    this.rejectedCount++
    const of = limit === 'maxCnxns' ? 'in total' : `from ${address}`
    const value = limit === 'maxCnxns' ? this.#options.maxTotal : this.#options.maxByAddress
    const message = `Refused a connection from ${address}: the limit of ${value} connections ${of} is reached. Raise ${limit} to allow more.`
    this.#handler.report('warn', 'CLIENT_CONNECTIONS_EXCEEDED', message)
  }

  closed(link: SocketLink<C>): void {
    this.#links.delete(link.ordinal, link)
    link.releaseDescriptor?.()
    link.releaseDescriptor = undefined
    this.#release(link)
    if (link.connection !== undefined) this.#handler.disconnected(link.connection)
    if (this.#links.size === 0) this.#emptied?.()
  }

  #release(link: SocketLink<C>): void {
    if (!link.isCounted) return
    link.isCounted = false
    this.#limits.release(link.remoteAddress)
  }

  /** Whether a client that asks for a session gets it now; if not, its connection must be closed. */
  admitSession(attempt: SessionAttempt): boolean {
    const isAdmitted = this.#throttle.admit(attempt, performance.now())
    if (isAdmitted) this.sessionRequestCount++
    else this.rejectedCount++
    return isAdmitted
  }

  /** The share of session requests that the throttle refuses at random. */
  get dropProbability(): number {
    return this.#throttle.dropShare
  }

  get connectionCount(): number {
    return this.#limits.total
  }

  links(): Iterable<SocketLink<C>> {
    return this.#links.values()
  }

  /** Closes overdue connections: those still without a session, and closing ones whose client does not read the remaining output. */
  sweep(nowMs: number): void {
    // When descriptors run out, the event loop accepts and closes new connections without reporting an error.
    if (!hasDescriptorLeft()) this.#reportAccept('no file descriptor is left')
    for (const link of this.links()) {
      if (link.closingSinceMs !== undefined) {
        if (nowMs - link.closingSinceMs >= lingerMs) link.destroy()
      } else if (this.#isOverdue(link, nowMs)) {
        this.sessionlessExpiredCount++
        link.close()
      }
    }
  }

  #isOverdue({ connection, waitingSinceMs }: SocketLink<C>, nowMs: number): boolean {
    if (connection !== undefined && this.#handler.hasSession(connection)) return false
    return nowMs - waitingSinceMs >= this.#options.sessionlessTimeoutMs
  }

  /** Stops accepting connections. Existing connections stay open. */
  stopAccepting(): void {
    this.#isAccepting = false
    this.#listener.stop()
    this.#secureListener.stop()
  }

  /** Destroys every connection, discarding unsent output. */
  destroyAll(): void {
    for (const link of this.links()) link.destroy()
  }

  /** Closes every connection, and resolves when the last is gone. */
  async closeAll(): Promise<void> {
    if (this.#links.size === 0) return
    const emptied = new Promise<void>((resolve) => (this.#emptied = resolve))
    for (const link of this.links()) link.close()
    const overdue = setTimeout(() => this.destroyAll(), stopLingerMs)
    await emptied
    clearTimeout(overdue)
  }

  connected(link: SocketLink<C>): C | undefined {
    return this.isDraining && link.isCounted ? undefined : this.#handler.connected(link)
  }

  forwardInput(connection: C, bytes: Uint8Array, start: number, end: number): void {
    this.#handler.enterWithInput(connection, bytes, start, end)
  }

  drained(connection: C): void {
    this.#handler.drained(connection)
  }

  answer(word: FourLetterWord, argument: Uint8Array, remoteAddress: string): WordAnswer {
    return this.#handler.answer(word, argument, remoteAddress)
  }

  reportWrongProtocol(link: SocketLink<C>, protocol: WrongProtocol): void {
    const message = `from ${link.remoteAddress}:${link.remotePort}: ${protocol.advice}`
    this.#handler.report('warn', protocol.code, message)
  }

  closing(link: SocketLink<C>): void {
    // The client may reconnect before the socket has closed, so release its slot now. A link with pending output may linger, so it keeps
    // counting against the limits.
    if (link.queuedBytes === 0) this.#release(link)
  }
}

/** Counts connections, in total and per address, and enforces their limits. */
class ConnectionLimits {
  readonly #countsByAddress = new Map<string, number>()
  #total = 0

  get total(): number {
    return this.#total
  }

  /** Counts a connection, or names the key whose limit it would exceed. A limit of 0 means none. */
  admit(
    address: string,
    { maxByAddress, maxTotal }: ClientPortOptions,
  ): 'admitted' | 'maxClientCnxns' | 'maxCnxns' {
    const count = this.#countsByAddress.get(address) ?? 0
    if (maxTotal > 0 && this.#total >= maxTotal) return 'maxCnxns'
    if (maxByAddress > 0 && count >= maxByAddress) return 'maxClientCnxns'
    this.#countsByAddress.set(address, count + 1)
    this.#total++
    return 'admitted'
  }

  release(address: string): void {
    const count = this.#countsByAddress.get(address)!
    if (count === 1) this.#countsByAddress.delete(address)
    else this.#countsByAddress.set(address, count - 1)
    this.#total--
  }
}
