/**
 * A port that other servers connect to, for elections or replication, on one or more addresses.
 *
 * 1. One bound address is enough, so a server with two network interfaces can run on one. Addresses that fail to bind are reported.
 * 2. A configured address is retried until it is bound: an interface may come up late, or another process may release the port.
 * 3. If this server's own line has a host name, the port follows the name's address, because peers resolve it whenever they connect.
 */
import { once } from 'node:events'
import { type AddressInfo, createServer, isIP, type Server, type Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import type { PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import { listeningHost } from '../addresses.ts'
import { type Accepted, acceptFrom, readingSocket } from '../sockets/acceptance.ts'
import { ExitCode, ServerError } from '../../lifecycle/server-error.ts'
import { isTlsHandshake, type PeerSockets } from './peer-sockets.ts'
import type { Enter, PeerSocketLink } from './peer-socket-link.ts'

export interface PeerPortOptions {
  readonly name: 'election' | 'quorum' | 'observer master'
  /** Whether to listen on all of the machine's addresses instead of those in the membership (`quorumListenOnAllIPs`). */
  readonly listensOnAllIps: boolean
  /** Bind attempts, one second apart, before an address is reported as unavailable. 0 means unlimited (`electionPortBindRetry`). */
  readonly bindAttemptsMax: number
  /** The interval between further bind attempts after `bindAttemptsMax` is reached. */
  readonly lateBindIntervalMs: number
  /** The interval between lookups of this server's own host name. */
  readonly ownNameIntervalMs: number
  readonly sockets: PeerSockets
  readonly enter: Enter
  readonly accepted: (link: PeerLink) => PeerLinkListener
  readonly acceptFailed: (reason: string) => void
  /** A peer started a TLS handshake although this port is plaintext, and was disconnected. */
  readonly refusedTls?: (address: string) => void
  /** Called when an address cannot be bound but the port is open on another one, or when attempts are unlimited. */
  readonly addressUnavailable: (error: ServerError) => void
  /** Called when an address is bound after earlier failures, or after the host name has moved to it. */
  readonly addressOpened: (where: string) => void
}

type BindFailure = NodeJS.ErrnoException

/** The interval between bind attempts, as in Apache ZooKeeper. */
const bindRetryMs = 1_000

export class PeerPort {
  readonly #options: PeerPortOptions
  readonly #serverByAddress = new Map<string, Server>()
  #wanted: ReadonlyMap<string, HostPort> = new Map()
  /** Addresses that were reported as unavailable and are being retried in the background. */
  readonly #late = new Set<string>()
  #isClosed = false
  #ownNames: NodeJS.Timeout | undefined

  constructor(options: PeerPortOptions) {
    this.#options = options
  }

  /**
   * Listens at exactly these addresses. Existing connections stay open. Once one address is bound, the rest are tried in the background.
   *
   * @throws ServerError PEER_PORT_UNAVAILABLE if no address can be bound
   */
  async listen(addresses: readonly HostPort[]): Promise<void> {
    const wanted = new Map(addresses.map((address) => [this.#nameOf(address), address]))
    this.#wanted = wanted
    for (const [name, server] of this.#serverByAddress) {
      if (wanted.has(name)) continue
      this.#serverByAddress.delete(name)
      server.close()
    }
    const missing = [...wanted.values()].filter((each) => !this.#isOpenAt(each))
    const failures = await Promise.all(missing.map((address) => this.#openOnce(address)))
    const opening = missing.map((address, i) => this.#retryBind(address, failures[i]))
    const done = this.#report(opening)
    if (this.#serverByAddress.size === 0) await done
    // `done` can reject later, while the port is moving and briefly unbound. `listen` has returned by then, so only report the error.
    else void done.catch(this.#options.addressUnavailable)
    const hasNames = addresses.some(({ host }) => isIP(host) === 0)
    if (hasNames && !this.#options.listensOnAllIps) this.#followOwnNamesLater()
  }

  #followOwnNamesLater(): void {
    clearTimeout(this.#ownNames)
    if (this.#isClosed) return
    const { ownNameIntervalMs } = this.#options
    this.#ownNames = setTimeout(() => void this.#followOwnNames(), ownNameIntervalMs).unref()
  }

  /** Rebinds where a host name has a new address. Existing connections stay open, and fail by themselves once the old address is gone. */
  async #followOwnNames(): Promise<void> {
    const { names } = this.#options.sockets
    for (const [name, server] of this.#serverByAddress) {
      const { host, port } = this.#wanted.get(name)!
      const found = isIP(host) === 0 ? await names.addressesOf(host).catch((): string[] => []) : []
      const [address] = found
      // The port stays where it is while the name does not resolve.
      if (address === undefined || found.includes(boundTo(server))) continue
      const moved = await this.#listenOnce(address, port).catch(() => undefined)
      if (moved === undefined) continue
      const isCurrent = this.#serverByAddress.get(name) === server
      if (!isCurrent) {
        // The membership has moved the port meanwhile.
        moved.close()
        continue
      }
      server.close()
      this.#serverByAddress.set(name, moved)
      this.#options.addressOpened(`${name} (${address})`)
    }
    this.#followOwnNamesLater()
  }

  /** Reports the addresses that failed to bind. @throws ServerError if no address is bound */
  async #report(opening: readonly Promise<void>[]): Promise<void> {
    for (const outcome of await Promise.allSettled(opening)) {
      if (outcome.status === 'fulfilled') continue
      const error = outcome.reason as ServerError
      if (this.#serverByAddress.size === 0 && !this.#isClosed) throw error
      this.#options.addressUnavailable(error)
    }
  }

  /** Stops accepting connections. Existing connections stay open. */
  close(): void {
    this.#isClosed = true
    clearTimeout(this.#ownNames)
    for (const server of this.#serverByAddress.values()) server.close()
    this.#serverByAddress.clear()
  }

  #nameOf({ host, port }: HostPort): string {
    return this.#options.listensOnAllIps ? `*:${port}` : `${host}:${port}`
  }

  #isOpenAt(address: HostPort): boolean {
    return this.#serverByAddress.has(this.#nameOf(address))
  }

  /**
   * @param firstFailure the error of the first attempt, or undefined if the address is bound
   * @throws ServerError if the last attempt fails
   */
  async #retryBind(address: HostPort, firstFailure: BindFailure | undefined): Promise<void> {
    const { bindAttemptsMax, name, addressUnavailable, addressOpened } = this.#options
    const where = this.#nameOf(address)
    let failure = firstFailure
    // With unlimited attempts, report the first failure. Otherwise nothing would show why the server does not start.
    const isReported = bindAttemptsMax === 0 && failure !== undefined
    if (isReported) addressUnavailable(unavailable(name, where, failure!))
    for (let attempt = 1; failure !== undefined && attempt !== bindAttemptsMax; attempt++) {
      await delay(bindRetryMs)
      if (!this.#isMissing(address)) return
      failure = await this.#openOnce(address)
    }
    if (isReported) addressOpened(where)
    if (failure === undefined) return
    void this.#retryBindInBackground(address)
    throw unavailable(name, where, failure)
  }

  async #retryBindInBackground(address: HostPort): Promise<void> {
    const { lateBindIntervalMs, addressOpened } = this.#options
    const name = this.#nameOf(address)
    if (this.#late.has(name)) return
    this.#late.add(name)
    let isOpened = false
    do {
      await delay(lateBindIntervalMs, undefined, { ref: false })
      isOpened = this.#isMissing(address) && (await this.#openOnce(address)) === undefined
    } while (this.#isMissing(address))
    this.#late.delete(name)
    if (isOpened) addressOpened(name)
  }

  #isMissing(address: HostPort): boolean {
    return this.#isWanted(address) && !this.#isOpenAt(address)
  }

  #isWanted(address: HostPort): boolean {
    return !this.#isClosed && this.#wanted.has(this.#nameOf(address))
  }

  /** @returns the bind error, if any */
  async #openOnce(address: HostPort): Promise<BindFailure | undefined> {
    try {
      const host = this.#options.listensOnAllIps ? undefined : await listeningHost(address.host)
      const server = await this.#listenOnce(host, address.port)
      if (this.#isWanted(address)) this.#serverByAddress.set(this.#nameOf(address), server)
      else server.close()
      return undefined
    } catch (error) {
      return error as BindFailure
    }
  }

  async #listenOnce(host: string | undefined, port: number): Promise<Server> {
    const server = await bind(host, port)
    const { sockets, enter, accepted, acceptFailed, name: portName } = this.#options
    const { upgrade } = sockets
    if (upgrade === undefined) {
      acceptFrom(server, (connection) => this.#accept(connection), acceptFailed)
    } else {
      const adopt = (socket: Socket): PeerSocketLink => sockets.adopt(socket, enter)
      server.on('error', (error) => acceptFailed(error.message))
      server.on('connection', (socket) => upgrade.accept(socket, { portName, adopt, accepted }))
    }
    return server
  }

  #accept(connection: Accepted): void {
    const { sockets, enter, accepted } = this.#options
    let isFirst = true
    const socket = readingSocket(connection, (bytes, end) => {
      if (isFirst && isTlsHandshake(bytes)) {
        this.#options.refusedTls?.(socket.remoteAddress ?? 'an unknown address')
        link.destroy()
      }
      isFirst = false
      link.receive(bytes, end)
    })
    const link = sockets.adopt(socket, enter)
    link.offer(() => accepted(link))
  }
}

/**
 * Opens a port and closes it again.
 * @param options `setting` is what the error advises to change. Default: the server's line.
 * @throws ServerError PEER_PORT_UNAVAILABLE
 */
export async function checkPeerPort(
  { host, port }: HostPort,
  options: Pick<PeerPortOptions, 'name' | 'listensOnAllIps' | 'bindAttemptsMax'> & {
    readonly setting: string | undefined
  },
): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      const server = await bind(
        options.listensOnAllIps ? undefined : await listeningHost(host),
        port,
      )
      server.on('connection', (socket) => socket.destroy()).close()
      return
    } catch (error) {
      if (attempt >= options.bindAttemptsMax)
        throw unavailable(options.name, `${host}:${port}`, error as BindFailure, options.setting)
    }
    await delay(bindRetryMs)
  }
}

async function bind(host: string | undefined, port: number): Promise<Server> {
  const server = createServer({ pauseOnConnect: true })
  await once(server.listen({ host, port }), 'listening')
  return server
}

function boundTo(server: Server): string {
  return (server.address() as AddressInfo | null)?.address ?? ''
}

function unavailable(
  name: string,
  where: string,
  error: BindFailure,
  setting = "this server's server.N line",
): ServerError {
  const message = `Cannot open the ${name} port ${where}: ${error.message}. ${remedyFor(name, error, setting)}`
  return new ServerError('PEER_PORT_UNAVAILABLE', ExitCode.unexpectedError, message, {
    cause: error,
  })
}

function remedyFor(name: string, { code }: BindFailure, setting: string): string {
  if (code !== 'EADDRINUSE')
    return `Use an address of this machine in ${setting}, or set quorumListenOnAllIPs=true.`
  return name === 'observer master'
    ? 'Another process uses it, possibly another voter on this host. This server serves no observers there until the port is free.'
    : `Another process uses it. Stop that process, or choose another port in ${setting}.`
}
