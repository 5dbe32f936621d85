/**
 * Bounds the output that all clients together leave unread, with their buffered input. Each connection has its own limit, but an address may have many
 * connections. Above the total limit, clients that have stopped reading are disconnected first, the one with the most output first.
 */

/** The fields of a connection that the limit needs. */
export interface UnreadConnection {
  readonly takenBytes: number
  readonly link: { readonly queuedBytes: number }
  /** Default: `link.queuedBytes`. */
  readonly memoryBytes?: number
  readonly splitter?: { readonly end: number }
  readonly flow: { readonly largeReplyCount: number }
  readonly requests?: { readonly deferredBytes: number }
}

interface Backlog {
  /** The size of the client's unread output when it was last measured. The client may have read some since. */
  bytes: number
  /** How much the client had read in total at the last tick. */
  takenBytes: number
  /** How much of its input had been buffered by then. */
  inputEnd: number
  /** Whether the client read nothing between the last two ticks or, with nothing to read, sent nothing. */
  isStalled: boolean
}

/** Above this many backlogs, they are measured again only after they have grown by a part of the limit. */
const fewBacklogsMax = 64

export class UnreadOutput<Connection extends UnreadConnection> {
  bytesMax: number
  readonly #backlogs = new Map<Connection, Backlog>()
  #bytes = 0
  /** The growth since the backlogs were last ranked, and their order while victims are chosen, with the worst last. */
  #grownBytes = 0
  #ranking: (readonly [Connection, Backlog])[] = []

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax
  }

  /** Output was added for a client that has a backlog. */
  grew(connection: Connection): void {
    const backlog = this.#backlogs.get(connection) ?? {
      bytes: 0,
      takenBytes: connection.takenBytes,
      inputEnd: 0,
      isStalled: false,
    }
    this.#backlogs.set(connection, backlog)
    this.#measure(connection, backlog)
  }

  /** The client has read some of its output. */
  shrank(connection: Connection): void {
    const backlog = this.#backlogs.get(connection)
    if (backlog !== undefined) this.#measure(connection, backlog)
  }

  /** Whether all clients together have left more than this unread. */
  exceeds(bytes: number): boolean {
    if (this.#bytes > bytes && this.#backlogs.size <= fewBacklogsMax) this.#measureAll()
    return this.#bytes > bytes
  }

  /** The client to disconnect next; undefined if the total is within the limit. Forget each one, and ask until there is none. */
  victim(): Connection | undefined {
    if (this.#bytes > this.bytesMax && this.#ranking.length === 0) this.#rank()
    if (this.#bytes <= this.bytesMax) this.#ranking.length = 0
    const connection = this.#ranking.pop()?.[0]
    if (connection === undefined) return undefined
    // A single reply may exceed the limit while no other client has a backlog.
    const isOneReply = this.#backlogs.size === 1 && connection.flow.largeReplyCount === 1
    return isOneReply ? undefined : connection
  }

  /** The clients that have read some output since the last call, however slowly. Call it every half tick. */
  *takers(): Iterable<Connection> {
    for (const [connection, backlog] of this.#backlogs) {
      const { takenBytes } = connection
      const hasTaken = takenBytes > backlog.takenBytes
      const inputEnd = connection.splitter?.end ?? 0
      backlog.isStalled =
        !hasTaken && (connection.link.queuedBytes > 0 || inputEnd === backlog.inputEnd)
      backlog.inputEnd = inputEnd
      backlog.takenBytes = takenBytes
      if (hasTaken) yield connection
    }
    this.#measureAll()
  }

  forget(connection: Connection): void {
    this.#bytes -= this.#backlogs.get(connection)?.bytes ?? 0
    this.#backlogs.delete(connection)
  }

  #rank(): void {
    if (this.#backlogs.size > fewBacklogsMax && this.#grownBytes < this.bytesMax / fewBacklogsMax)
      return
    this.#measureAll()
    this.#grownBytes = 0
    if (this.#bytes > this.bytesMax)
      this.#ranking = [...this.#backlogs].toSorted(([, a], [, b]) => compare(b, a)).toReversed()
  }

  #measureAll(): void {
    for (const [connection, backlog] of this.#backlogs) {
      this.#measure(connection, backlog)
      if (backlog.bytes === 0) this.#backlogs.delete(connection)
    }
  }

  /** Includes the requests that wait until the client has read the earlier replies. */
  #measure(connection: Connection, backlog: Backlog): void {
    const { link, memoryBytes = link.queuedBytes, requests } = connection
    const bytes = memoryBytes + (requests?.deferredBytes ?? 0)
    this.#bytes += bytes - backlog.bytes
    this.#grownBytes += Math.max(0, bytes - backlog.bytes)
    backlog.bytes = bytes
  }
}

/** Positive if `a` is worse. */
function compare(a: Backlog, b: Backlog): number {
  return Number(a.isStalled) - Number(b.isStalled) || a.bytes - b.bytes
}
