/**
 * Closes client connections so that their clients move to other servers. Sessions stay alive, except for local sessions.
 * Connections inside this process and connections without a session are never closed.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { ServedConnection } from './client-port.ts'
import type { SocketLink } from './socket-link.ts'

type Link = SocketLink<ServedConnection>

/** The part of the client port that shedding uses. */
export interface SheddingPort {
  isDraining: boolean
  links(): Iterable<Link>
}

export interface DrainOptions {
  /** The time over which the connections are closed. Default: 10 ms per connection, at most 10 s. */
  readonly durationMs?: number
}

const drainStepMs = 100
const drainMsPerConnection = 10
const drainMsMax = 10_000

export class ConnectionShedding {
  /** Connections closed since the server started. */
  shedCount = 0
  readonly #port: SheddingPort

  constructor(port: SheddingPort) {
    this.#port = port
  }

  /** Whether the server refuses new clients because it is about to leave. */
  get isDraining(): boolean {
    return this.#port.isDraining
  }

  /** The number of network connections that have a session. */
  get clientCount(): number {
    return this.#clients().length
  }

  /**
   * Closes `percentage` percent of the connections, rounded to the nearest whole number, chosen at random.
   * @returns the number closed
   */
  shedPercentage(percentage: number): number {
    const clients = this.#clients()
    return this.#close(clients, Math.round((clients.length * percentage) / 100))
  }

  /**
   * Closes up to `count` connections, chosen at random. It spares local sessions, which cannot move to another server.
   * @returns the number closed
   */
  move(count: number): number {
    const movable = this.#clients().filter(
      ({ connection }) => connection!.session?.isLocal !== true,
    )
    return this.#close(movable, count)
  }

  /**
   * Refuses new clients from now on, and closes all connections at an even pace. Four-letter words are still answered.
   * Resolves when no client is left, or after {@link resume}.
   */
  async drain(options: DrainOptions = {}): Promise<void> {
    this.#port.isDraining = true
    const { durationMs = Math.min(drainMsMax, this.clientCount * drainMsPerConnection) } = options
    for (let steps = Math.ceil(durationMs / drainStepMs); this.isDraining; steps--) {
      const clients = this.#clients()
      if (clients.length === 0) return
      this.#close(clients, Math.ceil(clients.length / Math.max(1, steps)))
      await delay(drainStepMs)
    }
  }

  /** Ends a drain and accepts clients again. */
  resume(): void {
    this.#port.isDraining = false
  }

  #clients(): Link[] {
    return [...this.#port.links()].filter(
      (link) => link.isCounted && !link.isClosing && (link.connection?.sessionId ?? 0n) !== 0n,
    )
  }

  #close(links: Link[], count: number): number {
    const closedCount = Math.min(count, links.length)
    for (let i = 0; i < closedCount; i++) {
      const chosen = i + Math.floor(Math.random() * (links.length - i))
      links[chosen]!.close()
      links[chosen] = links[i]!
    }
    this.shedCount += closedCount
    return closedCount
  }
}
