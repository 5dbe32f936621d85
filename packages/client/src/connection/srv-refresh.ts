/**
 * Keeps the server list in sync with the SRV records of a `dns-srv://` connect string.
 *
 * 1. At most one lookup is in flight, and it delays no dial once a server is known.
 * 2. A lookup that fails or finds no server leaves the list unchanged.
 * 3. A changed list applies to the next dial or move. It never ends a connection, as in Apache ZooKeeper's client.
 *
 * Compatibility: Apache ZooKeeper's client fails in its constructor if the first lookup fails. This client connects lazily, so it retries.
 */
import type { World } from '../world.ts'
import type { ServerList } from './server-list.ts'

/** The shortest interval between lookups while the client has no connection. */
export const srvRetryMs = 1_000
/** The shortest interval while it has one. Apache ZooKeeper's client has the same default. */
const srvRefreshMs = 60_000

export class SrvRefresh {
  readonly #name: string
  readonly #world: World
  readonly #servers: ServerList
  readonly #updated: () => void
  #lookup: { cancel(): void } | undefined
  #startedAtMs = -Infinity
  #failure: Error | undefined

  /** @param updated called after each lookup that has found a server */
  constructor(name: string, world: World, servers: ServerList, updated: () => void) {
    this.#name = name
    this.#world = world
    this.#servers = servers
    this.#updated = updated
  }

  /** Why no server is known, or undefined if one is. */
  whyNoServer(): Error | undefined {
    if (this.#servers.size > 0) return undefined
    return this.#failure ?? this.#error('no name server has answered')
  }

  /** Starts a lookup if one is due. */
  poll(isConnected: boolean): void {
    const nowMs = this.#world.clock.nowMs()
    const dueAtMs = this.#startedAtMs + (isConnected ? srvRefreshMs : srvRetryMs)
    if (this.#lookup !== undefined || nowMs < dueAtMs) return
    this.#startedAtMs = nowMs
    void this.#lookUp()
  }

  /** Abandons the lookup in flight, which would keep the process alive. */
  cancel(): void {
    this.#lookup?.cancel()
    this.#lookup = undefined
    this.#startedAtMs = -Infinity
  }

  async #lookUp(): Promise<void> {
    const lookup = this.#world.lookupSrv!(this.#name)
    this.#lookup = lookup
    const answer = await lookup.servers.catch((cause: unknown) =>
      this.#error(cause instanceof Error ? cause.message : String(cause), { cause }),
    )
    if (this.#lookup !== lookup) return
    this.#lookup = undefined
    if (answer instanceof Error) this.#failure = answer
    else if (answer.length === 0) this.#failure = this.#error('no record has a target and a port')
    else {
      this.#servers.updateFromSrv(answer)
      this.#updated()
    }
  }

  #error(why: string, options?: ErrorOptions): Error {
    return new Error(
      `the DNS SRV lookup of ${this.#name} found no server (${why}). Check that the name is fully qualified and has SRV records, and that DNS is reachable`,
      options,
    )
  }
}
