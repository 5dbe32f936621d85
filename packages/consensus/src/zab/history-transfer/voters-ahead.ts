/**
 * The voters that are ahead of a prospective leader and can send it their ledger. They do not count towards its epoch. If the
 * other voters form a quorum, they are truncated like any late learner; otherwise the most recent ledger is fetched.
 */
import type { QuorumSystem } from '../../quorum/quorum-system.ts'
import type { LearnerHandler } from '../leader/learner-handler.ts'
import type { ZabOptions } from '../zab-ports.ts'
import type { LedgerSource } from './ledger-fetch.ts'

export class VotersAhead {
  readonly #serverId: number
  /** The wait for more followers before an expensive fetch. Apache ZooKeeper followers connect `finalizeWaitMs` later than Quorate's. */
  readonly #graceMs: number
  readonly #sourceByServerId = new Map<number, LedgerSource>()
  #sinceMs: number | undefined

  constructor({ serverId, finalizeWaitMs, tickTimeMs }: ZabOptions) {
    this.#serverId = serverId
    this.#graceMs = Math.min(2 * finalizeWaitMs, tickTimeMs)
  }

  get hasAny(): boolean {
    return this.#sourceByServerId.size > 0
  }

  add(source: LedgerSource, nowMs: number): void {
    this.#sourceByServerId.set(source.handler.serverId, source)
    this.#sinceMs ??= nowMs
  }

  /** The voter to fetch from, if the connected learners form a quorum only with voters that are ahead. */
  neededSource(
    quorums: QuorumSystem,
    handlers: ReadonlySet<LearnerHandler>,
    nowMs: number,
    isUncounted: (serverId: number) => boolean,
  ): LedgerSource | undefined {
    if (this.#sinceMs === undefined || nowMs - this.#sinceMs < this.#graceMs) return undefined
    const connected = new Set([this.#serverId, ...Array.from(handlers, (it) => it.serverId)])
    if (!quorums.isQuorum((id) => connected.has(id))) return undefined
    if (quorums.isQuorum((id) => connected.has(id) && !isUncounted(id))) return undefined
    return [...this.#sourceByServerId.values()]
      .filter(({ handler }) => !handler.isGone)
      .toSorted((a, b) => b.currentEpoch - a.currentEpoch || b.lastZxid - a.lastZxid)[0]
  }
}
