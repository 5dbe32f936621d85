/** A TCP proxy on the loopback interface that can cut connections, and delay or drop their traffic. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'

/** A connection is cut after this many bytes in one direction. Those bytes still arrive. */
export interface Cut {
  readonly direction: 'toServer' | 'toClient'
  readonly bytes: number
}

export interface ProxyOptions {
  /** The host of the server. Default: 127.0.0.1. */
  readonly host?: string
  /** Default: any free port. */
  readonly listenPort?: number
  readonly allowHalfOpen?: boolean
  /** Added in each direction. */
  readonly delayMs?: number
  /** Called for each new connection. Undefined leaves it intact. */
  readonly nextCut?: () => Cut | undefined
  /** Replaces the forwarding of a connection. `dial` connects to the server. The proxy ignores errors and closes both sockets. */
  readonly forward?: (client: Socket, dial: () => Socket) => void
}

export class TcpProxy implements AsyncDisposable {
  /** The number of connections that were cut as `nextCut` planned. */
  cutCount = 0
  readonly #server: Server
  readonly #sockets = new Set<Socket>()
  readonly #upstreams = new WeakSet<Socket>()
  readonly #muted = new WeakSet<Socket>()
  readonly #delayMs: number

  private constructor(port: number | (() => number), options: ProxyOptions) {
    this.#delayMs = options.delayMs ?? 0
    const { host = '127.0.0.1', allowHalfOpen = false } = options
    const choose = typeof port === 'number' ? () => port : port
    const dial = (): Socket =>
      this.#track(connect({ host, port: choose(), allowHalfOpen, noDelay: true }))
    this.#server = createServer({ allowHalfOpen, noDelay: true }, (client) => {
      this.#track(client)
      if (options.forward !== undefined) return options.forward(client, dial)
      const server = dial()
      const cut = options.nextCut?.()
      this.#upstreams.add(server)
      this.#pipe(client, server, cut?.direction === 'toServer' ? cut.bytes : Infinity)
      this.#pipe(server, client, cut?.direction === 'toClient' ? cut.bytes : Infinity)
    })
  }

  /** @param port the port of the server, or for a load balancer a function that chooses one for each connection */
  static async start(port: number | (() => number), options: ProxyOptions = {}): Promise<TcpProxy> {
    const proxy = new TcpProxy(port, options)
    await once(proxy.#server.listen(options.listenPort ?? 0, '127.0.0.1'), 'listening')
    return proxy
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  get address(): string {
    return `127.0.0.1:${this.port}`
  }

  /** Drops everything that the server sends from now on, on the connections that are open. */
  dropReplies(): void {
    for (const socket of this.#sockets) if (this.#upstreams.has(socket)) this.#muted.add(socket)
  }

  /** Drops everything that the clients send from now on, on the connections that are open. */
  dropRequests(): void {
    for (const socket of this.#sockets) if (!this.#upstreams.has(socket)) this.#muted.add(socket)
  }

  /** Closes the open connections. New ones are still accepted. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  close(): void {
    this.#server.close()
    this.cut()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close()
    await once(this.#server, 'close')
  }

  #track(socket: Socket): Socket {
    this.#sockets.add(socket)
    return socket.on('error', () => {}).once('close', () => this.#sockets.delete(socket))
  }

  #pipe(from: Socket, to: Socket, bytesMax: number): void {
    const later = (run: () => void): void =>
      this.#delayMs > 0 ? void setTimeout(run, this.#delayMs) : run()
    let left = bytesMax
    from.on('data', (bytes: Buffer) => {
      if (left <= 0 || this.#muted.has(from)) return
      if (bytes.length < left) later(() => to.write(bytes))
      else {
        this.cutCount++
        const rest = bytes.subarray(0, left)
        later(() => to.end(rest))
        from.destroy()
      }
      left -= bytes.length
    })
    from.on('close', (hadError) => later(() => (hadError ? to.destroy() : to.destroySoon())))
  }
}
