/**
 * Turns what one server has measured into spans. Times are those of `performance.now()`, which all threads of a process share.
 *
 * 1. No part of a span, not even an ID, depends on a session ID, because a session's password can follow from that.
 */
import { hash } from 'node:crypto'
import { ErrorCode, errorName } from '@quorate/protocol/client/error-code'
import { OpCode, opName } from '@quorate/protocol/client/op-code'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { tracedCallKey, tracedXidMin } from '@quorate/protocol/client/trace-keys'
import { withoutMark } from '@quorate/protocol/client/xid-ranges'

interface Identity {
  readonly xid: number
  /** Undefined unless the request is a write. */
  readonly zxid: Zxid | undefined
  /** The partition group whose zxid that is. Default: the root group. */
  readonly group?: number | undefined
  /** OpCode */
  readonly type: number
  readonly rank: number
  readonly isSlow: boolean
  readonly receivedAtMs: number
}

/** A request on the server that its client is connected to. */
export interface RequestTiming extends Identity {
  readonly address: string
  readonly port: number
  readonly submittedAtMs: number | undefined
  readonly answeredAtMs: number
  /** ErrorCode. For a multi, that of the operation that has failed. */
  readonly err: number
  flushedAtMs?: number
  /** Where a slow request has spent most of its time. */
  stage?: string | undefined
}

/** A transaction on one replica. */
export interface TxnTiming extends Identity {
  readonly role: string
  /** How much longer than usual it took to arrive from the leader. */
  readonly lateMs: number
  readonly syncStartedAtMs: number
  readonly syncedAtMs: number
  readonly committedAtMs: number
  readonly appliedAtMs: number
}

export type Timing = RequestTiming | TxnTiming

export interface SpanTree {
  readonly name: string
  readonly startMs: number
  readonly endMs: number
  readonly attributes?: Readonly<Record<string, string | number | boolean | undefined>>
  /** Marks the span as failed. */
  readonly error?: string | undefined
  readonly children?: readonly SpanTree[]
}

/** Either the root span of a trace, or children of it. */
export interface TracePart {
  readonly traceId: string
  readonly rootId: string
  readonly isRoot: boolean
  readonly spans: readonly SpanTree[]
}

export function idsOf(timing: Timing): Pick<TracePart, 'traceId' | 'rootId'> {
  const digest = hash('sha256', keyOf(timing))
  return { traceId: digest.slice(0, 32), rootId: digest.slice(32, 48) }
}

/** What tells a request from all others, and is known to everyone who has a span of it. */
function keyOf(timing: Timing): string {
  const { xid, zxid, group = 0, receivedAtMs } = timing
  // `traceCalls` of Quorate's client derives the same key without a reply.
  if (xid >= tracedXidMin) return tracedCallKey(xid, Date.now() - performance.now() + receivedAtMs)
  if ('role' in timing || zxid !== undefined) return `write/${group}/${zxid}/${withoutMark(xid)}`
  return `read/${timing.address}/${timing.port}/${xid}/${performance.timeOrigin + receivedAtMs}`
}

export function partsOf(timings: readonly Timing[], serverId: number): TracePart[] {
  const txns = timings.filter((it) => 'role' in it)
  return timings.map((timing) => {
    const ids = idsOf(timing)
    if ('role' in timing) return { ...ids, isRoot: false, spans: txnSpans(timing, serverId) }
    const txn = txns.find(({ rank, zxid }) => rank === timing.rank && zxid === timing.zxid)
    return { ...ids, isRoot: true, spans: [requestSpan(timing, txn)] }
  })
}

function requestSpan(request: RequestTiming, txn: TxnTiming | undefined): SpanTree {
  const { receivedAtMs, submittedAtMs, answeredAtMs, flushedAtMs } = request
  const children = [span('admission', receivedAtMs, submittedAtMs ?? answeredAtMs)]
  if (submittedAtMs !== undefined) {
    if (txn === undefined) children.push(span('commit', submittedAtMs, answeredAtMs))
    else if (txn.role !== 'leading') children.push(span('forward', submittedAtMs, txn.receivedAtMs))
  }
  if (flushedAtMs !== undefined) children.push(span('reply', answeredAtMs, flushedAtMs))
  const name = opName(request.type) ?? 'unknown'
  const error = errorOf(request)
  const attributes = {
    ...attributesOf(request),
    'db.system.name': 'zookeeper',
    'db.operation.name': name,
    'client.address': request.address,
    'client.port': request.port,
    'error.type': error,
    'quorate.stage': request.stage,
  }
  return { ...span(name, receivedAtMs, flushedAtMs ?? answeredAtMs), attributes, error, children }
}

/** That a node is missing is an ordinary answer to `exists`. */
function errorOf({ type, err }: RequestTiming): string | undefined {
  if (err === ErrorCode.Ok || (type === OpCode.exists && err === ErrorCode.NoNode)) return undefined
  return errorName(err) ?? String(err)
}

function txnSpans(txn: TxnTiming, serverId: number): SpanTree[] {
  const { receivedAtMs, syncStartedAtMs, committedAtMs } = txn
  const place = serverId === 0 ? '' : ` on server ${serverId}`
  const children = [span(`fsync${place}`, syncStartedAtMs, txn.syncedAtMs)]
  if (syncStartedAtMs - receivedAtMs >= 5)
    children.push(span(`fsync queue${place}`, receivedAtMs, syncStartedAtMs))
  const attributes = {
    ...attributesOf(txn),
    'zookeeper.transaction': opName(txn.type),
    'quorate.role': txn.role,
    'quorate.group': txn.group,
    'quorate.late_ms': Math.floor(txn.lateMs),
  }
  return [
    { ...span(`quorum${place}`, receivedAtMs, committedAtMs), attributes, children },
    span(`apply${place}`, committedAtMs, txn.appliedAtMs),
  ]
}

function attributesOf({ xid, zxid, isSlow }: Timing): SpanTree['attributes'] {
  return {
    'zookeeper.xid': xid,
    'zookeeper.zxid': zxid && `0x${zxid.toString(16)}`,
    'quorate.slow': isSlow,
  }
}

function span(name: string, startMs: number, endMs: number): SpanTree {
  return { name, startMs, endMs }
}
