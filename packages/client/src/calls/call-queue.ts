/**
 * Queues the calls of a session that are not in flight: those made while there is no connection or while too many calls are unanswered,
 * and those that the last connection left unanswered.
 *
 * 1. Calls are sent in the order in which they were made. Resent calls precede all calls that were never sent.
 * 2. No call is sent on a new connection until the last connection's writes are resolved: see unresolved-writes.ts.
 * 3. A request that makes servers close the connection is not resent forever: see {@link Call.blame}.
 * 4. The number of unanswered writes never exceeds the number of write results that the server remembers for a session.
 */
import type { Call } from './call.ts'
import { RequestCopies } from './request-copies.ts'
import type { Connection } from '../connection/connection.ts'
import {
  askOutcomes,
  isAnyForgotten,
  isInquiry,
  settleWrites,
  type UnresolvedWrite,
  unresolvedWrites,
} from './unresolved-writes.ts'
import type { ZooKeeperErrorCode } from '../zookeeper-error.ts'

export interface CallQueueOptions {
  /** Whether the session was taken over from another client, which may have used the same xids as this one. */
  readonly isTakenOver: boolean
  readonly serverCount: () => number
  /** Called when a queued call settles. */
  readonly decreased: () => void
  /** Switches to another server, which may know whether the unanswered writes were applied. */
  readonly switchServer: () => void
}

export class CallQueue {
  readonly #options: CallQueueOptions
  readonly #copies: RequestCopies
  #calls = new Set<Call>()
  #connection: Connection | undefined
  /** Whether the client is waiting for the server to report which of the unanswered writes were applied. */
  #isAsking = false
  #isTakenOver: boolean
  /** Whether sending is suspended because the client is about to leave the connection. */
  #isHeld = false
  /** How many servers could not tell whether the unanswered writes were applied. */
  #unknownOutcomeCount = 0
  #lastCause: unknown

  constructor(options: CallQueueOptions) {
    this.#options = options
    this.#copies = new RequestCopies()
    this.#isTakenOver = options.isTakenOver
  }

  get size(): number {
    return this.#calls.size
  }

  /** Sends the call now, or queues it until a connection can take it. */
  submit(call: Call): void {
    const connection = this.#connection
    const isFirst = this.#calls.size === 0 && !this.#isAsking && !this.#isHeld
    if (connection !== undefined && isFirst && connection.canSend(call)) connection.send(call)
    else this.#keep(call)
  }

  /** Starts to send calls on this connection. */
  attach(connection: Connection): void {
    this.#connection = connection
    this.#isHeld = false
    const unresolved = unresolvedWrites(this.#calls)
    if (connection.reportsOutcomes && (this.#isTakenOver || unresolved.length > 0)) {
      this.#ask(connection, unresolved)
      return
    }
    for (const { call } of unresolved) call.fail('ConnectionLoss', this.#lastCause)
    this.sendNext()
  }

  /** Handles the end of the connection. `unanswered` lists its calls in the order in which they were sent. */
  detach(unanswered: readonly Call[], cause: unknown): void {
    this.#connection = undefined
    this.#isAsking = false
    this.#lastCause = cause
    const waiting = this.#calls
    this.#calls = new Set()
    const next = unanswered.find((call) => !call.isSettled && !isInquiry(call))
    const isGivenUp = next?.blame() === false
    for (const call of unanswered) {
      if (call.isSettled) continue
      if (call === next && isGivenUp && !call.operation.isWrite) call.fail('ConnectionLoss', cause)
      else if (isKept(call)) this.#add(call)
      else call.fail('ConnectionLoss', cause)
    }
    for (const call of waiting)
      if (call.operation.endsWithConnection) call.fail('ConnectionLoss', cause)
      else this.#calls.add(call)
  }

  /** Suspends or resumes sending on the current connection. */
  hold(isHeld: boolean): void {
    this.#isHeld = isHeld
    this.sendNext()
  }

  /** Queues all calls until the next {@link attach}. The connection must have no call in flight. */
  suspend(): void {
    this.#connection = undefined
  }

  /** Sends as many queued calls as the connection can take. */
  sendNext(): void {
    const connection = this.#connection
    if (connection === undefined || this.#isAsking || this.#isHeld) return
    for (const call of this.#calls) {
      if (!connection.canSend(call)) return
      this.#calls.delete(call)
      connection.send(call)
    }
  }

  /** Removes and returns the writes whose replies were lost and whose outcomes can still be queried. */
  takeUnresolved(): readonly UnresolvedWrite[] {
    const unresolved = unresolvedWrites(this.#calls)
    for (const { call } of unresolved) this.#calls.delete(call)
    return unresolved
  }

  /** Removes and returns the reads, so that another session can send them. */
  takeReads(): readonly Call[] {
    const reads = [...this.#calls].filter(isRead)
    for (const call of reads) this.#calls.delete(call)
    return reads
  }

  /** Fails all queued calls. */
  failAll(code: ZooKeeperErrorCode, cause: unknown): void {
    this.#connection = undefined
    for (const call of this.#calls) call.fail(code, cause)
  }

  #ask(connection: Connection, writes: readonly UnresolvedWrite[]): void {
    this.#isAsking = true
    askOutcomes(connection, writes, (answers, error) => {
      if (isAnyForgotten(answers) && ++this.#unknownOutcomeCount < this.#options.serverCount()) {
        this.#options.switchServer()
        return
      }
      this.#unknownOutcomeCount = 0
      this.#isAsking = false
      this.#isTakenOver = false
      settleWrites(writes, answers, error ?? this.#lastCause)
      this.sendNext()
    })
  }

  #keep(call: Call): void {
    try {
      call.capture(this.#copies)
    } catch (error) {
      call.fail('BadArguments', error)
      return
    }
    this.#add(call)
  }

  #add(call: Call): void {
    this.#calls.add(call)
    call.onSettled(() => {
      this.#calls.delete(call)
      this.#options.decreased()
    })
  }
}

/** Whether the call is a pending read that another session could send instead. */
export function isRead(call: Call): boolean {
  const { isWrite, endsWithConnection } = call.operation
  return !call.isSettled && !isWrite && !endsWithConnection && !isInquiry(call)
}

/**
 * Whether the call stays queued after a connection loss. A write that was sent stays only if a server can report whether it was applied. A
 * write that never left this process is sent on the next connection, if its serialized request was kept.
 */
function isKept(call: Call): boolean {
  if (isInquiry(call) || call.operation.endsWithConnection) return false
  const isUnsent = !call.wasSent && call.isCaptured
  return !call.operation.isWrite || call.question !== undefined || isUnsent
}
