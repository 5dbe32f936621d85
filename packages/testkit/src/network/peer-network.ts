/**
 * The network between the members of one ensemble, which a test can partition.
 *
 * 1. Connections between partitioned members break at once, and new ones fail.
 * 2. Connections of a silenced member stay open but carry no data. Held data is delivered when the silence ends. Until then, a new
 *    connection neither opens nor fails.
 */
import { type NetConnectOpts, Socket, type TcpNetConnectOpts } from 'node:net'
import { relayed } from './relay.ts'

interface Connection {
  readonly from: number
  readonly to: number
  readonly socket: Socket
}

export class PeerNetwork {
  readonly #connections = new Set<Connection>()
  /** The connections to open when the silence ends. */
  readonly #pendingDials = new Map<Socket, NetConnectOpts>()
  /** Each member's side of the partition. Members without an entry share one side. */
  #sideById: ReadonlyMap<number, number> = new Map()
  #silentIds: ReadonlySet<number> = new Set()
  readonly #isRelayed: boolean

  /** Members that use TLS need `isRelayed` for silence to take effect. */
  constructor({ isRelayed = false }: { readonly isRelayed?: boolean } = {}) {
    this.#isRelayed = isRelayed
  }

  connect(from: number, to: number, options: NetConnectOpts): Socket {
    if (!this.#isRelayed) return this.#dial(from, to, options)
    const { host, port } = options as TcpNetConnectOpts
    return relayed(this.#dial(from, to, { host, port, noDelay: true }), options)
  }

  #dial(from: number, to: number, options: NetConnectOpts): Socket {
    const socket = new Socket(options)
    if (this.#arePartitioned(from, to)) return sever(socket)
    const connection = { from, to, socket }
    this.#connections.add(connection)
    socket.on('close', () => {
      this.#connections.delete(connection)
      this.#pendingDials.delete(socket)
    })
    if (this.isSilent(from) || this.isSilent(to)) this.#pendingDials.set(socket, options)
    else socket.connect(options)
    return socket
  }

  areConnected(one: number, other: number): boolean {
    if (one === other) return true
    return !this.#arePartitioned(one, other) && !this.isSilent(one) && !this.isSilent(other)
  }

  isSilent(id: number): boolean {
    return this.#silentIds.has(id)
  }

  /** Members that are in no group form one more group. */
  partition(groups: readonly (readonly number[])[]): void {
    this.#sideById = new Map(groups.flatMap((ids, side) => ids.map((id) => [id, side] as const)))
    for (const { from, to, socket } of this.#connections) {
      if (this.#arePartitioned(from, to)) sever(socket)
    }
  }

  /** Replaces the set of members whose traffic is held back. */
  silence(ids: readonly number[]): void {
    this.#resume()
    this.#silentIds = new Set(ids)
    for (const { socket } of this.#silentConnections()) {
      socket.pause()
      socket.cork()
    }
  }

  heal(): void {
    this.#sideById = new Map()
    this.#resume()
  }

  #resume(): void {
    const connections = this.#silentConnections()
    this.#silentIds = new Set()
    for (const { socket } of connections) {
      socket.uncork()
      socket.resume()
    }
    for (const [socket, options] of this.#pendingDials) socket.connect(options)
    this.#pendingDials.clear()
  }

  #silentConnections(): readonly Connection[] {
    return [...this.#connections].filter(({ from, to }) => this.isSilent(from) || this.isSilent(to))
  }

  #arePartitioned(one: number, other: number): boolean {
    return this.#sideById.get(one) !== this.#sideById.get(other)
  }
}

/** A socket that is still connecting reports the failure only if it is destroyed with an error. */
function sever(socket: Socket): Socket {
  return socket.destroy(new Error('The test partitioned the two servers.'))
}
