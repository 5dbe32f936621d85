/**
 * Delays the committed transactions of a follower or observer until their nodes are loaded. Meanwhile the server acknowledges proposals,
 * answers the leader's pings and serves reads, like any learner that is slightly behind.
 *
 * 1. The leader's messages take effect in the order in which they came: a sync is answered only after the transactions before it.
 * 2. The consensus engine treats a delivered transaction as applied, so all are applied before this server leaves its leader.
 */
import type { LearnerHost, Proposal } from '@quorate/consensus/engine/terms'
import { receiptSession } from '@quorate/consensus/parts/liveness/touch-reports'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ColdReads } from './cold-reads.ts'
import { LoadQueue } from './load-queue.ts'

export class ColdLearnerHost implements LearnerHost {
  readonly #host: LearnerHost
  readonly #cold: ColdReads
  readonly #queue: LoadQueue

  constructor(host: LearnerHost, cold: ColdReads) {
    this.#host = host
    this.#cold = cold
    this.#queue = new LoadQueue(cold)
  }

  /** Call it at the end of each event-loop iteration. */
  advance(): void {
    this.#queue.advance()
  }

  /** Applies all delivered transactions now, unless the store has failed and the server is stopping. */
  applyDelivered(): void {
    if (this.#cold.storage.failure === undefined) this.#queue.runAll()
  }

  deliver(proposal: Proposal): void {
    const paths = this.#cold.isStopped ? [] : this.#cold.pathsOf(proposal.bytes)
    if (this.#queue.isEmpty && this.#areCached(paths)) {
      this.#host.deliver(proposal)
      return
    }
    const { zxid } = proposal
    const bytes = new Uint8Array(proposal.bytes)
    const deliver = (): void => this.#host.deliver({ zxid, bytes })
    const copies = paths.map((path) => new Uint8Array(path))
    this.#queue.push(copies, bytes.length, deliver)
  }

  syncAnswered(): void {
    this.#queue.runInOrder(() => this.#host.syncAnswered())
  }

  revalidated(session: SessionId, isValid: boolean): void {
    if (session === receiptSession) this.#host.revalidated(session, isValid)
    else this.#queue.runInOrder(() => this.#host.revalidated(session, isValid))
  }

  sessionMoved(session: SessionId): void {
    this.#queue.runInOrder(() => this.#host.sessionMoved(session))
  }

  takeTouches(touch: (session: SessionId, timeoutMs: number) => void): void {
    this.#host.takeTouches(touch)
  }

  #areCached(paths: readonly Uint8Array[]): boolean {
    const cold = this.#cold
    return paths.every((path) => cold.isCachedForWrite(path, 0, path.length))
  }
}
