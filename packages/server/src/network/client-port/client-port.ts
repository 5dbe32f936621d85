/**
 * The TCP port clients connect to: accepts within limits, greets, and closes what never becomes a session.
 *
 * Compatibility: the port is opened when the server can serve; Apache ZooKeeper opens it first, and a client may connect
 * to a server that never answers it.
 */
import { type AddressInfo, createServer, type Server } from 'node:net'
import type { LogCode } from '@quorate/consensus'
import { type SessionAttempt, TransientMap } from '@quorate/replica'
import { hasDescriptorLeft, isForClients } from '../descriptor-reserve.ts'
import { listeningHost } from '../listening-host.ts'
import type { FourLetterWord } from '../../four-letter-words/word.ts'
import { ExitCode } from '../../lifecycle/exit-code.ts'
import { ServerError } from '../../lifecycle/server-error.ts'
import { acceptFrom } from '../sockets/acceptance.ts'
import { clientSocketOf } from '../sockets/bare-socket.ts'
import type { ClientSocket } from '../sockets/client-socket.ts'
import { ConnectionLimits } from './connection-limits.ts'
import { ConnectionThrottle, type ConnectionThrottleOptions } from './connection-throttle.ts'
import type { Greeting } from './first-bytes.ts'
import { type LinkOwner, SocketLink } from './socket-link.ts'

export interface ClientPortOptions {
  /** Undefined: all addresses. */
  readonly address: string | undefined
  /** 0: any free port. */
  readonly port: number
  /** −1: 50, as Java has it. */
  readonly backlog: number
  readonly maxByAddress: number
  readonly maxTotal: number
  readonly throttle: ConnectionThrottleOptions
  readonly keepsAlive: boolean
  readonly sessionlessTimeoutMs: number
  readonly juteMaxBuffer: number
  /** The whitelist. Any other word is refused without waiting for its argument. Default: all. */
  readonly fourLetterWords?: ReadonlySet<string> | 'all'
}

/** Who connections are for. `C` is the replica's connection. */
export interface ClientPortHandler<C> {
  /** Undefined: nobody is served now, and the connection is closed. */
  connected(link: SocketLink<C>): C | undefined
  received(connection: C, bytes: Uint8Array, start: number, end: number): void
  /** Everything written to the connection has been sent. */
  drained(connection: C): void
  disconnected(connection: C): void
  hasSession(connection: C): boolean
  answer(word: FourLetterWord, argument: Uint8Array): string
  report(level: 'info' | 'warn', code: LogCode, message: string): void
}

/** What the port is bound to. */
export interface BoundAddress {
  readonly address: string
  readonly port: number
}

/** How long a connection that is being closed may take to send what it still has. */
const lingerMs = 5_000
/** The same while the server stops. */
const stopLingerMs = 1_000

export class ClientPort<C> implements LinkOwner<C> {
  readonly juteMaxBuffer: number
  /** Connections that were turned away for a limit or by the throttle. */
  rejectedCount = 0
  /** Connections that were closed because they never asked for a session. */
  sessionlessExpiredCount = 0
  receivedBytes = 0
  readonly #options: ClientPortOptions
  readonly #handler: ClientPortHandler<C>
  readonly #limits: ConnectionLimits
  readonly #throttle: ConnectionThrottle
  #server: Server = newServer()
  /** It accepts no more, wherever it may be moving to. */
  #isStopped = false
  readonly #links = new TransientMap<number, SocketLink<C>>()
  #admittedCount = 0
  #emptied: (() => void) | undefined

  constructor(options: ClientPortOptions, handler: ClientPortHandler<C>) {
    this.juteMaxBuffer = options.juteMaxBuffer
    this.#options = options
    this.#handler = handler
    this.#limits = new ConnectionLimits(options)
    this.#throttle = new ConnectionThrottle(options.throttle, performance.now(), Math.random)
  }

  isWhitelisted(word: FourLetterWord): boolean {
    const { fourLetterWords = 'all' } = this.#options
    return fourLetterWords === 'all' || fourLetterWords.has(word)
  }

  /**
   * Starts to listen.
   * @returns the address and port that clients reach it by
   * @throws ServerError CLIENT_PORT_UNAVAILABLE
   */
  async listen(): Promise<BoundAddress> {
    const { address, port } = this.#options
    return await this.#listenAt({ address, port }, this.#server)
  }

  /**
   * Listens at another address, and no longer at the one before; connections stay.
   * @throws ServerError CLIENT_PORT_UNAVAILABLE; it listens where it did then
   */
  async move(to: BoundAddress): Promise<BoundAddress> {
    const before = boundTo(this.#server)
    // One port can't be had at an address and at all addresses at once.
    const isSamePort = before?.port === to.port
    if (isSamePort) this.#server.close()
    try {
      return await this.#replaceServer(to)
    } catch (error) {
      if (isSamePort) await this.#replaceServer(before)
      throw error
    }
  }

  async #replaceServer(at: BoundAddress): Promise<BoundAddress> {
    const server = newServer()
    const bound = await this.#listenAt(at, server)
    this.#server.close()
    this.#server = server
    if (this.#isStopped) server.close()
    return bound
  }

  async #listenAt(
    where: { readonly address: string | undefined; readonly port: number },
    server: Server,
  ): Promise<BoundAddress> {
    const { backlog } = this.#options
    try {
      const host = await listeningHost(where.address)
      await new Promise<void>((resolve, reject) => {
        server.once('error', reject)
        server.listen({ host, port: where.port, backlog: backlog > 0 ? backlog : 50 }, resolve)
      })
    } catch (error) {
      throw unavailable(where, error as NodeJS.ErrnoException)
    }
    server.removeAllListeners('error')
    acceptFrom(
      server,
      (connection) => this.#accept(clientSocketOf(connection)),
      (reason) => this.#reportAccept(reason),
    )
    const { address, port } = boundTo(server)!
    return { address, port }
  }

  #reportAccept(reason: string): void {
    const message = `Cannot accept a client connection: ${reason}. Check the limit of open files (ulimit -n).`
    this.#handler.report('warn', 'CLIENT_ACCEPT_FAILED', message)
  }

  #accept(socket: ClientSocket): void {
    if (!isForClients(socket.descriptor)) {
      this.rejectedCount++
      this.#reportAccept('the remaining file descriptors are reserved for data files and peers')
      return socket.destroy()
    }
    const { peer } = socket
    const address = plainAddress(peer.address)
    const admission = address === '' ? 'gone' : this.#limits.admit(address)
    if (admission !== 'admitted') {
      if (admission !== 'gone') this.#reject(address, admission)
      return socket.destroy()
    }
    const ordinal = ++this.#admittedCount
    const link = new SocketLink<C>(socket, this, { address, port: peer.port, ordinal })
    this.#links.set(ordinal, link)
    socket.start(link)
    if (this.#options.keepsAlive) socket.keepAlive()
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
    if (!isAdmitted) this.rejectedCount++
    return isAdmitted
  }

  get connectionCount(): number {
    return this.#limits.total
  }

  links(): Iterable<SocketLink<C>> {
    return this.#links.values()
  }

  /** Closes connections that are overdue: those without a session, and those that do not take their last bytes. */
  sweep(nowMs: number): void {
    // The event loop accepts and closes whom it has no descriptor for, and tells nobody.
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

  #isOverdue({ connection, acceptedAtMs }: SocketLink<C>, nowMs: number): boolean {
    if (connection !== undefined && this.#handler.hasSession(connection)) return false
    return nowMs - acceptedAtMs >= this.#options.sessionlessTimeoutMs
  }

  /** Accepts no more. Connections stay. */
  stopAccepting(): void {
    this.#isStopped = true
    this.#server.close()
  }

  /** Breaks every connection, whatever is still unsent. */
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
    return this.#handler.connected(link)
  }

  received(connection: C, bytes: Uint8Array, start: number, end: number): void {
    this.#handler.received(connection, bytes, start, end)
  }

  drained(connection: C): void {
    this.#handler.drained(connection)
  }

  answer(word: FourLetterWord, argument: Uint8Array): string {
    return this.#handler.answer(word, argument)
  }

  reportStranger(link: SocketLink<C>, greeting: Extract<Greeting, { kind: 'stranger' }>): void {
    const message = `from ${link.remoteAddress}:${link.remotePort}: ${greeting.advice}`
    this.#handler.report('warn', greeting.code, message)
  }

  closing(link: SocketLink<C>): void {
    // Its client may be back before the socket is closed. While there is something left to send, that may take long, and counts.
    if (link.queuedBytes === 0) this.#release(link)
  }
}

/** IPv4 addresses that come in over an IPv6 socket are still IPv4 addresses, for limits and for ACLs. */
function plainAddress(address: string): string {
  return address.startsWith('::ffff:') && address.includes('.') ? address.slice(7) : address
}

/** Undefined: it does not listen. */
function boundTo(server: Server): BoundAddress | undefined {
  return (server.address() as AddressInfo | null) ?? undefined
}

function newServer(): Server {
  return createServer({ pauseOnConnect: true })
}

function unavailable(
  { address, port }: { readonly address: string | undefined; readonly port: number },
  error: NodeJS.ErrnoException,
): ServerError {
  const where = `${address ?? '*'}:${port}`
  const advice =
    error.code === 'EADDRINUSE'
      ? 'Another process is using the port. Stop it or choose another clientPort.'
      : 'Set clientPortAddress to an address of this machine, and clientPort to a port that this user may open.'
  const message = `Cannot open the client port ${where} (${error.message}). ${advice}`
  return new ServerError('CLIENT_PORT_UNAVAILABLE', ExitCode.unexpectedError, message, {
    cause: error,
  })
}
