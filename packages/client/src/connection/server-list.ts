/**
 * Which server to dial next, and after what pause.
 *
 * Clients shuffle the servers to spread the load, and randomize their pauses so that they do not all reconnect at once. When the list
 * changes, each client decides independently whether to move, with probabilities that balance the load on average (ZOOKEEPER-1355).
 */
import type { Random, ServerAddress } from '../world.ts'

const pauseMsFirst = 50
const pauseMsMax = 1000

/** The servers to try after a change of the list, before round-robin order resumes. */
interface Move {
  readonly newServers: ServerAddress[]
  readonly oldServers: ServerAddress[]
  readonly newProbability: number
}

export class ServerList {
  readonly #random: Random
  #servers: readonly ServerAddress[]
  #next = 0
  #failures = 0
  #preferred: ServerAddress | undefined
  #move: Move | undefined
  #srvServers: readonly ServerAddress[] = []

  constructor(servers: readonly ServerAddress[], random: Random) {
    this.#servers = shuffled(servers, random)
    this.#random = random
  }

  get size(): number {
    return this.#servers.length
  }

  next(): ServerAddress {
    const preferred = this.#preferred ?? this.#nextOfMove()
    this.#preferred = undefined
    if (preferred !== undefined) return preferred
    const server = this.#servers[this.#next]!
    this.#next = (this.#next + 1) % this.#servers.length
    return server
  }

  has(server: ServerAddress): boolean {
    return isAmong(server, this.#servers)
  }

  countOtherThan(server: ServerAddress): number {
    return this.#servers.filter((other) => !isAmong(other, [server])).length
  }

  /** Like {@link next}, but skips `server` unless it is the only one. */
  nextOtherThan(server: ServerAddress): ServerAddress {
    const hasOthers = this.countOtherThan(server) > 0
    for (;;) {
      const next = this.next()
      if (!hasOthers || !isAmong(next, [server])) return next
    }
  }

  /** The next dial goes to this server. */
  prefer(server: ServerAddress): void {
    this.#preferred = server
  }

  /** Resets the backoff after a successful connection. */
  succeeded(): void {
    this.#failures = 0
    this.#move = undefined
  }

  /** A random pause before the next dial. Its upper bound doubles each time all servers have failed. */
  pauseMs(): number {
    const passes = Math.floor(this.#failures / this.#servers.length)
    this.#failures++
    return this.#random.next() * Math.min(pauseMsMax, pauseMsFirst * 2 ** Math.min(passes, 10))
  }

  /**
   * Replaces the list. If it grows, clients of the remaining servers move with the probability that gives the new servers their share.
   * Clients of removed servers choose between new and old servers, in proportion to the load that each set must gain.
   * @param current the server that the client is connected to
   * @returns whether the client must leave that server
   */
  update(servers: readonly ServerAddress[], current: ServerAddress | undefined): boolean {
    const before = this.#servers
    const oldServers = servers.filter((server) => isAmong(server, before))
    const newServers = servers.filter((server) => !isAmong(server, before))
    if (newServers.length === 0 && oldServers.length === before.length) return false

    this.#servers = shuffled(servers, this.#random)
    this.#next = 0
    this.#preferred = undefined
    this.#move = undefined
    const stays = current !== undefined && isAmong(current, servers)
    const isMore = servers.length > before.length
    if (stays && !(isMore && this.#random.next() < 1 - before.length / servers.length)) return false

    const oldShare = isMore
      ? 0
      : (oldServers.length * (before.length - servers.length)) /
        (servers.length * (before.length - oldServers.length))
    this.#move = {
      newServers: shuffled(newServers, this.#random),
      oldServers: shuffled(oldServers, this.#random),
      newProbability: 1 - oldShare,
    }
    return current !== undefined
  }

  /** Replaces the list only if the SRV records have changed, so that unchanged records do not undo an {@link update}. */
  updateFromSrv(servers: readonly ServerAddress[]): void {
    const before = this.#srvServers
    this.#srvServers = servers
    if (servers.length !== before.length || !servers.every((server) => isAmong(server, before)))
      this.update(servers, undefined)
  }

  #nextOfMove(): ServerAddress | undefined {
    if (this.#move === undefined) return undefined
    const { newServers, oldServers, newProbability } = this.#move
    const takesNew = oldServers.length === 0 || this.#random.next() < newProbability
    return (takesNew ? newServers.pop() : undefined) ?? oldServers.pop() ?? newServers.pop()
  }
}

function isAmong({ host, port }: ServerAddress, servers: readonly ServerAddress[]): boolean {
  return servers.some((server) => server.host === host && server.port === port)
}

/** The Fisher-Yates shuffle. */
export function shuffled<T>(items: readonly T[], random: Random): T[] {
  const result = [...items]
  for (let i = result.length - 1; i > 0; i--) {
    const j = Math.floor(random.next() * (i + 1))
    const item = result[i]!
    result[i] = result[j]!
    result[j] = item
  }
  return result
}
