/**
 * The ids that look like a TTL but are known to have been issued to sessions. A server numbers its sessions from 0 in the last 16 bits
 * of the id, so each session that a snapshot mentions proves that the lower numbers were issued too.
 */
import { sessionIdHigh, sessionIdLow } from '@quorate/protocol/txn/zxid'
import { ttlOf } from '../store/node-owner.ts'
import type { TreeState } from '../store/tree-state.ts'

const idsPerStart = 65_536
/** The minimum uptime in a session id, as no server starts within a second of boot. Lower values are real, short TTLs. */
const startMsMin = 1_000

export class IssuedSessions {
  readonly #lastNumberByStartMs = new Map<number, number>()

  get isEmpty(): boolean {
    return this.#lastNumberByStartMs.size === 0
  }

  /** A snapshot mentions this session, whose id looks like a TTL. */
  add(high: number, low: number): void {
    const { startMs, number } = partsOf(high, low)
    if (startMs >= startMsMin && !this.has(high, low))
      this.#lastNumberByStartMs.set(startMs, number)
  }

  has(high: number, low: number): boolean {
    const { startMs, number } = partsOf(high, low)
    return number <= (this.#lastNumberByStartMs.get(startMs) ?? -1)
  }
}

function partsOf(high: number, low: number): { readonly startMs: number; readonly number: number } {
  const bits = ttlOf(high, low)
  return { startMs: Math.floor(bits / idsPerStart), number: bits % idsPerStart }
}

/** Recognises the ephemerals in a snapshot whose owner looks like a TTL and whose session has ended. */
export class TtlLikeSessions {
  readonly #state: TreeState
  readonly #issued = new IssuedSessions()

  constructor(state: TreeState) {
    this.#state = state
  }

  /** The snapshot mentions this session, in its session table or in its outcomes. */
  add(high: number, low: number): void {
    if (this.#state.looksLikeTtl(high, low)) this.#issued.add(high, low)
  }

  /** Call it after all nodes are loaded. The leader then deletes these ephemerals like any others without a session. */
  markEphemerals(): void {
    if (this.#issued.isEmpty) return
    const state = this.#state
    for (const node of state.owners.allCleanable('ttl')) {
      const owner = state.ownerSession(node)
      if (!this.#issued.has(sessionIdHigh(owner), sessionIdLow(owner))) continue
      state.markEphemeral(node)
      state.closedOwners.add(owner)
    }
  }
}
