/**
 * The leader's write path: a write is prepared against the tree's future state, proposed, and answered when the engine delivers it.
 *
 * 1. Proposals are in flight in zxid order, and each delivery is for the oldest one. An engine applies all earlier transactions before this
 *    server starts to lead, so it never delivers one that this pipeline did not submit. An engine that is about to step down may drop
 *    proposals, but then drops all later ones too; they stay in flight, undelivered, until it does.
 * 2. Nothing is answered before its delivery, and the engine delivers only durable transactions.
 * 3. A transaction's bytes stay unchanged until the end of the event-loop iteration in which it was delivered.
 */
import type {
  Proposal,
  ProposalSink,
  ReconfigurationRequest,
} from '@quorate/consensus/engine/terms'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { txnType } from '@quorate/protocol/txn/txn-records'
import { type SessionId, sessionIdOf, type Zxid } from '@quorate/protocol/txn/zxid'
import type { Preparer } from '@quorate/tree/prepare/preparer'
import type { RequestContext } from '@quorate/tree/prepare/request-context'
import type { Tree } from '@quorate/tree/tree'
import type { ColdReads } from '../cold/cold-reads.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import { Queue } from '../collections/queue.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { ReplyOrder } from '../connection/reply-order.ts'
import type { SessionHalves } from '../sessions/session-tracker.ts'
import { isOrdered, type OrderedRequest, replyWithResult, type Write } from './write.ts'

/** A write whose transaction has been proposed. */
interface InFlight {
  readonly zxid: Zxid
  readonly write: Write
  readonly contentCrc: number
  /** Set for a no-op transaction that only marks the end of a session's earlier writes (a fence). Called after it is applied. */
  readonly fenced?: () => void
}

/** Is notified of the results of writes. */
export interface PipelineListener {
  sessionCreated(id: SessionId, connection: ClientConnection | undefined): void
  /** A closeSession has been applied. */
  sessionClosed(id: SessionId, request: OrderedRequest | undefined): void
  /** The request came through a connection that its session has left. */
  sessionMoved(connection: ClientConnection): void
  txnApplied(lengthBytes: number): void
}

/** What the pipeline needs from the consensus engine while this server leads. */
export interface PipelineEngine extends ProposalSink {
  planReconfiguration(request: ReconfigurationRequest): string | number
}

export class WritePipeline {
  /** The number of proposals in flight that are requests of this server's own clients. */
  requestCount = 0
  /** The total size of those requests' transactions. */
  requestBytes = 0
  readonly #tree: Tree
  readonly #engine: PipelineEngine
  readonly #preparer: Preparer
  readonly #listener: PipelineListener
  readonly #order: ReplyOrder
  /** Reused for every transaction, so that it stays in the CPU cache. The engine takes a copy. */
  readonly #writer: JuteWriter
  readonly #inFlight = new Queue<InFlight>()
  readonly #cold: ColdReads | undefined

  constructor(parts: {
    readonly tree: Tree
    readonly engine: PipelineEngine
    readonly options: ReplicaOptions
    readonly order: ReplyOrder
    readonly listener: PipelineListener
    readonly cold?: ColdReads | undefined
  }) {
    const { options, tree } = parts
    this.#tree = tree
    this.#engine = parts.engine
    this.#order = parts.order
    this.#cold = parts.cold
    this.#listener = parts.listener
    this.#preparer = tree.preparer({
      extendedTypesEnabled: options.extendedTypesEnabled,
      enforceQuota: options.enforceQuota,
      keeperApi: options.keeperApi,
      skipAcl: options.skipAcl,
      aclSchemes: options.aclSchemes,
      digestEnabled: options.digestEnabled,
      juteMaxBuffer: options.juteMaxBuffer,
      anySaslUserId: options.anySaslUserId,
    })
    this.#writer = new JuteWriter(4_096)
  }

  get changeCounts(): { readonly queued: number; readonly removed: number } {
    return this.#preparer.changeCounts
  }

  get preparer(): Preparer {
    return this.#preparer
  }

  /** Proposals that have not been delivered. */
  get inFlightCount(): number {
    return this.#inFlight.length
  }

  /**
   * Proposes a client's write.
   * @param reader positioned at the request's record
   * @throws JuteError if the record cannot be decoded; nothing is proposed and no zxid is used
   */
  submit(write: Write, reader: JuteReader): void {
    const context = this.contextOf(write)
    const writer = this.#writer.clear()
    if (write.type === OpCode.multi) this.#preparer.prepareMulti(reader, context, writer)
    else this.#preparer.prepare(write.type, reader, context, writer)
    this.#propose(write, context.zxid)
  }

  /** Proposes an error transaction, so that the request fails in order, regardless of the state of the tree. */
  submitError(write: Write, err: number): void {
    this.submitPrepared(write, (context, writer) =>
      this.#preparer.prepareError(err, context, writer),
    )
  }

  /** Proposes an error transaction that has no reply, and calls `fenced` when it and all earlier transactions have been applied. */
  fence(write: Write, fenced: () => void): void {
    const context = this.contextOf(write)
    const writer = this.#writer.clear()
    this.#preparer.prepareError(ErrorCode.BadArguments, context, writer)
    this.#propose(write, context.zxid, { fenced })
  }

  createSession(write: Write, timeoutMs: number): void {
    this.submitPrepared(write, (context, writer) =>
      this.#preparer.prepareCreateSession(timeoutMs, context, writer),
    )
  }

  closeSession(write: Write): void {
    this.submitPrepared(write, (context, writer) =>
      this.#preparer.prepareCloseSession(context, writer),
    )
  }

  /**
   * Proposes the deletion of an empty container or expired TTL node that `NodeCleaner` has found.
   *
   * Compatibility: the cleaner sees only the applied state of the node. Apache ZooKeeper deletes the node even if a proposal in flight
   * modifies or recreates it. Quorate skips the node and checks it again later.
   */
  deleteContainer(write: Write, path: Uint8Array): void {
    if (this.#preparer.isChanging(path)) return
    this.submitPrepared(write, (context, writer) =>
      this.#preparer.prepareDeleteContainer(path, context, writer),
    )
  }

  /** Checks first whether the change is possible and last whether the client is authorised, as PrepRequestProcessor does. */
  reconfigure(write: Write, request: Omit<ReconfigurationRequest, 'newVersion'>): void {
    const newVersion = this.#engine.nextZxid()
    const plan = this.#engine.planReconfiguration({ ...request, newVersion })
    if (typeof plan === 'number') {
      this.submitError(write, plan)
      return
    }
    const membership = utf8Encode(plan)
    const context = this.contextOf(write)
    const writer = this.#writer.clear()
    const err = this.#preparer.prepareReconfig(membership, context, writer)
    this.#propose(write, context.zxid, err === ErrorCode.Ok ? { membership: plan } : {})
  }

  /** Applies a committed proposal, which fires its watches, and then answers its request. */
  deliver(proposal: Proposal): void {
    const { bytes, zxid } = proposal
    const head = this.#inFlight.first
    assertInvariant(
      head?.zxid === zxid,
      'a leader is delivered its oldest proposal in flight',
      zxid,
      head?.zxid,
    )
    this.#tree.apply(bytes, 0, bytes.length, head.contentCrc)
    this.#preparer.applied(zxid)
    this.#cold?.delivered()
    this.#listener.txnApplied(bytes.length)
    this.#inFlight.shift()
    this.#answer(head, bytes)
  }

  /** The context of the write if it is proposed next. */
  contextOf(write: Write): RequestContext {
    const { idHigh, idLow } = write.session
    return {
      sessionHigh: idHigh,
      sessionLow: idLow,
      cxid: write.xid,
      zxid: this.#engine.nextZxid(),
      timeMs: write.timeMs,
      identities: write.identities,
    }
  }

  /** Proposes the transaction that `prepare` writes. */
  submitPrepared(
    write: Write,
    prepare: (context: RequestContext, writer: JuteWriter) => void,
  ): void {
    const context = this.contextOf(write)
    const writer = this.#writer.clear()
    prepare(context, writer)
    this.#propose(write, context.zxid)
  }

  #propose(
    write: Write,
    zxid: Zxid,
    { membership, fenced }: { readonly membership?: string; readonly fenced?: () => void } = {},
  ): void {
    const { contentCrc } = this.#preparer
    this.#inFlight.push(
      fenced === undefined ? { zxid, write, contentCrc } : { zxid, write, contentCrc, fenced },
    )
    const bytes = this.#writer.written()
    if (isOrdered(write)) {
      this.requestCount++
      this.requestBytes += bytes.length
    }
    this.#cold?.proposed(bytes)
    this.#engine.submit({ zxid, bytes }, membership)
  }

  #answer({ zxid, write, fenced }: InFlight, txn: Uint8Array): void {
    const { type } = write
    const hasFailed = txnType(txn) === OpCode.error
    fenced?.()
    write.applied?.()
    const request = isOrdered(write) ? write : undefined
    if (request !== undefined) {
      this.requestCount--
      this.requestBytes -= txn.length
      request.connection.wrote(request)
    }
    if (type === OpCode.createSession && !hasFailed)
      this.#listener.sessionCreated(idOf(write.session), write.connecting)
    else if (type === OpCode.closeSession && !hasFailed)
      this.#listener.sessionClosed(idOf(write.session), request)
    else if (request !== undefined) {
      const { result } = this.#tree
      request.settled?.(txn)
      if (result.isMoved) this.#listener.sessionMoved(request.connection)
      if (!request.connection.isClosed) replyWithResult(request, zxid, result)
      this.#order.end(request)
    }
  }
}

function idOf({ idHigh, idLow }: SessionHalves): SessionId {
  return sessionIdOf(idHigh, idLow)
}
