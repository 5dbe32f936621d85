/**
 * Bounds the output that all clients together leave unread. Each connection has its own limit, but an address may have many
 * connections. Above the total limit, clients that have stopped reading are disconnected first, the one with the most output first.
 */

/** The fields of a connection that the limit needs. */
export interface UnreadConnection {
  readonly takenBytes: number
  readonly link: { readonly queuedBytes: number }
  readonly lease?: { readonly withheldBytes: number }
  readonly flow: { readonly largeReplyCount: number }
  readonly requests?: { readonly deferredBytes: number }
}

interface Backlog {
  /** The size of the client's unread output when it was last measured. The client may have read some since. */
  bytes: number
  /** How much the client had read in total at the last tick. */
  takenBytes: number
  /** Whether the client read nothing between the last two ticks. */
  isStalled: boolean
}

export class UnreadOutput<Connection extends UnreadConnection> {
  readonly #bytesMax: number
  readonly #backlogs = new Map<Connection, Backlog>()
  #bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  /** Output was added for a client that has a backlog. */
  grew(connection: Connection): void {
    const backlog = this.#backlogs.get(connection) ?? {
      bytes: 0,
      takenBytes: connection.takenBytes,
      isStalled: false,
    }
    this.#backlogs.set(connection, backlog)
    this.#measure(connection, backlog)
  }

  /** Whether all clients together have left more than this unread. */
  exceeds(bytes: number): boolean {
    if (this.#bytes <= bytes) return false
    for (const [connection, backlog] of this.#backlogs) this.#measure(connection, backlog)
    return this.#bytes > bytes
  }

  /** The client to disconnect next; undefined if the total is within the limit. */
  victim(): Connection | undefined {
    if (!this.exceeds(this.#bytesMax)) return undefined
    const [connection] = [...this.#backlogs].reduce((a, b) => (isWorse(b[1], a[1]) ? b : a))
    // A single reply may exceed the limit while no other client has a backlog.
    const isOneReply = this.#backlogs.size === 1 && connection.flow.largeReplyCount === 1
    return isOneReply ? undefined : connection
  }

  /** The clients that have read some output since the last call, however slowly. Call it every half tick. */
  *takers(): Iterable<Connection> {
    for (const [connection, backlog] of this.#backlogs) {
      const { takenBytes } = connection
      backlog.isStalled = takenBytes <= backlog.takenBytes
      backlog.takenBytes = takenBytes
      if (!backlog.isStalled) yield connection
    }
  }

  forget(connection: Connection): void {
    this.#bytes -= this.#backlogs.get(connection)?.bytes ?? 0
    this.#backlogs.delete(connection)
  }

  /** Includes the requests that wait until the client has read the earlier replies. */
  #measure(connection: Connection, backlog: Backlog): void {
    const { link, lease, requests } = connection
    const bytes = link.queuedBytes + (lease?.withheldBytes ?? 0) + (requests?.deferredBytes ?? 0)
    this.#bytes += bytes - backlog.bytes
    backlog.bytes = bytes
  }
}

function isWorse(a: Backlog, b: Backlog): boolean {
  return a.isStalled === b.isStalled ? a.bytes > b.bytes : a.isStalled
}
