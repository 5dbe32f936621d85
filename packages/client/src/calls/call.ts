/** A pending request: what to send, how to read the reply, and the promise that is settled exactly once. */
import type { OutcomeQuestion } from '@quorate/protocol/client/outcome-records'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { RequestCopies } from './request-copies.ts'
import { type Abortable, type AbortSignalLike, abortWith } from './calls-by-signal.ts'
import type { PushedPages } from '../connection/pushed-pages.ts'
import type { Bounded, DeadlineQueue, Deadlines } from './deadlines.ts'
import { withoutStack } from './error-stack.ts'
import { missingNode } from '../nodes/missing-node.ts'
import type { OpenCalls } from './open-calls.ts'
import type { WatchIntent } from '../watches/watch-intent.ts'
import { errorCodeOf, ZooKeeperError, type ZooKeeperErrorCode } from '../zookeeper-error.ts'

/** Describes one request and its reply, independently of when it is sent. */
export interface Operation<T> {
  /** The request's name in the protocol, for errors. */
  readonly name: string
  readonly type: number
  /** The path as the caller wrote it, for errors. */
  readonly path: string | undefined
  /** The path as the server knows it. */
  readonly serverPath?: string | undefined
  /** Whether executing the request twice would matter. Other requests are resent after a connection loss. */
  readonly isWrite: boolean
  /** Whether the reply must reflect every write that was acknowledged to any client before the request was made. */
  readonly isLinearizable?: boolean
  /** A bit of `Capability`. On a server that lacks it, the request is not sent and fails with `Unimplemented`. */
  readonly capability?: number
  /** Whether the request is internal to the client. The application does not await it, and closing does not wait for it. */
  readonly isOwn?: boolean
  /** Whether the request applies only to the current connection. It fails with that connection and is not resent. */
  readonly endsWithConnection?: boolean
  /** Whether later writes wait for the reply, so that none is applied before this request even if it has to be resent. */
  readonly holdsWrites?: boolean
  /** Called each time the request is sent, if the server may follow its reply with a pushed page. */
  readonly sent?: (pushes: PushedPages, xid: number) => void
  /** Set if the request registers or removes a watch. */
  readonly watch?: WatchIntent | undefined
  write(writer: JuteWriter): void
  read(reader: JuteReader): T
  /** Receives the reply's error code, 0 or an ErrorCode, before the promise is settled. */
  readonly answered?: ((err: number) => void) | undefined
  /** Called once, when the call is settled and no longer in flight. */
  readonly ended?: (() => void) | undefined
  /** Maps an error code to a result, such as `null` for an `exists` on a missing node. */
  readonly answerOf?: (code: ZooKeeperErrorCode) => { readonly value: T } | undefined
}

/** Marks the operation as internal; see {@link Operation.isOwn}. */
export function asOwn<T>(operation: Operation<T>): Operation<T> {
  return { ...operation, isOwn: true }
}

/** Returns an operation whose result is mapped by `result`. */
export function withResult<T, U>(operation: Operation<T>, result: (value: T) => U): Operation<U> {
  // Copy field by field: spreading the object costs more than all the rest of a call.
  const { name, type, path, serverPath, isWrite, answered, ended, watch } = operation
  const same = {
    name,
    type,
    path,
    serverPath,
    isWrite,
    write: (writer: JuteWriter) => operation.write(writer),
    read: (reader: JuteReader) => result(operation.read(reader)),
  }
  return answered === undefined ? same : { ...same, answered, ended, watch }
}

/** Returns an operation that shows its result to `succeeded` as the reply is read, before the caller continues. */
export function observed<T>(operation: Operation<T>, succeeded: (result: T) => void): Operation<T> {
  const read = (reader: JuteReader): T => {
    const result = operation.read(reader)
    succeeded(result)
    return result
  }
  return { ...operation, read }
}

/** The options that every call accepts. */
export interface CallOptions {
  /** Aborting the signal rejects the call with `Aborted`. A request that was already sent may still be applied. */
  readonly signal?: AbortSignalLike
  /** Rejects the call with `OperationTimeout` after this many milliseconds. A request that was already sent may still be applied. */
  readonly deadlineMs?: number
  /**
   * Whether to resend a write after a connection loss if the server confirms that it was never applied. Only Quorate servers can confirm
   * this. If false, such a write is rejected with `ConnectionLoss` and `applied: 'no'`. Default: true.
   */
  readonly resend?: boolean
}

/** Extracts `signal`, `deadlineMs` and `resend` from an options object, so that they can be passed on to other calls. */
export function callOptionsOf({ signal, deadlineMs, resend }: CallOptions): CallOptions {
  return {
    ...(signal === undefined ? {} : { signal }),
    ...(deadlineMs === undefined ? {} : { deadlineMs }),
    ...(resend === undefined ? {} : { resend }),
  }
}

/** The totals of the unanswered calls. */
export interface PendingCalls {
  /** The memory that their requests use. */
  bytes: number
  readonly open: OpenCalls
}

/** A call is assumed to cause the disconnects once this many connections were lost while it was the oldest unanswered call. */
const blamesMax = 5

export class Call implements Abortable, Bounded {
  readonly operation: Operation<unknown>
  /** Whether a server may have received the request. */
  wasSent = false
  /** Set only if the send window counts the call. */
  sentAtMs: number | undefined
  /** Set only while tracing: the xid with which the request was last sent, or 0. */
  tracedXid: number | undefined
  /** The query that asks whether this write was applied, sent after a connection loss. Undefined if the server does not support it. */
  question: OutcomeQuestion | undefined
  readonly #resolve: (value: unknown) => void
  readonly #reject: (error: ZooKeeperError) => void
  /** The callbacks registered with `onSettled`. The array is allocated lazily, because most calls have none. */
  #releases: ((error?: ZooKeeperError) => void)[] | undefined
  #deadline: DeadlineQueue | undefined
  #whyLate: (() => unknown) | undefined
  #isSettled = false
  #captured: Uint8Array | undefined
  readonly #pending: PendingCalls | undefined
  #bytes = 0
  #isInFlight = false
  /** Whether a write that was never applied is sent again after a connection loss. */
  #isResent = true
  /** Whether the request may have reached a server on the last connection that it was sent on. */
  #mayHaveArrived = false
  #blameCount = 0

  constructor(
    operation: Operation<unknown>,
    resolve: (value: unknown) => void,
    reject: (error: ZooKeeperError) => void,
    pending?: PendingCalls,
  ) {
    this.operation = operation
    this.#pending = pending
    this.#resolve = resolve
    this.#reject = reject
    if (!operation.isOwn) pending?.open.begin()
  }

  get isSettled(): boolean {
    return this.#isSettled
  }

  /** What the request adds to {@link PendingCalls.bytes}, from its serialization until it is settled and no longer in flight. */
  get bytes(): number {
    return this.#bytes
  }

  /** Runs `release` when the call is settled, with the error if it failed. */
  onSettled(release: (error?: ZooKeeperError) => void): void {
    this.#releases ??= []
    this.#releases.push(release)
  }

  /** Serializes the request now for a call that is sent later, so that the caller may reuse its buffers. */
  capture(copies: RequestCopies): void {
    this.#captured = copies.serialize(this.operation)
    this.#hold(this.#captured.length)
  }

  /** Marks the call as in flight. It stays so until {@link left}, even if it is settled earlier. */
  sent(bytes: number): void {
    this.wasSent = true
    this.#isInFlight = true
    this.#hold(bytes)
  }

  /** Marks the call as no longer in flight. @param mayHaveArrived whether the request had left this process */
  left(mayHaveArrived = true): void {
    this.#isInFlight = false
    this.#mayHaveArrived = mayHaveArrived
    this.wasSent = mayHaveArrived
    if (!mayHaveArrived) this.question = undefined
    if (this.#isSettled) this.#releaseResources()
  }

  /** Stores a request that is already serialized, so that it can be sent later. */
  keep(request: Uint8Array): void {
    this.#captured = request
  }

  get isCaptured(): boolean {
    return this.#captured !== undefined
  }

  writeRequest(writer: JuteWriter): void {
    if (this.#captured === undefined) this.operation.write(writer)
    else writer.writeBytes(this.#captured)
  }

  /**
   * Bounds the call by the caller's signal and deadline.
   * @param whyLate called at the deadline to get the cause of the delay, if one is known
   */
  limit(
    deadlines: Deadlines,
    { signal, deadlineMs, resend = true }: CallOptions,
    whyLate?: () => unknown,
  ): void {
    this.#isResent = resend
    if (deadlineMs !== undefined) {
      this.#whyLate = whyLate
      this.#deadline = deadlines.add(this, deadlineMs)
    }
    if (signal === undefined) return
    if (signal.aborted) this.abort(signal.reason)
    else this.onSettled(abortWith(signal, this))
  }

  /** Called when the call's signal aborts. */
  abort(reason: unknown): void {
    this.fail('Aborted', reason)
  }

  /** Called when the call's deadline has passed. */
  expire(): void {
    this.fail('OperationTimeout', this.#whyLate?.())
  }

  /** Settles the call with a reply. An exception while handling the reply rejects the call. */
  answer(err: number, reader: JuteReader): void {
    if (this.#pending !== undefined) this.#pending.open.answerCount++
    try {
      this.#answer(err, reader)
    } catch (error) {
      if (error instanceof ZooKeeperError) this.failWith(error)
      else this.fail('MarshallingError', error)
    }
  }

  #answer(err: number, reader: JuteReader): void {
    const { operation } = this
    operation.answered?.(err)
    if (err === 0) {
      this.succeed(operation.read(reader))
      return
    }
    const code = errorCodeOf(err)
    const answer = operation.answerOf?.(code)
    if (answer === undefined) this.#refuse(code)
    else this.succeed(answer.value)
  }

  /**
   * Records that the connection was lost while this call was next to be answered. Servers close the connection on requests that they cannot
   * accept, such as one larger than `jute.maxbuffer`. A request that never left this process does not count.
   * @returns whether the call may be sent again
   */
  blame(): boolean {
    if (this.#mayHaveArrived) this.#blameCount++
    const isTriedAgain = this.#blameCount < blamesMax
    if (!isTriedAgain) this.#isResent = false
    return isTriedAgain
  }

  /**
   * Marks the call as unsent, because no server has applied it or ever will.
   * @param isInOrder whether resending it would preserve the order of the writes
   */
  takeBack(isInOrder: boolean): void {
    this.question = undefined
    this.wasSent = false
    if (!isInOrder || !this.#isResent) this.fail('ConnectionLoss')
  }

  succeed(value: unknown): void {
    if (this.#settle()) this.#resolve(value)
  }

  failWith(error: ZooKeeperError): void {
    if (this.#settle(error)) this.#reject(error)
  }

  #refuse(code: ZooKeeperErrorCode): void {
    const { name: op, type, path, serverPath } = this.operation
    const message = code === 'NoNode' ? missingNode({ type, path, serverPath }) : undefined
    this.failWith(withoutStack(() => new ZooKeeperError(code, { op, path, message })))
  }

  /** Fails the call without a reply. For a write that was sent, `applied` is 'unknown'. */
  fail(code: ZooKeeperErrorCode, cause?: unknown): void {
    const { name, path, isWrite } = this.operation
    const applied = isWrite && this.wasSent ? 'unknown' : 'no'
    this.failWith(withoutStack(() => new ZooKeeperError(code, { op: name, path, applied, cause })))
  }

  #hold(bytes: number): void {
    if (this.#pending === undefined || this.#bytes > 0) return
    this.#bytes = bytes
    this.#pending.bytes += bytes
  }

  #releaseResources(): void {
    this.operation.ended?.()
    if (this.#pending !== undefined) this.#pending.bytes -= this.#bytes
    this.#bytes = 0
  }

  #settle(error?: ZooKeeperError): boolean {
    if (this.#isSettled) return false
    this.#isSettled = true
    if (!this.#isInFlight) this.#releaseResources()
    this.#deadline?.delete(this)
    if (this.#releases !== undefined) for (const release of this.#releases) release(error)
    this.#releases = undefined
    if (!this.operation.isOwn) this.#pending?.open.end()
    return true
  }
}
