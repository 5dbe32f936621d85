/** One listening socket for clients. It can move to another address while its connections stay open. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { ExitCode, ServerError } from '../../lifecycle/server-error.ts'
import { listeningHost } from '../addresses.ts'
import { type Accepted, acceptFrom } from '../sockets/acceptance.ts'

export interface ListenAddress {
  /** Undefined: all addresses. */
  readonly address: string | undefined
  /** 0: any free port. */
  readonly port: number
}

/** What the port is bound to. */
export interface BoundAddress {
  readonly address: string
  readonly port: number
}

export interface ClientListenerOptions {
  /** The configuration key of the port, for error messages. */
  readonly key: 'clientPort' | 'secureClientPort'
  /** −1 means 50, Java's default. */
  readonly backlog: number
  readonly accepted: (connection: Accepted) => void
  readonly acceptFailed: (reason: string) => void
}

export class ClientListener {
  readonly #options: ClientListenerOptions
  #server: Server | undefined
  /** Once set, no connections are accepted, even if a move is in progress. */
  #isStopped = false

  constructor(options: ClientListenerOptions) {
    this.#options = options
  }

  /**
   * Listens at this address instead of the previous one.
   *
   * @throws ServerError CLIENT_PORT_UNAVAILABLE; the listener then keeps its previous address
   */
  async listen(at: ListenAddress): Promise<BoundAddress> {
    const before = boundTo(this.#server)
    // A port cannot be bound to one address and to all addresses at once.
    const isSamePort = before?.port === at.port
    if (isSamePort) this.#server?.close()
    try {
      return await this.#replaceServer(at)
    } catch (error) {
      if (isSamePort) await this.#replaceServer(before)
      throw error
    }
  }

  stop(): void {
    this.#isStopped = true
    this.#server?.close()
  }

  async #replaceServer(at: ListenAddress): Promise<BoundAddress> {
    const server = await this.#open(at)
    const { address, port } = boundTo(server)!
    this.#server?.close()
    this.#server = server
    if (this.#isStopped) server.close()
    return { address, port }
  }

  async #open(at: ListenAddress): Promise<Server> {
    const { key, backlog, accepted, acceptFailed } = this.#options
    const server = createServer({ pauseOnConnect: true })
    try {
      const host = await listeningHost(at.address)
      server.listen({ host, port: at.port, backlog: backlog > 0 ? backlog : 50 })
      await once(server, 'listening')
    } catch (error) {
      throw unavailable(key, at, error as NodeJS.ErrnoException)
    }
    acceptFrom(server, accepted, acceptFailed)
    return server
  }
}

/** Returns undefined if the server is not listening. */
function boundTo(server: Server | undefined): BoundAddress | undefined {
  return (server?.address() as AddressInfo | null | undefined) ?? undefined
}

function unavailable(
  key: ClientListenerOptions['key'],
  { address, port }: ListenAddress,
  error: NodeJS.ErrnoException,
): ServerError {
  const where = `${address ?? '*'}:${port}`
  const advice =
    error.code === 'EADDRINUSE'
      ? `Another process is using the port. Stop it or choose another ${key}.`
      : `Set ${key}Address to an address of this machine, and ${key} to a port that this user may open.`
  const message = `Cannot open the client port ${where} (${error.message}). ${advice}`
  return new ServerError('CLIENT_PORT_UNAVAILABLE', ExitCode.unexpectedError, message, {
    cause: error,
  })
}
