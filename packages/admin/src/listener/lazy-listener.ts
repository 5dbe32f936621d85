/** A TCP port with bounded connections. The code that serves them is loaded when the first one arrives. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { isWildcardHost } from '@quorate/protocol/peer/host-port'
import { plainAddress } from '@quorate/client/node/host-resolver'
import type { LogSink } from '@quorate/server/logging/server-log'
import { listeningHost } from '@quorate/server/network/addresses'
import { isLoopback } from '@quorate/server/monitoring/open-risks'
import { admitHttpConnection } from '@quorate/server/network/descriptor-shares'

export interface ConnectionHandler {
  /** Receives a paused socket. */
  accept(socket: Socket): void
  close(): Promise<void>
}

export interface LazyListenerOptions {
  readonly address: string
  /** 0: any free port. */
  readonly port: number
  readonly log: LogSink
  readonly load: () => Promise<ConnectionHandler>
}

const connectionsMax = 512
/** One address cannot take the connections that probes and scrapes need. */
export const connectionsPerAddressMax = 128

export class LazyListener {
  readonly #options: LazyListenerOptions
  readonly #server = createServer({ pauseOnConnect: true, allowHalfOpen: true, noDelay: true })
  readonly #sockets = new Set<Socket>()
  readonly #countByAddress = new Map<string, number>()
  #bound: AddressInfo = { address: '', family: '', port: 0 }
  #handler: Promise<ConnectionHandler> | undefined
  #closing: Promise<void> | undefined

  /** @throws Error with the system's `code` if the port cannot be bound */
  static async open(options: LazyListenerOptions): Promise<LazyListener> {
    const listener = new LazyListener(options)
    const server = listener.#server
    server.listen({ host: await listeningHost(options.address), port: options.port })
    await once(server, 'listening')
    listener.#bound = server.address() as AddressInfo
    // A failed accept, for example for lack of file descriptors, affects only that connection.
    server.on('error', (error) => listener.#reportFailure(error))
    return listener
  }

  private constructor(options: LazyListenerOptions) {
    this.#options = options
    this.#server.on('connection', (socket) => void this.#accept(socket))
  }

  get port(): number {
    return this.#bound.port
  }

  /** Whether other hosts may be able to connect. A host name counts as the address that it has resolved to. */
  get isExposed(): boolean {
    return !isLoopback(plainAddress(this.#bound.address))
  }

  /** The host of a URL that reaches this port from this machine. */
  get reachableHost(): string {
    const { address } = this.#bound
    if (isWildcardHost(address)) return '127.0.0.1'
    return address.includes(':') ? `[${address}]` : address
  }

  async close(): Promise<void> {
    this.#closing ??= this.#close()
    await this.#closing
  }

  async #close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve))
    for (const socket of this.#sockets) socket.destroy()
    await closed
    const handler = await this.#handler?.catch(() => undefined)
    await handler?.close()
  }

  async #accept(socket: Socket): Promise<void> {
    socket.on('error', () => {})
    if (!this.#admit(socket)) {
      socket.destroy()
      return
    }
    try {
      const handler = await (this.#handler ??= this.#load())
      if (!socket.destroyed) handler.accept(socket)
    } catch (error) {
      this.#handler = undefined
      socket.destroy()
      this.#reportFailure(error as Error)
    }
  }

  /** Node's HTTP module, the handler's code and the first request each get an event-loop iteration. */
  async #load(): Promise<ConnectionHandler> {
    await nextIteration()
    process.getBuiltinModule('node:http')
    await nextIteration()
    return await nextIteration(await this.#options.load())
  }

  #admit(socket: Socket): boolean {
    const address = socket.remoteAddress
    if (address === undefined) return false
    const count = this.#countByAddress.get(address) ?? 0
    if (count >= connectionsPerAddressMax || this.#sockets.size >= connectionsMax) {
      this.#reportRefusal(
        address,
        `port ${this.port} allows ${connectionsPerAddressMax} connections per address and ${connectionsMax} in total`,
      )
      return false
    }
    const releaseDescriptor = admitHttpConnection(socket)
    if (releaseDescriptor === undefined) {
      this.#reportRefusal(
        address,
        'the remaining file descriptors are reserved for data files and peers. Check the limit of open files (ulimit -n)',
      )
      return false
    }
    this.#sockets.add(socket)
    this.#countByAddress.set(address, count + 1)
    socket.once('close', () => {
      releaseDescriptor()
      this.#sockets.delete(socket)
      const left = this.#countByAddress.get(address)! - 1
      if (left === 0) this.#countByAddress.delete(address)
      else this.#countByAddress.set(address, left)
    })
    return true
  }

  #reportRefusal(address: string, reason: string): void {
    const message = `Closed an HTTP connection from ${address}: ${reason}.`
    this.#options.log.write({ level: 'warn', code: 'ADMIN_CONNECTION_REFUSED', message })
  }

  #reportFailure(error: Error): void {
    const message = `Cannot serve an HTTP connection on port ${this.port}: ${error.message}`
    this.#options.log.write({ level: 'error', code: 'ADMIN_REQUEST_FAILED', message })
  }
}
