/**
 * The authority of a follower or observer. It forwards writes to the leader in order of arrival, and answers them when their transactions
 * are delivered here. {@link LearnerSessions} has this server's part in the global sessions, which the leader manages.
 *
 * 1. For every forwarded request, a transaction with its session and cxid is delivered, in forwarding order. A delivery is therefore
 *    compared only with the oldest waiting request.
 * 2. A request that the leader could not decode is never forwarded, because an Apache ZooKeeper leader might never answer it.
 * 3. A transaction names only a session and a cxid, and a client that takes a session over may number its requests from 1 again. So the
 *    first request after a reconnect is forwarded after a fence, a transaction that changes nothing. The previous owner's accepted
 *    writes are delivered before that fence and match nothing; its later ones fail with SessionMoved, which no client is sent. The fence
 *    also shows the previous owner's server that it must not resume its connection after a leader change, so it precedes a sync too.
 * 4. Once another server's fence is delivered, the session's later transactions may be the new owner's, whatever their cxid. None of them
 *    answers a request of the previous connection, which is closed instead (ADR 97).
 */
import type {
  ForwardedRequest,
  LearnerHost,
  LearnerTerm,
  Proposal,
} from '@quorate/consensus/engine/terms'
import { endedFenceCxid, isTakeoverFence } from '@quorate/consensus/parts/log/takeover-fence'
import {
  pathRecord,
  pathVersionRequest,
  reconfigRequest,
} from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32, writeInt32 } from '@quorate/protocol/jute/bytes'
import { encode } from '@quorate/protocol/jute/codec'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { txnSession, txnType } from '@quorate/protocol/txn/txn-records'
import { makeZxid, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import { markedXid } from '@quorate/protocol/client/xid-ranges'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import { identitiesLength } from '@quorate/tree/acl/identity'
import { RequestCheck } from '@quorate/tree/prepare/request-check'
import type { Tree } from '@quorate/tree/tree'
import type { ClientConnection } from '../connection/client-connection.ts'
import { withClaim } from '../group/claim-identity.ts'
import { LocalSessions } from '../sessions/local-sessions.ts'
import { Queue } from '../collections/queue.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { ReplyOrder } from '../connection/reply-order.ts'
import type { ReleaseReason } from '../hold/release-reason.ts'
import type { SessionIds } from '../sessions/session-ids.ts'
import { Session } from '../sessions/session-tracker.ts'
import { TransientMap } from '../collections/transient-map.ts'
import {
  fenceCxid,
  isClientTxn,
  isTxnOf,
  type OrderedRequest,
  replyWithResult,
  type Write,
} from '../requests/write.ts'
import type { Authority, AuthorityHost, AuthorityParts } from './authority.ts'
import { LearnerSessions } from '../sessions/learner-sessions.ts'
import { isLogged } from '../sessions/session-checks.ts'
import { isWrite, operationOf } from '../front/operations.ts'

/** A forwarded request that waits for its transaction. */
interface Forwarded {
  /** The connection that waits for the reply, if any. */
  readonly connection: ClientConnection | undefined
  readonly session: Session
  readonly cxid: number
  /** OpCode */
  readonly type: number
  readonly lengthBytes: number
  /**
   * Called right after the request's transaction has been applied.
   * @param isError whether it is an error transaction
   */
  readonly delivered: (zxid: Zxid, isError: boolean, txn: Uint8Array) => void
  /** Revalidations of the session that wait until this request's transaction is applied; see {@link LearnerAuthority.reattach}. */
  questions?: (() => void)[]
}

const noBytes = new Uint8Array(0)

export class LearnerAuthority implements Authority, LearnerHost {
  readonly isReadOnly = false
  readonly isDiskFull = false
  readonly preparesWrites = false
  readonly leaderTerm: undefined = undefined
  readonly confirmsTouches = true
  readonly canWritesPassBarriers = true
  readonly #host: AuthorityHost
  readonly #order: ReplyOrder
  readonly #tree: Tree
  readonly #options: ReplicaOptions
  readonly #sessionIds: SessionIds
  readonly #term: LearnerTerm
  readonly #locals: LocalSessions
  readonly #globals: LearnerSessions
  readonly #check = new RequestCheck()
  readonly #forwarded = new Queue<Forwarded>()
  /**
   * Each session's latest forwarded request. Avoids a search, since thousands of sessions may reconnect with thousands of requests in
   * flight.
   */
  readonly #lastForwardedBySession = new TransientMap<SessionId, Forwarded>()
  #forwardedBytes = 0
  /** The callbacks of the syncs that the leader has yet to answer, oldest first. */
  readonly #syncs = new Queue<() => void>()

  constructor(parts: AuthorityParts & { readonly term: LearnerTerm }) {
    const { host, tree, options } = parts
    this.#host = host
    this.#order = parts.order
    this.#tree = tree
    this.#options = options
    this.#sessionIds = parts.sessionIds
    this.#term = parts.term
    this.#locals = new LocalSessions(host, options.tickTimeMs)
    this.#globals = new LearnerSessions(parts)
  }

  get epochZxid(): Zxid {
    return makeZxid(this.#term.epoch, 0)
  }

  get lacksLongMultis(): boolean {
    return !this.#term.hasLongMultis
  }

  get lacksKeeperWrites(): boolean {
    return !this.#term.hasKeeperWrites
  }

  get inFlightCount(): number {
    return this.#forwarded.length + this.#syncs.length
  }

  /** The size of the forwarded requests. The leader and all other servers hold as many bytes until the requests are committed. */
  get inFlightBytes(): number {
    return this.#forwardedBytes
  }

  get isTurnEndNeeded(): boolean {
    return this.inFlightCount > 0 || this.#globals.isRevalidating
  }

  get sessionCount(): number {
    return this.#tree.timeoutMsBySession.size + this.#locals.count
  }

  get sessionsByExpiryMs(): undefined {
    return undefined
  }

  get localSessionsByExpiryMs(): ReadonlyMap<number, ReadonlySet<Session>> | undefined {
    return this.#options.localSessionsEnabled ? this.#locals.sessionsByExpiryMs : undefined
  }

  takes(type: number): boolean {
    return isWrite(type)
  }

  createSession(connection: ClientConnection, timeoutMs: number): void {
    const { timeoutMsBySession } = this.#tree
    const id = this.#sessionIds.next((it) => timeoutMsBySession.has(it) || this.#locals.has(it))
    if (this.#options.localSessionsEnabled) {
      this.#locals.create(connection, id, timeoutMs)
      return
    }
    const session = new Session(id, timeoutMs)
    this.#forwardCreateSession(session, () => {
      if (connection.isClosed) return
      this.touch(session)
      this.#host.welcome(connection, session)
    })
  }

  /**
   * Revalidates the session only after all requests that this server has forwarded for it are delivered. An Apache ZooKeeper leader handles
   * a revalidation at once, but checks the session owner of earlier requests only later. It would mistake a write from a connection that
   * the client abandoned long ago for a write from the new connection.
   */
  reattach(connection: ClientConnection, id: SessionId, timeoutMs: number): void {
    if (this.#locals.reattach(connection, id, timeoutMs)) return
    const ask = this.#globals.reattach(connection, id, timeoutMs)
    const last = this.#lastForwardedBySession.get(id)
    if (last === undefined) return ask()
    codeProbe('role.revalidation-waits')
    last.questions ??= []
    last.questions.push(ask)
  }

  resume(connection: ClientConnection): ReleaseReason | undefined {
    const session = connection.session!
    // ClickHouse reads the flags again only in a new session.
    if (this.lacksKeeperWrites && connection.keeperFlags?.['check_not_exists'] === true)
      return 'leader'
    if (session.isLocal) this.#locals.resume(session)
    else if (!isLogged(session, this.#tree, this.#options)) return 'session'
    else this.#globals.resume(session)
    return undefined
  }

  /** An Apache ZooKeeper leader or observer master may still process requests from a replaced connection, and so may an earlier master. */
  get fencesEarlierLinks(): boolean {
    const { hasConfirmedSync, fencesMoves, hasChangedMaster } = this.#term
    return hasConfirmedSync && fencesMoves && !hasChangedMaster
  }

  get mayHaveMaster(): boolean {
    return this.#term.role === 'observing'
  }

  endSession(id: SessionId): boolean {
    return this.#locals.requestEnd(id)
  }

  touch(session: Session): void {
    if (session.isLocal) this.#locals.touch(session)
    else this.#globals.touch(session)
  }

  confirmTouches(confirmed: (graceMs: number) => void): void {
    this.#globals.confirmTouches(confirmed)
  }

  write(request: OrderedRequest, reader: JuteReader): void {
    const { type, session } = request
    const start = reader.position
    if (type === OpCode.sync) {
      const path = reader.readBuffer()?.slice() ?? null
      const body = reader.bytes.subarray(start, reader.position)
      this.#sync(request, body, () => this.#order.ready(request, () => this.#synced(request, path)))
    } else if (type === OpCode.closeSession) {
      if (session.isLocal) this.#closeLocal(request)
      else this.#forwardWrite(request, type, noBytes)
    } else if (session.isLocal && session.isClosing) {
      this.fail(request, ErrorCode.SessionExpired)
    } else if (this.#term.isLeaderBefore35 && operationOf(type).isSince35) {
      // Compatibility: a leader older than 3.5 drops the request, so a client of an Apache ZooKeeper follower waits forever.
      this.fail(request, ErrorCode.Unimplemented)
    } else {
      const isEphemeral = this.#read(type, reader)
      if (isEphemeral && session.isLocal && !this.#upgrade(session))
        this.fail(request, ErrorCode.EphemeralOnLocalSession)
      else {
        const forwardedType = this.#term.isLeaderBefore35 ? type : this.#check.forwardedType(type)
        this.#forwardWrite(request, forwardedType, reader.bytes.subarray(start, reader.end))
      }
    }
  }

  control(write: Write & { readonly session: Session }, body: Uint8Array): void {
    const { session, xid: cxid, type, identities } = write
    const lengthBytes = body.length
    const delivered = (): void => write.applied?.()
    this.#await({ connection: undefined, session, cxid, type, lengthBytes, delivered })
    this.#forwardedBytes += lengthBytes
    this.#term.forward({ session: session.id, cxid, type, body, identities })
  }

  barrier({ id }: Session, reached: () => void): void {
    this.#syncs.push(reached)
    this.#term.sync({ session: id, cxid: 0, type: OpCode.sync, body: rootSync, identities: [] })
  }

  fail(request: OrderedRequest, err: number): void {
    const { connection, xid } = request
    request.settled?.()
    // Reply in order: earlier requests are still waiting for the leader's result.
    this.#order.ready(request, () => connection.reply(xid, this.#tree.lastZxid, err))
  }

  confirmRead(request: OrderedRequest, confirmed: (err: number) => void): void {
    if (this.#term.hasConfirmedSync) this.#sync(request, rootSync, () => confirmed(ErrorCode.Ok))
    else this.fence(request, confirmed)
  }

  /**
   * Forwards a delete of the root for this session, which fails on every leader because the root cannot be deleted. Any leader, including
   * Apache ZooKeeper's, commits the error with a quorum, after all requests that it has accepted from the session. It then accepts no more
   * requests of the session from another server: had the session been owned elsewhere, this write would have failed with SessionMoved.
   */
  fence(request: OrderedRequest, fenced: (err: number) => void): void {
    const barrier = { ...request, xid: fenceCxid(request.xid) }
    this.#forward(barrier, OpCode.delete, rootDelete, () => {
      const { err, isMoved } = this.#tree.result
      if (isMoved) this.#dropMoved(request.connection)
      fenced(err === ErrorCode.SessionExpired || isMoved ? err : ErrorCode.Ok)
    })
  }

  get fencesMoves(): boolean {
    return this.#term.fencesMoves
  }

  /**
   * Forwards a failing delete of the root for the ended session. If a leader, including Apache ZooKeeper's, answers SessionExpired, it has
   * ended the session in an earlier transaction and accepts no more of its requests. With local sessions enabled, a leader that cannot be
   * sure returns another error. Another server may ask about the same session, and its result is equally valid here.
   */
  fenceEnded(request: OrderedRequest, id: SessionId, fenced: (isOver: boolean) => void): void {
    const barrier = { ...request, session: new Session(id, 0), xid: endedFenceCxid }
    this.#forward(barrier, OpCode.delete, rootDelete, () =>
      fenced(this.#tree.result.err === ErrorCode.SessionExpired),
    )
  }

  deliver(proposal: Proposal): void {
    const { bytes, zxid } = proposal
    const type = txnType(bytes)
    const head = this.#forwarded.first
    const endsSession = type === OpCode.closeSession
    const isOwn = head !== undefined && isTxnOf(bytes, head.session, head.cxid, head.type)
    if (isOwn) {
      this.#forwarded.shift()
      this.#forwardedBytes -= head.lengthBytes
      this.#lastForwardedBySession.delete(head.session.id, head)
    }
    if (endsSession) this.#globals.ending(bytes, isOwn)
    this.#tree.apply(bytes, 0, bytes.length)
    this.#host.txnApplied(bytes.length)
    if (!isOwn && type === OpCode.error) this.#noteTakeover(bytes)
    if (isOwn) {
      if (this.#mayBeMistaken(head)) this.#dropMoved(head.connection!)
      head.delivered(zxid, type === OpCode.error, bytes)
      for (const ask of head.questions ?? []) ask()
    } else this.#host.otherTxnApplied(bytes)
    if (endsSession) this.#globals.closed(txnSession(bytes), isOwn ? head.connection : undefined)
  }

  syncAnswered(): void {
    if (isSimulated()) assertInvariant(this.#syncs.length > 0, 'each sync is answered once')
    this.#syncs.shift()?.()
    // The answer may arrive without any committed transaction, so nothing else would schedule the flush of the reply.
    this.#host.requestTurnEnd()
  }

  revalidated(id: SessionId, isValid: boolean): void {
    this.#globals.revalidated(id, isValid)
  }

  /** This cannot close the wrong connection: if the session has reconnected here since, its handshake completes only after this message. */
  sessionMoved(id: SessionId): void {
    const connection = this.#host.connectionOf(id)
    if (connection !== undefined) this.#dropMoved(connection)
  }

  takeTouches(touch: (session: SessionId, timeoutMs: number) => void): void {
    this.#globals.takeTouches(touch)
  }

  ticked(): void {
    assertInvariant(
      this.inFlightCount > 0 || this.#forwardedBytes === 0,
      'answered requests hold no memory',
    )
    assertInvariant(
      this.#lastForwardedBySession.size <= this.#forwarded.length,
      'a revalidation waits only for a request in flight',
    )
    this.#locals.ticked()
  }

  turnEnded(): void {
    this.#locals.turnEnded()
  }

  /** @returns whether the request creates an ephemeral node */
  #read(type: number, reader: JuteReader): boolean {
    if (type !== OpCode.reconfig) return this.#check.createsEphemeral(type, reader)
    reconfigRequest.decode(reader)
    return false
  }

  #forwardWrite(request: OrderedRequest, type: number, body: Uint8Array): void {
    this.#forward(request, type, body, (zxid, isError, txn) => {
      const { result } = this.#tree
      const isCertain = !this.#hasLostSession(request.connection)
      if (isCertain) request.connection.wrote(request)
      request.settled?.(isCertain ? txn : undefined)
      if (result.isMoved) this.#dropMoved(request.connection)
      if (request.type === OpCode.closeSession && !isError)
        this.#order.replyToClose(request, this.#tree)
      else {
        if (!request.connection.isClosed) replyWithResult(request, zxid, result)
        this.#order.end(request)
      }
    })
  }

  #forward(
    request: OrderedRequest,
    type: number,
    body: Uint8Array,
    delivered: Forwarded['delivered'],
  ): void {
    const { connection, session } = request
    if (session.needsTakeoverFence) this.#fenceTakeover(request)
    const lengthBytes = forwardedLength(request, body)
    const cxid = this.#cxidOf(request)
    this.#await({ connection, session, cxid, type, lengthBytes, delivered })
    this.#forwardedBytes += lengthBytes
    this.#term.forward(forwardedOf(request, cxid, type, body))
  }

  /**
   * Compatibility: under an Apache ZooKeeper leader or observer master, no fence shows that the session has moved to an Apache server. The
   * cxid of a stock client's write then names this server too. A client that asks for outcomes needs its own xids, and avoids low ones.
   */
  #cxidOf({ connection, xid }: OrderedRequest): number {
    if (this.#term.hasConfirmedSync || connection.capabilities !== undefined) return xid
    return markedXid(this.#options.serverId, xid)
  }

  /** Whether the transaction that has the request's session and cxid may belong to a later connection of that session. */
  #mayBeMistaken({ connection, cxid }: Forwarded): boolean {
    if (connection === undefined || !this.#hasLostSession(connection)) return false
    return !isTakeoverFence(cxid) && cxid !== endedFenceCxid
  }

  /** Whether the connection's writes fail from now on. An Apache observer master lets them pass, and {@link #cxidOf} identifies them. */
  #hasLostSession({ isSuperseded }: ClientConnection): boolean {
    return isSuperseded && this.#term.fencesMoves
  }

  /** The host marks only open connections as superseded. The writes of a closed one are still audited when they are delivered. */
  #noteTakeover(txn: Uint8Array): void {
    // The lanes of one generation may all write.
    if (this.#options.group !== undefined) return
    if (!isTakeoverFence(readInt32(txn, 8)) || !isClientTxn(txn, this.#tree.result)) return
    const last = this.#lastForwardedBySession.get(txnSession(txn))
    if (last?.connection?.isClosed === true && last.connection.session === last.session)
      last.connection.isSuperseded = true
  }

  /**
   * Compatibility: a member of an ensemble logs a failing delete of the root before the first write or sync of a session that has
   * reconnected or been held, which uses one zxid. An Apache follower does not, and can give the new owner the result of the previous
   * owner's write.
   */
  #fenceTakeover(request: OrderedRequest): void {
    const { connection, session } = request
    session.needsTakeoverFence = false
    const xid = this.#host.takeoverBegan(connection)
    this.#forward({ ...request, xid }, OpCode.delete, rootDelete, () => {
      connection.takeoverCxid = undefined
      // Earlier transactions of the session came from its previous owner.
      connection.isSuperseded = false
      if (this.#tree.result.isMoved) this.#dropMoved(connection)
    })
  }

  #forwardCreateSession(session: Session, delivered: () => void): void {
    assertInvariant(!session.isLocal, 'a local session is not logged')
    const body = new Uint8Array(4)
    writeInt32(body, 0, session.timeoutMs)
    const type = OpCode.createSession
    this.#await({ connection: undefined, session, cxid: 0, type, lengthBytes: 0, delivered })
    this.#term.forward({ session: session.id, cxid: 0, type, body, identities: [] })
  }

  #await(forwarded: Forwarded): void {
    assertInvariant(!forwarded.session.needsTakeoverFence, 'a takeover fence is forwarded first')
    this.#forwarded.push(forwarded)
    this.#lastForwardedBySession.set(forwarded.session.id, forwarded)
  }

  #sync(request: OrderedRequest, body: Uint8Array, done: () => void): void {
    if (request.session.needsTakeoverFence && this.#options.group === undefined)
      this.#fenceTakeover(request)
    const lengthBytes = forwardedLength(request, body)
    this.#forwardedBytes += lengthBytes
    const answered = (): void => {
      this.#forwardedBytes -= lengthBytes
      done()
    }
    this.#syncs.push(answered)
    this.#term.sync(forwardedOf(request, request.xid, OpCode.sync, body))
  }

  #synced(request: OrderedRequest, path: Uint8Array | null): void {
    const { connection } = request
    connection.beginReply(request.xid, this.#tree.lastZxid, ErrorCode.Ok).writeBuffer(path)
    connection.endReply()
  }

  #closeLocal(request: OrderedRequest): void {
    this.#locals.close(request.session)
    this.#order.replyToClose(request, this.#tree)
  }

  /** Upgrades a local session to a global one. Returns false if upgrades are disabled. */
  #upgrade(session: Session): boolean {
    if (!this.#options.localSessionsUpgradingEnabled) return false
    assertInvariant(!session.isClosing, 'a closed session is not upgraded')
    codeProbe('session.upgrade-begins')
    this.#locals.remove(session)
    session.isLocal = false
    this.touch(session)
    this.#forwardCreateSession(session, () => {})
    return true
  }

  #dropMoved(connection: ClientConnection): void {
    codeProbe('role.learner-closes-moved')
    this.#host.drop(
      connection,
      'SESSION_MOVED',
      'A write arrived after its session had moved to another server',
    )
  }
}

function forwardedOf(
  request: OrderedRequest,
  cxid: number,
  type: number,
  body: Uint8Array,
): ForwardedRequest {
  const { session, connection } = request
  const { lane } = connection
  const identities =
    lane === undefined ? request.identities : withClaim(request.identities, lane.claim)
  return { session: session.id, cxid, type, body, identities }
}

/** Includes the client's identities, which are forwarded with each request and can be a thousand times larger than its body. */
function forwardedLength({ identities }: OrderedRequest, body: Uint8Array): number {
  return body.length + identitiesLength(identities)
}

const rootSync = encode(pathRecord, { path: '/' })
const rootDelete = encode(pathVersionRequest, { path: '/', version: -1 })
