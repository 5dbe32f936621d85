/**
 * Requests the pages of one stream, each at the cursor of the previous one, on whichever connection and session the client has.
 *
 *     idle → requesting → idle        requesting → pending, waiting → idle        requesting, pending, waiting → pausing → idle
 *
 * 1. At most one request is open, and none is sent while the listener is full.
 * 2. A stream that starts at the present misses nothing that follows a later call of its client. Later writes wait for its first reply,
 *    and if a later call has overtaken its first request, that request is not repeated.
 * 3. No request has a deadline, so an outage only delays the stream.
 */
import {
  ChangePageFlag,
  ChangeRequestFlag,
  changesRequest,
  ChangeStatus,
} from '@quorate/protocol/client/change-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { Operation } from '../calls/call.ts'
import { backOffMs } from '../calls/call-budget.ts'
import type { NodePath } from '../calls/operations.ts'
import type { PushedPages, PushListener } from '../connection/pushed-pages.ts'
import { defer } from '../emitter.ts'
import type { SharedSession } from '../session/shared-session.ts'
import type { Alarm } from '../world.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'
import type { DecodedPage, PageDecoder } from './page-decoder.ts'
import { explained, statusError } from './record-fields.ts'

export interface StreamTarget {
  readonly node: NodePath
  readonly scope: number
  readonly lists: boolean
  readonly from: Uint8Array | null
}

export interface PageListener {
  isFull(): boolean
  /** Whether a caller waits for a request, even if the server has nothing new. */
  wantsRequest(): boolean
  requested(): void
  received(page: DecodedPage, cursor: Uint8Array): void
  failed(error: ZooKeeperError | undefined): void
}

/** In `pending` the server prepares a page. In `waiting` it has no changes. It will push a page in both cases. */
type State = 'idle' | 'requesting' | 'pending' | 'waiting' | 'pausing' | 'ended'

const op = 'readChanges'

export class PageReader implements PushListener {
  readonly #shared: SharedSession
  readonly #target: StreamTarget
  readonly #decoder: PageDecoder
  readonly #listener: PageListener
  readonly #streamId: number
  /** How many calls the client had made before this stream. */
  readonly #earlierCallCount: number
  #state: State = 'idle'
  #cursor: Uint8Array | null
  #isOpened = false
  /** The connection and the xid of the latest request. */
  #pushes: PushedPages | undefined
  #xid = 0
  #pause: Alarm | undefined
  #pauseCount = 0
  /** How often the session was moved since the latest page, to find a server that has the capability. */
  #moveCount = 0
  #isWaitRefused = false

  constructor(
    shared: SharedSession,
    target: StreamTarget,
    decoder: PageDecoder,
    listener: PageListener,
  ) {
    this.#shared = shared
    this.#target = target
    this.#decoder = decoder
    this.#listener = listener
    this.#streamId = shared.streamIds.next()
    this.#earlierCallCount = shared.openCalls.begunCount
    this.#cursor = target.from
  }

  /** Sends the next request, if one is due. */
  advance(): void {
    const listener = this.#listener
    const isDue = this.#state === 'idle' || (this.#state === 'waiting' && listener.wantsRequest())
    if (!isDue || listener.isFull()) return
    this.#pushes?.forget(this.#streamId)
    this.#state = 'requesting'
    // A server without space for another waiting stream can still say that this one is caught up.
    const waits = this.#isWaitRefused ? 0 : ChangeRequestFlag.waits
    const lists = this.#target.lists ? ChangeRequestFlag.lists : 0
    listener.requested()
    this.#shared.session
      .submit(this.#operation(waits | lists, this.#cursor))
      .catch((error: ZooKeeperError) => this.#failed(error))
  }

  /** Sends no more requests, and frees what the server holds for the stream. */
  end(): void {
    const isOpenOnServer = ['requesting', 'pending', 'waiting'].includes(this.#state)
    this.#state = 'ended'
    this.#pause?.cancel()
    this.#pushes?.forget(this.#streamId)
    if (!isOpenOnServer) return
    // If this fails, the wait ends with the connection or with the next pushed page.
    this.#shared.session.submit(this.#operation(ChangeRequestFlag.closes, null)).catch(() => {})
  }

  pushed(reader: JuteReader): void {
    try {
      this.#read(reader)
    } catch (cause) {
      const path = this.#target.node.client
      this.#failed(new ZooKeeperError('MarshallingError', { op, path, cause }))
    }
  }

  oversized(): void {
    this.#failed(new ZooKeeperError('ReplyTooLarge', { op, path: this.#target.node.client }))
  }

  interrupted(): void {
    this.#state = 'pausing'
    // Deferred, because the session has yet to stop using the connection.
    defer(() => this.#repeat('ConnectionLoss'))
  }

  /** Whether the first page decides where the stream starts. */
  get #isUnanchored(): boolean {
    return this.#cursor === null && !this.#target.lists
  }

  #operation(flags: number, cursor: Uint8Array | null): Operation<void> {
    const { node, scope } = this.#target
    const request = { streamId: this.#streamId, path: node.server, scope, flags, cursor }
    return {
      name: op,
      type: OpCode.readChanges,
      path: node.client,
      isWrite: false,
      isOwn: true,
      capability: Capability.changes,
      holdsWrites: this.#isUnanchored && this.#state !== 'ended',
      sent: (pushes, xid) => {
        this.#pushes = pushes
        this.#xid = xid
      },
      write: (writer) => changesRequest.encode(writer, request),
      // The reply is handled at once, because the pushed page can be the next frame.
      read: (reader) => this.#read(reader),
    }
  }

  #read(reader: JuteReader): void {
    if (this.#state === 'ended') return
    const page = this.#decoder.decode(reader)
    const { status, flags, cursor } = page
    this.#moveCount = 0
    const wasWaitRefused = this.#isWaitRefused
    this.#isWaitRefused = status === ChangeStatus.tooManyStreams
    if (status !== ChangeStatus.ok) {
      const error = statusError(status, { op, path: this.#target.node.client }, flags)
      if (this.#isWaitRefused && !this.#isOpened) this.#listener.failed(error)
      else this.#failed(error)
      return
    }
    const isCaughtUp = (flags & ChangePageFlag.caughtUp) !== 0
    if ((flags & ChangePageFlag.pending) !== 0) {
      this.#state = isCaughtUp ? 'waiting' : 'pending'
      this.#pushes?.expect(this.#streamId, this.#xid, this)
    } else if (wasWaitRefused && isCaughtUp) this.#pauseAndResume()
    else this.#state = 'idle'
    if (this.#state !== 'pausing') this.#pauseCount = 0
    if (cursor !== null) {
      this.#cursor = cursor
      this.#isOpened = true
      this.#listener.received(page, cursor)
    }
    this.advance()
  }

  #failed(error: ZooKeeperError): void {
    if (this.#state === 'ended') return
    const shared = this.#shared
    const { code } = error
    this.#state = 'pausing'
    if (code === 'Closed') return this.#listener.failed(undefined)
    if (code === 'Unimplemented' && this.#isOpened) return this.#findCapableServer(error)
    const isSessionKept = shared.hasSession || this.#isOpened
    if (code === 'SessionExpired' && shared.isRenewed) return this.#resume()
    if (code === 'ConnectionLoss' && isSessionKept && shared.session.state !== 'connected')
      return this.#repeat(code)
    const isPassing = error.retryable || (code === 'AuthFailed' && this.#isOpened)
    if (isPassing && (isSessionKept || code !== 'ConnectionLoss')) this.#pauseAndResume()
    else this.#listener.failed(explained(error))
  }

  /** During a rolling upgrade, only some servers have the capability. The session itself leaves a read-only server when it can. */
  #findCapableServer(error: ZooKeeperError): void {
    const { session, servers } = this.#shared
    if (session.isReadOnly) return this.#pauseAndResume()
    if (++this.#moveCount > servers.size) return this.#listener.failed(explained(error))
    // Another stream may have started a move already, and then the session has no connection.
    if (session.lacks(Capability.changes)) session.move({ isFinal: false })
    this.#resume()
  }

  #pauseAndResume(): void {
    const { clock, random } = this.#shared.world
    this.#state = 'pausing'
    const delayMs = backOffMs(random, ++this.#pauseCount)
    this.#pause = clock.wakeAfter(delayMs, () => this.#repeat('ThrottledOp'))
  }

  /** @param code the stream's error if the request cannot be repeated; see invariant 2 */
  #repeat(code: 'ConnectionLoss' | 'ThrottledOp'): void {
    if (this.#state === 'ended') return
    if (this.#isUnanchored && this.#shared.openCalls.begunCount !== this.#earlierCallCount)
      this.#listener.failed(new ZooKeeperError(code, { op, path: this.#target.node.client }))
    else this.#resume()
  }

  #resume(): void {
    this.#state = 'idle'
    this.advance()
  }
}
