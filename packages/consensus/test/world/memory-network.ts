/** What the worlds with several servers share: servers that can crash, and partitions between them. */
import type { Appointment, Clock } from '../../src/engine/peer-link.ts'
import type { Membership } from '../../src/quorum/membership.ts'
import { MemoryMemberships } from './memberships.ts'
import { VirtualTime } from './virtual-time.ts'

/** A server's stored memberships, and a clock whose timers are lost in a crash. */
export class MemoryNode extends MemoryMemberships implements Clock {
  readonly id: number
  isUp = false
  /** While it is set, the timers that are due wait here. */
  overdue: (() => void)[] | undefined
  readonly #clock: Clock
  #crashCount = 0

  constructor(clock: Clock, id: number, membership: Membership) {
    super(membership)
    this.#clock = clock
    this.id = id
  }

  get nowMs(): number {
    return this.#clock.nowMs
  }

  after(delayMs: number, run: () => void): Appointment {
    const crashCount = this.#crashCount
    return this.#clock.after(delayMs, () => {
      if (crashCount !== this.#crashCount) return
      if (this.overdue === undefined) run()
      else this.overdue.push(run)
    })
  }

  crash(): void {
    this.#crashCount++
    this.isUp = false
  }
}

export abstract class MemoryNetwork<Server extends MemoryNode> extends VirtualTime {
  readonly serverById = new Map<number, Server>()
  readonly #cuts = new Set<string>()

  /** Breaks the connections between two servers. They may connect again at once. */
  abstract disconnect(a: number, b: number): void

  get servers(): Server[] {
    return [...this.serverById.values()]
  }

  server(id: number): Server {
    const server = this.serverById.get(id)
    if (server === undefined) throw new Error(`there is no server ${id}`)
    return server
  }

  isCut(a: number, b: number): boolean {
    return this.#cuts.has(pairOf(a, b))
  }

  /** Disconnects two servers until {@link heal}. */
  cut(a: number, b: number): void {
    this.#cuts.add(pairOf(a, b))
    this.disconnect(a, b)
  }

  heal(a: number, b: number): void {
    this.#cuts.delete(pairOf(a, b))
  }

  healAll(): void {
    this.#cuts.clear()
  }
}

export function pairOf(a: number, b: number): string {
  return `${Math.min(a, b)}-${Math.max(a, b)}`
}
