/**
 * Keeps client connections open from the end of one term to the start of the next. Each one is then resumed or released (closed).
 * Releasing is always safe, so it is the answer to every doubtful case. ADR 38 gives the reasons for these rules:
 *
 * 1. A held connection is sent nothing, and its input is not processed. The transactions that are applied meanwhile may be uncommitted, so
 *    their replies and events are withheld: sent when it resumes, and discarded when it is released.
 * 2. A connection is held until a third of its session timeout has passed since this server last heard from a leader.
 * 3. A connection resumes only when each of its writes has been applied here or will never be applied anywhere. That is so at the start of
 *    a later epoch, and after a barrier in the same epoch. The writes that were not applied are then submitted again, in order.
 * 4. A connection resumes only if no transaction of its session has come through another one. Resuming does not claim the session.
 *    The lanes of a partitioned ensemble do not need this rule, because the log records the generation of their session.
 */
import type { Proposal } from '@quorate/consensus/engine/terms'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { txnType } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { Tree } from '@quorate/tree/tree'
import type { Load } from '../cold/cold-reads.ts'
import { Queue } from '../collections/queue.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { ReplyOrder } from '../connection/reply-order.ts'
import { SessionConnections } from '../sessions/session-connections.ts'
import {
  fenceCxid,
  isClientTxn,
  isTxnOf,
  type OrderedRequest,
  replyWithResult,
} from '../requests/write.ts'
import type { Authority } from '../roles/authority.ts'
import { isWrite } from '../front/operations.ts'
import type { ReleaseReason } from './release-reason.ts'
import type { UnansweredRequest } from './unanswered-requests.ts'

/** What the hold needs from its client service. */
export interface HoldHost {
  readonly authority: Authority
  readonly nowMs: number
  /** Closes a connection, without sending its withheld output. */
  release(connection: ClientConnection, reason: ReleaseReason): void
  /** Starts to load the nodes that this server reads to prepare these writes, if any. Requests the end of an iteration when done. */
  loadFor(writes: Iterable<UnansweredRequest>): Load | undefined
  /** The connection is no longer held. Its requests are submitted again next. */
  resuming(connection: ClientConnection, resentWriteCount: number): void
  /** Submits a request again, to the current authority. */
  resubmit(entry: UnansweredRequest): void
  /** Sends the connection's withheld output, and processes its input again. */
  resumed(connection: ClientConnection): void
  /** Connections have been resumed or released. No transaction is being applied. */
  holdChanged(): void
}

export interface HoldParts {
  readonly host: HoldHost
  readonly tree: Tree
  readonly order: ReplyOrder
  readonly after: (delayMs: number, run: () => void) => void
}

interface HeldConnection {
  /** The start of the epoch in which its requests were submitted. */
  readonly epochZxid: Zxid
  /** Whether BadArguments may be an observer master's refusal of another connection's write, whose notice this server has missed. */
  readonly mayMissRefusal: boolean
  /** The writes whose transactions have not been applied, oldest first. */
  readonly writes: Queue<UnansweredRequest>
  /** Its syncs, linearizable reads and outcome queries, which start again. */
  readonly barriers: UnansweredRequest[]
  /** What has to wait until the applied transactions are known to be committed. */
  readonly whenCommitted: (() => void)[]
  isClosing: boolean
}

export class ConnectionHold {
  readonly #parts: HoldParts
  readonly #held = new Map<ClientConnection, HeldConnection>()
  /** A session may have several lanes to one replica, of which only one writes. */
  readonly #writingLanes = new SessionConnections()
  /** A new leader with a tree on disk holds a connection until the nodes of its writes are loaded, so that preparing them does not block. */
  readonly #loads = new Map<ClientConnection, Load>()

  constructor(parts: HoldParts) {
    this.#parts = parts
  }

  get isEmpty(): boolean {
    return this.#held.size === 0
  }

  /**
   * The current authority's term has ended. Connections that are still held from an earlier term keep their deadlines.
   * @param unanswered the requests of that term
   * @param contactMs when this server last heard from its leader or, as the leader, from a quorum
   */
  begin(
    connections: Iterable<ClientConnection>,
    unanswered: readonly UnansweredRequest[],
    contactMs: number,
  ): void {
    const { host, order } = this.#parts
    // The end of the term has cancelled its loads.
    this.#loads.clear()
    const byTimeoutMs = new Map<number, ClientConnection[]>()
    for (const connection of connections) {
      if (connection.isClosed || connection.flow.isHeld) continue
      if (connection.session === undefined) host.release(connection, 'handshake')
      else if (connection.isSuperseded) {
        codeProbe('hold.superseded-released')
        host.release(connection, 'moved')
      } else {
        this.#hold(connection)
        const group = byTimeoutMs.get(connection.sessionTimeoutMs)
        if (group === undefined) byTimeoutMs.set(connection.sessionTimeoutMs, [connection])
        else group.push(connection)
      }
    }
    for (const entry of unanswered) {
      const { connection, type } = entry.request
      const held = this.#held.get(connection)
      if (held === undefined || order.hasAnswer(entry.request)) continue
      if (!isWrite(type) || type === OpCode.sync) held.barriers.push(entry)
      else {
        held.writes.push(entry)
        if (connection.lane !== undefined) this.#addWritingLane(connection)
      }
    }
    for (const [timeoutMs, group] of byTimeoutMs)
      this.#releaseAt(contactMs + Math.floor(timeoutMs / 3), group)
    host.holdChanged()
  }

  /** The held lane that has writes in flight for the session of a transaction. */
  writingLaneOf(txn: Uint8Array): ClientConnection | undefined {
    return this.#writingLanes.ofTxn(txn)
  }

  /** A transaction of the connection's session has been applied. */
  applied({ zxid, bytes }: Proposal, connection: ClientConnection): void {
    const held = this.#held.get(connection)
    if (held === undefined) return
    const { result } = this.#parts.tree
    const cxid = readInt32(bytes, 8)
    const request = held.writes.first?.request
    const isFenced = connection.takeoverCxid === undefined
    if (
      isFenced &&
      request !== undefined &&
      isTxnOf(bytes, request.session, request.xid, request.type)
    ) {
      if (held.mayMissRefusal && result.err === ErrorCode.BadArguments)
        return this.release(connection, 'leader')
      held.writes.shift()
      if (result.isMoved) this.release(connection, 'moved')
      else this.#answer(held, request, { zxid, bytes })
    } else if (txnType(bytes) === OpCode.closeSession) {
      if (!held.isClosing) this.release(connection, 'session')
    } else if (cxid === connection.takeoverCxid) {
      connection.takeoverCxid = undefined
      if (result.isMoved) this.release(connection, 'moved')
    } else if (
      connection.lane === undefined &&
      isClientTxn(bytes, result) &&
      !held.barriers.some((barrier) => fenceCxid(barrier.request.xid) === cxid)
    )
      this.release(connection, 'moved')
  }

  /** A term has started, and its authority may submit requests. */
  resume(): void {
    const { host } = this.#parts
    const { authority } = host
    for (const [connection, held] of this.#held) {
      if (held.epochZxid < authority.epochZxid) this.#resume(connection, held)
      else if (held.epochZxid > authority.epochZxid || !authority.fencesEarlierLinks)
        this.release(connection, 'leader')
    }
    const waiting = [...this.#held.keys()].find((connection) => !this.#loads.has(connection))
    if (waiting !== undefined) {
      codeProbe('hold.barrier-begins')
      authority.barrier!(waiting.session!, () => {
        for (const [connection, held] of this.#held) this.#resume(connection, held)
        host.holdChanged()
      })
    }
    host.holdChanged()
  }

  /** Resumes the connections whose nodes have been loaded. Call it at the end of each event-loop iteration. */
  resumeLoaded(): void {
    if (this.#loads.size === 0) return
    const loaded = [...this.#loads].filter(([, load]) => load.isDone)
    for (const [connection] of loaded) {
      const held = this.#held.get(connection)
      if (held !== undefined) this.#resume(connection, held)
    }
    if (loaded.length > 0) this.#parts.host.holdChanged()
  }

  /** Closes a connection after the reply to its closeSession. A held one must resume first, or its replies would be discarded. */
  closeAsked(connection: ClientConnection): void {
    const held = this.#held.get(connection)
    if (held === undefined) return connection.close('asked')
    held.isClosing = true
    held.whenCommitted.push(() => connection.close('asked'))
  }

  /** May be called while a transaction is being applied. */
  release(connection: ClientConnection, reason: ReleaseReason): void {
    if (this.forget(connection)) this.#parts.host.release(connection, reason)
  }

  releaseAll(reason: ReleaseReason): void {
    if (this.isEmpty) return
    for (const connection of this.#held.keys()) this.release(connection, reason)
    this.#parts.host.holdChanged()
  }

  /** The connection is closed, or no longer held. @returns whether it was held */
  forget(connection: ClientConnection): boolean {
    if (!this.#held.delete(connection)) return false
    this.#writingLanes.delete(connection.session!, connection)
    this.#loads.get(connection)?.release()
    this.#loads.delete(connection)
    assertInvariant(this.#loads.size <= this.#held.size, 'only held connections wait for nodes')
    return true
  }

  /** Transactions do not name their lane. Of two that write, the one with the older generation is about to be dropped anyway. */
  #addWritingLane(connection: ClientConnection): void {
    const other = this.#writingLanes.get(connection.sessionId) ?? connection
    const isStale = other.lane!.claim.generation > connection.lane!.claim.generation
    if (other !== connection) this.release(isStale ? connection : other, 'moved')
    if (!isStale) this.#writingLanes.set(connection.session!, connection)
  }

  #hold(connection: ClientConnection): void {
    const { authority } = this.#parts.host
    connection.flow.hold()
    this.#held.set(connection, {
      epochZxid: authority.epochZxid,
      mayMissRefusal: authority.mayHaveMaster,
      writes: new Queue(),
      barriers: [],
      whenCommitted: [],
      isClosing: false,
    })
  }

  #releaseAt(deadlineMs: number, connections: readonly ClientConnection[]): void {
    const { host, after } = this.#parts
    // A connection that has resumed by then may be held again, with a later deadline.
    const holds = connections.map((connection) => this.#held.get(connection))
    const release = (): void => {
      for (const [at, connection] of connections.entries())
        if (this.#held.get(connection) === holds[at]) this.release(connection, 'timeout')
    }
    if (deadlineMs <= host.nowMs) release()
    else
      after(deadlineMs - host.nowMs, () => {
        if (this.isEmpty) return
        release()
        host.holdChanged()
      })
  }

  /** Writes the reply now, so that the reads which waited for it see the state of this moment. */
  #answer(held: HeldConnection, request: OrderedRequest, { zxid, bytes }: Proposal): void {
    const { tree, order } = this.#parts
    assertInvariant(request.connection.flow.isHeld, 'an uncommitted result is withheld')
    codeProbe('hold.inherited-write-answered')
    request.connection.wrote(request)
    if (request.settled !== undefined) {
      const txn = bytes.slice()
      held.whenCommitted.push(() => request.settled?.(txn))
    }
    if (txnType(bytes) === OpCode.closeSession) {
      held.isClosing = true
      held.whenCommitted.push(() => order.replyToClose(request, tree))
    } else {
      if (!request.connection.isClosed) replyWithResult(request, zxid, tree.result)
      order.end(request)
    }
  }

  #resume(connection: ClientConnection, held: HeldConnection): void {
    const { host } = this.#parts
    if (connection.isClosed) return void this.forget(connection)
    assertInvariant(
      held.epochZxid <= host.authority.epochZxid,
      'no older leader resumes a connection',
    )
    const load = this.#loads.get(connection) ?? host.loadFor(held.writes)
    if (load !== undefined) this.#loads.set(connection, load)
    if (load?.isDone === false) return
    const refusal = held.isClosing ? undefined : host.authority.resume!(connection)
    if (refusal !== undefined) return this.release(connection, refusal)
    // The nodes stay pinned until the writes are prepared.
    this.#loads.delete(connection)
    this.forget(connection)
    connection.flow.resume()
    connection.takeoverCxid = undefined
    host.resuming(connection, held.isClosing ? 0 : held.writes.length)
    for (const run of held.whenCommitted) run()
    const again = [...(held.isClosing ? [] : held.writes), ...held.barriers]
    for (const entry of again.toSorted((a, b) => a.request.ordinal - b.request.ordinal))
      if (!connection.isClosed) host.resubmit(entry)
    load?.release()
    host.resumed(connection)
  }
}
