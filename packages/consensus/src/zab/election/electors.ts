/** The servers whose votes decide an election, and which of them still support its winner afterwards. */
import type { WinnerStanding } from './election-ports.ts'
import type { Electorate } from './electorate.ts'

export class Electors {
  readonly #serverId: number
  readonly #electorate: Electorate
  /** Empty if the leader was designated. */
  #ids = new Set<number>()
  /** The electors that have since started a new election. A follower also lists other voters that do not support its leader. */
  readonly #leftIds = new Set<number>()

  constructor(serverId: number, electorate: Electorate) {
    this.#serverId = serverId
    this.#electorate = electorate
  }

  get isEmpty(): boolean {
    return this.#ids.size === 0
  }

  has(id: number): boolean {
    return this.#ids.has(id)
  }

  reset(ids: Set<number> = new Set()): void {
    this.#ids = ids
    this.#leftIds.clear()
  }

  add(id: number): void {
    this.#ids.add(id)
    this.#leftIds.delete(id)
  }

  left(id: number): void {
    this.#leftIds.add(id)
  }

  stillElect(winnerId: number): boolean {
    const ids = [this.#serverId, winnerId, ...this.#ids]
    return this.#electorate.isQuorum(new Set(ids.filter((id) => !this.#leftIds.has(id))))
  }

  standingOf(winnerId: number): WinnerStanding {
    if (this.isEmpty) return 'supported'
    if (this.#ids.has(winnerId) && this.#leftIds.has(winnerId)) return 'deserted'
    const others = new Set([this.#serverId, ...this.#ids, ...this.#leftIds])
    const isHeard = others.delete(winnerId)
    if (!this.stillElect(winnerId) && this.#electorate.isQuorum(others)) return 'deserted'
    return isHeard ? 'supported' : 'unheard'
  }
}
