/** Flushes the replies that connections have buffered, and bounds the output that their clients have not read. */
import type { ReplicaOptions } from '../replica-options.ts'
import type { AuthorityHost } from '../roles/authority.ts'
import type { ClientConnection } from './client-connection.ts'
import { UnreadOutput } from './unread-output.ts'

export class ClientOutput {
  readonly #host: Pick<AuthorityHost, 'drop'>
  readonly #options: ReplicaOptions
  readonly #unread: UnreadOutput<ClientConnection>
  /** Connections with output that has not been flushed. */
  #dirty: ClientConnection[] = []

  constructor(host: Pick<AuthorityHost, 'drop'>, options: ReplicaOptions) {
    this.#host = host
    this.#options = options
    this.#unread = new UnreadOutput(options.queuedBytesTotalMax)
  }

  get isFlushNeeded(): boolean {
    return this.#dirty.length > 0
  }

  /** Whether the unread output of all clients together exceeds the limit for a single client. */
  get isCongested(): boolean {
    return this.#unread.exceeds(this.#options.queuedBytesMax)
  }

  /** The backlogged connections whose clients have read some output since the last call. */
  takers(): Iterable<ClientConnection> {
    return this.#unread.takers()
  }

  appeared(connection: ClientConnection): void {
    this.#dirty.push(connection)
  }

  /** The connection has no backlog any more, or is closed. */
  forget(connection: ClientConnection): void {
    this.#unread.forget(connection)
  }

  /** Sends the replies to a chunk of input. */
  inputEnded(connection: ClientConnection): void {
    connection.flush()
    if (this.#dirty.at(-1) === connection) this.#dirty.pop()
    this.bound(connection)
  }

  flushAll(): void {
    const dirty = this.#dirty
    if (dirty.length === 0) return
    this.#dirty = []
    for (const connection of dirty) {
      connection.flush()
      this.bound(connection)
    }
  }

  /** A client that does not read costs bounded memory: first its requests are no longer read, then it is disconnected. */
  bound(connection: ClientConnection): void {
    const { link, flow, lease } = connection
    const queuedBytes = link.queuedBytes + lease.withheldBytes
    const { queuedReplyBytesMax, queuedBytesMax, queuedBytesTotalMax } = this.#options
    if (queuedBytes <= queuedReplyBytesMax) flow.forgetLargeReplies()
    else if (!connection.isClosed) {
      this.#unread.grew(connection)
      if (queuedBytes > queuedBytesMax + flow.largeReplyBytes)
        this.#disconnect(connection, `the limit is ${queuedBytesMax}`)
      for (let it = this.#unread.victim(); it !== undefined; it = this.#unread.victim())
        this.#disconnect(it, `all clients together exceed the limit of ${queuedBytesTotalMax}`)
      if (flow.isClosed || flow.isBacklogged) return
      flow.beginBacklog()
      link.pause()
    }
  }

  #disconnect(connection: ClientConnection, reason: string): void {
    const message = `The client has not read ${connection.link.queuedBytes} bytes of output; ${reason}`
    this.#unread.forget(connection)
    this.#host.drop(connection, 'PEER_DOES_NOT_READ', message)
  }
}
