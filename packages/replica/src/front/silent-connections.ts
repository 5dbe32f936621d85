/**
 * Finds connections that no longer send even pings. Their client has died, or has abandoned the connection without closing it and moved to
 * another server, where its session may live for a long time. Apache ZooKeeper also closes such connections.
 *
 * Time during which this server does not read a connection does not count as silence.
 */

/** The fields of a connection that the check needs. */
export interface HeardConnection {
  readonly session: { readonly timeoutMs: number } | undefined
  readonly receivedAtMs: number
  readonly isReading: boolean
}

/** Extra ticks after the session timeout, by which a session with no other connection has expired even if a learner relays its pings. */
const marginTicks = 3

export class SilentConnections<Connection extends HeardConnection> {
  readonly #tickTimeMs: number
  #lookedAtMs: number
  /** When each connection was last found paused, or the server itself had stalled. */
  readonly #unreadAtMs = new WeakMap<Connection, number>()

  constructor(tickTimeMs: number, nowMs: number) {
    this.#tickTimeMs = tickTimeMs
    this.#lookedAtMs = nowMs
  }

  /** Call it every half tick. */
  *find(connections: Iterable<Connection>, nowMs: number): Iterable<Connection> {
    const wasPaused = nowMs - this.#lookedAtMs > this.#tickTimeMs
    this.#lookedAtMs = nowMs
    for (const connection of connections) {
      const { session, receivedAtMs, isReading } = connection
      if (wasPaused || !isReading) this.#unreadAtMs.set(connection, nowMs)
      else if (session !== undefined) {
        const heardAtMs = Math.max(receivedAtMs, this.#unreadAtMs.get(connection) ?? 0)
        if (nowMs - heardAtMs > session.timeoutMs + marginTicks * this.#tickTimeMs) yield connection
      }
    }
  }
}
