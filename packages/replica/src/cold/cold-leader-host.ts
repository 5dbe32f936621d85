/**
 * Delays the writes that learners forward until their nodes are loaded. To the leader this is the same as a slower network.
 *
 * 1. A learner's writes, syncs and revalidations stay in order. Other learners do not wait for them.
 * 2. Heartbeats and commits are never delayed. Nor are the receipts of heartbeats, unless the learner needs its revalidations in order.
 * 3. What is queued when the learner leaves or the leader steps down is dropped, as if it had been lost with the connection.
 */
import type {
  ForwardedRequest,
  LeaderHost,
  Learner,
  Proposal,
} from '@quorate/consensus/engine/terms'
import { receiptSession } from '@quorate/consensus/parts/liveness/touch-reports'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ColdReads } from './cold-reads.ts'
import { LoadQueue } from './load-queue.ts'
import { RequestPaths } from './request-paths.ts'

export class ColdLeaderHost implements LeaderHost {
  readonly #host: LeaderHost
  readonly #cold: ColdReads
  readonly #paths = new RequestPaths(true)
  readonly #queues = new Map<Learner, LoadQueue>()

  constructor(host: LeaderHost, cold: ColdReads) {
    this.#host = host
    this.#cold = cold
  }

  /** Call it at the end of each event-loop iteration. */
  advance(): void {
    if (this.#cold.storage.isFull) return
    for (const queue of this.#queues.values()) queue.advance()
    // Rotate the queues, so that one learner cannot use up the blocking store reads allowed in every event-loop iteration.
    const [first] = this.#queues
    if (first !== undefined && this.#queues.delete(first[0])) this.#queues.set(...first)
  }

  deliver(proposal: Proposal): void {
    this.#host.deliver(proposal)
  }

  requestForwarded(learner: Learner, request: ForwardedRequest): void {
    const cold = this.#cold
    const queue = this.#queueOf(learner)
    const mustWait = !queue.isEmpty || cold.storage.isFull || cold.waitsForBudget()
    if (!mustWait && this.#isCached(request)) {
      this.#host.requestForwarded(learner, request)
      return
    }
    const copy = copyOf(request)
    const forward = (): void => this.#host.requestForwarded(learner, copy)
    queue.push(this.#pathsOf(copy), copy.body.length, forward)
  }

  syncAsked(learner: Learner, request: ForwardedRequest): void {
    const copy = copyOf(request)
    this.#queueOf(learner).runInOrder(() => this.#host.syncAsked(learner, copy))
  }

  revalidationAsked(learner: Learner, session: SessionId, timeoutMs: number): void {
    if (session === receiptSession && !learner.needsOrderedRevalidations)
      return this.#host.revalidationAsked(learner, session, timeoutMs)
    this.#queueOf(learner).runInOrder(() =>
      this.#host.revalidationAsked(learner, session, timeoutMs),
    )
  }

  sessionTouched(learner: Learner, session: SessionId, timeoutMs: number): void {
    this.#host.sessionTouched(learner, session, timeoutMs)
  }

  learnerLeft(learner: Learner): void {
    this.#queues.get(learner)?.discard()
    this.#queues.delete(learner)
    this.#host.learnerLeft(learner)
  }

  #queueOf(learner: Learner): LoadQueue {
    let queue = this.#queues.get(learner)
    if (queue === undefined) this.#queues.set(learner, (queue = new LoadQueue(this.#cold)))
    return queue
  }

  #isCached({ type, session, body }: ForwardedRequest): boolean {
    if (type === OpCode.closeSession) return this.#cold.tree.znodes.ephemeralCountOf(session) === 0
    let isCached = true
    this.#paths.visit(type, body, 0, body.length, (bytes, start, end) => {
      isCached &&= this.#cold.isCachedForWrite(bytes, start, end)
    })
    return isCached
  }

  #pathsOf({ type, session, body }: ForwardedRequest): Uint8Array[] {
    if (type === OpCode.closeSession) return this.#cold.tree.znodes.ephemeralPaths(session)
    const paths: Uint8Array[] = []
    this.#paths.visit(type, body, 0, body.length, (bytes, start, end) => {
      paths.push(bytes.subarray(start, end))
    })
    return paths
  }
}

/** The body of a forwarded request is valid only during the call. */
function copyOf(request: ForwardedRequest): ForwardedRequest {
  return { ...request, body: new Uint8Array(request.body) }
}
