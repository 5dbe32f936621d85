/** Write requests, before they are prepared as transactions. */
import { endedFenceCxid } from '@quorate/consensus/parts/log/takeover-fence'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { txnType } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Identity } from '@quorate/tree/acl/identity'
import type { TxnResult } from '@quorate/tree/apply/txn-result'
import { isKeeperWrite } from '@quorate/tree/prepare/write-request'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { Session, SessionHalves } from '../sessions/session-tracker.ts'

/**
 * The cxid of the no-op transaction (fence) that a request proposes in its own session. It depends on the request's xid, because the
 * session's previous server may still be waiting for the fence of an earlier request, and each server must recognise its own.
 */
export function fenceCxid(xid: number): number {
  return endedFenceCxid - 1 - (xid & 0x3fff_ffff)
}

/** A write from a client of this server, from a learner, or from the server itself. */
export interface Write {
  /** OpCode */
  readonly type: number
  readonly session: SessionHalves
  /** The client's request number, or 0 for the server's own writes. */
  readonly xid: number
  /** Wall clock, ms. */
  readonly timeMs: number
  readonly identities: readonly Identity[]
  /** For a createSession, the connection that waits for the session. */
  readonly connecting?: ClientConnection | undefined
  /** Called when its transaction has been applied. */
  readonly applied?: () => void
}

const multiHeaderLength = 9
const noIdentities: readonly Identity[] = []

/** A write that a leader proposes by itself. */
export function serverWrite(type: number, session: SessionHalves, timeMs: number): Write {
  return { type, session, xid: 0, timeMs, identities: noIdentities }
}

/** A request from a client of this server whose reply is ordered with the other replies of its connection. */
export interface OrderedRequest extends Write {
  readonly connection: ClientConnection
  readonly session: Session
  readonly receivedAtMs: number
  /** When the request was passed on to be proposed or forwarded. Until then it may have been delayed or throttled. */
  readonly submittedAtMs?: number
  /** Its position among the connection's ordered requests, starting at 1. */
  readonly ordinal: number
  /** The zxid of a reply that had to wait for an earlier one. */
  zxid?: Zxid
  /** Set only while auditing. Called before the reply with the applied transaction, or with none if the request was refused here. */
  settled?: (txn?: Uint8Array) => void
  /** Set for a linearizable read: asks the current leader for its confirmation. */
  confirm?: () => void
}

export function isOrdered(write: Write): write is OrderedRequest {
  return 'ordinal' in write
}

/**
 * Whether a transaction's header has the session and cxid of a request. For createSession and closeSession the type must match too: the
 * leader's own have the cxid 0, and so does the first request of some clients.
 */
export function isTxnOf(
  txn: Uint8Array,
  session: SessionHalves,
  cxid: number,
  type: number,
): boolean {
  return (
    readInt32(txn, 8) === cxid &&
    readInt32(txn, 4) === session.idLow &&
    readInt32(txn, 0) === session.idHigh &&
    (!isOfSession(txnType(txn)) || txnType(txn) === type)
  )
}

/** Whether the transaction that was applied last shows that the leader accepted a request from the owner of its session. */
export function isClientTxn(txn: Uint8Array, result: TxnResult): boolean {
  const cxid = readInt32(txn, 8)
  // An observer master replaces a fence or a write from a connection that the session has left with a request that fails in this way.
  if (result.err === (cxid < 0 ? ErrorCode.InvalidACL : ErrorCode.BadArguments)) return false
  return !isOfSession(txnType(txn)) && cxid !== endedFenceCxid && !result.isMoved
}

function isOfSession(type: number): boolean {
  return type === OpCode.createSession || type === OpCode.closeSession
}

/** Begins the reply to the request whose transaction was applied last, and writes its body. */
export function replyWithResult(request: OrderedRequest, zxid: Zxid, result: TxnResult): void {
  const { err, body, start } = result
  if (err !== ErrorCode.Ok) request.connection.lane?.writeFailed(err)
  // The reply to create is the path alone, also if the transaction is a createContainer, whose result includes a Stat.
  const isPathOnly = request.type === OpCode.create && err === ErrorCode.Ok
  const end = isPathOnly
    ? Math.min(start + 4 + (readInt32(body.bytes, start) >>> 0), body.position)
    : body.position
  // A single write of Keeper is logged as a multi, whose result lies between two headers.
  const margin = isKeeperWrite(request.type) && err === ErrorCode.Ok ? multiHeaderLength : 0
  const out = request.connection.beginReply(request.xid, zxid, err)
  out.writeBytes(body.bytes, start + margin, end - margin)
  request.connection.adaptErrors(request.type)
}
