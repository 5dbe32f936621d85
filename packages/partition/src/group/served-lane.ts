/**
 * The group's end of a lane: the link of one ordinary client connection of the replica.
 *
 * 1. Input, and the messages that change the lane, take effect in order. While the replica does not read, they wait here.
 * 2. After a `LaneError`, every request except a ping is refused until the gateway resets the lane.
 * 3. Once a lane has sent a full window, its output counts as unread until the gateway sends a receipt. The replica's limits for slow
 *    clients then apply.
 * 4. While the replica holds the connection, notices are withheld with its output, and keep their places in it.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { ServerReplica } from '@quorate/replica/composition/server-replica'
import type { ClientConnection } from '@quorate/replica/connection/client-connection'
import type { ClientLink } from '@quorate/replica/driver-port'
import type { LanePort } from '@quorate/replica/group/lane-port'
import type { LaneClaim } from '@quorate/replica/group/leader-rules'
import type { ReleaseReason } from '@quorate/replica/hold/release-reason'
import type { Identity } from '@quorate/tree/acl/identity'
import type { Message } from '../channel/messages.ts'
import { LaneError } from '../model/commands.ts'
import type { LaneClient } from '../ports/groups.ts'
import { readError } from './read-gate.ts'
import { LastUnit, type ServedUnits } from './served-units.ts'

const windowBytes = 1_048_576
/** A lane with more waiting input is dropped. */
const waitingBytesMax = 64 * 1_048_576
/** What each waiting message counts besides its bytes. */
const entryBytes = 64

export interface LaneHost {
  readonly replica: ServerReplica
  readonly units: ServedUnits
  newToken(): string
  /** Runs outside the replica's current call. */
  later(run: () => void): void
  /** The replica is about to answer this read. */
  readAdmitted(lane: ServedLane, type: number, reader: JuteReader): void
  laneEnded(lane: ServedLane): void
  laneOverflowed(lane: ServedLane): void
}

export interface LaneOutlet {
  readonly isCongested: boolean
  /** See `LanePort.awaitRoom`. */
  awaitRoom(lane: number, retry: () => void): void
  /** @returns false if the message is too long */
  send(message: Message): boolean
  /** Whether so much is waiting to be sent that output of this length must not be added. */
  isFullFor(outputBytes: number): boolean
  forget(lane: number): void
}

export class ServedLane implements ClientLink, LanePort {
  readonly id: number
  readonly remoteAddress: string
  readonly remotePort: number
  readonly certificateName: string | undefined
  readonly isAgent: boolean | undefined
  readonly isInProcess: boolean | undefined
  /** Undefined if the replica has refused the lane. */
  connection: ClientConnection | undefined
  claim: LaneClaim
  refusal: number = ErrorCode.Ok
  isEnded = false
  readonly #host: LaneHost
  readonly #outlet: LaneOutlet
  readonly #lastUnit = new LastUnit()
  #waiting: (Uint8Array | (() => void))[] = []
  #waitingBytes = 0
  #isPaused = false
  /** Each with the length of the withheld output that precedes it. */
  #withheldNotices: { readonly offset: number; readonly message: Message }[] = []
  #releaseReason: ReleaseReason | undefined
  /** Whether all input had been answered when the last term ended. */
  #wasIdle = false
  #unreadBytes = 0
  /** The output that the awaited receipt covers, or 0. */
  #askedBytes = 0

  constructor(id: number, client: LaneClient, host: LaneHost, outlet: LaneOutlet) {
    this.id = id
    this.remoteAddress = client.remoteAddress
    this.remotePort = client.remotePort
    this.certificateName = client.certificateName
    this.isAgent = client.isAgent
    this.isInProcess = client.isInProcess
    this.#host = host
    this.#outlet = outlet
    this.claim = { generation: client.session?.generation ?? 0, token: host.newToken() }
  }

  // Calls from the channel.

  input(bytes: Uint8Array, start: number, end: number): void {
    if (this.#isPaused || this.#waiting.length > 0) this.#wait(bytes.slice(start, end))
    else this.#host.replica.serveInput(this.connection!, bytes, start, end)
  }

  /** Runs after the input so far has been handled, unless the lane ends first. */
  inOrder(run: () => void): void {
    if (this.#isPaused || this.#waiting.length > 0) this.#wait(run)
    else run()
  }

  reset(): void {
    this.refusal = ErrorCode.Ok
    this.claim = { generation: this.claim.generation, token: this.#host.newToken() }
  }

  receiptReceived(): void {
    this.#unreadBytes -= this.#askedBytes
    this.#askedBytes = 0
    this.#askReceipt()
    if (this.#askedBytes === 0) this.#host.replica.drained(this.connection!)
  }

  /** Sends a notice after the replies and events so far. */
  notify(message: Message): void {
    const { connection } = this
    if (connection?.flow.isHeld === true)
      this.#withheldNotices.push({ offset: connection.bufferedBytes, message })
    else {
      this.flush()
      this.#send(message)
    }
  }

  /** Sends the connection's output, and the notices that were withheld with it. The connection is not held. */
  flush(): void {
    this.connection?.flush()
    for (const { message } of this.#withheldNotices.splice(0)) this.#send(message)
  }

  /** The term ends. The connection's output has been flushed, and the lane is given no input until the next term. */
  termEnded(): void {
    const { flow, outstandingCount, splitter } = this.connection!
    if (flow.isHeld) return
    const hasInput = flow.isBuffering || splitter.keptLength > 0 || this.#waiting.length > 0
    this.#wasIdle = outstandingCount === 0 && !hasInput
  }

  /** Ends the lane, and notifies the gateway. */
  drop(): void {
    this.connection?.close()
    this.close()
  }

  /** Ends the lane, which the gateway has closed or lost. */
  end(): void {
    if (this.isEnded) return
    this.isEnded = true
    this.#waiting = []
    this.#outlet.forget(this.id)
    this.#host.laneEnded(this)
  }

  // Calls from the replica.

  get lane(): LanePort {
    return this
  }

  get queuedBytes(): number {
    return this.#askedBytes === 0 ? 0 : this.#unreadBytes
  }

  get isCongested(): boolean {
    return this.#outlet.isCongested
  }

  awaitRoom(retry: () => void): void {
    if (!this.isEnded) this.#outlet.awaitRoom(this.id, retry)
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    if (!this.isEnded && this.#outlet.isFullFor(end - start)) {
      this.#host.laneOverflowed(this)
      this.close()
    }
    const rest = this.#withheldNotices.length === 0 ? start : this.#sendWithNotices(bytes, start)
    this.#send({ type: 'output', id: this.id, bytes, start: rest, end })
    this.#unreadBytes += end - start
    this.#askReceipt()
    return true
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    this.#isPaused = false
    if (this.#waiting.length > 0) this.#host.later(() => this.#takeWaiting())
  }

  close(): void {
    const id = this.id
    const reason = this.#releaseReason
    const wasIdle = this.#wasIdle
    this.#send(
      reason === undefined ? { type: 'dropped', id } : { type: 'lost', id, reason, wasIdle },
    )
    this.end()
  }

  get hasTimedOut(): boolean {
    return this.#releaseReason === 'timeout'
  }

  released(reason: ReleaseReason): void {
    this.#releaseReason = reason
  }

  admitRead(type: number, reader: JuteReader): number {
    if (type === OpCode.ping) return ErrorCode.Ok
    if (this.refusal !== ErrorCode.Ok) return this.refusal
    const err = readError(this.#host.units, this.#lastUnit, type, reader)
    if (err === LaneError.retry) this.refusal = err
    else if (err === ErrorCode.Ok) this.#host.readAdmitted(this, type, reader)
    return err
  }

  isVisible(bytes: Uint8Array, start: number, end: number): boolean {
    const { units } = this.#host
    const place = units.placeOf(bytes, start, end, this.#lastUnit)
    return place === 'served' || (place === 'outside' && units.isRoot)
  }

  hiddenBelow(path: string): number {
    return this.#host.units.countBelow(path, { served: false })
  }

  writeFailed(err: number): void {
    if (err === LaneError.retry || err === LaneError.mustReturn) this.refusal = LaneError.retry
  }

  identified(identities: readonly Identity[]): void {
    this.#send({ type: 'identified', id: this.id, identities })
  }

  #send(message: Message): void {
    if (!this.isEnded && !this.#outlet.send(message)) this.close()
  }

  /** Sends the withheld notices, and the output before each. @returns where the rest of the output starts */
  #sendWithNotices(bytes: Uint8Array, start: number): number {
    let at = start
    for (const { offset, message } of this.#withheldNotices.splice(0)) {
      this.#send({ type: 'output', id: this.id, bytes, start: at, end: start + offset })
      this.#send(message)
      at = start + offset
    }
    return at
  }

  #askReceipt(): void {
    if (this.#askedBytes > 0 || this.#unreadBytes < windowBytes) return
    this.#askedBytes = this.#unreadBytes
    this.#send({ type: 'receiptAsked', id: this.id })
  }

  #wait(entry: Uint8Array | (() => void)): void {
    this.#waiting.push(entry)
    this.#waitingBytes += sizeOf(entry)
    if (this.#waitingBytes > waitingBytesMax) this.drop()
  }

  #takeWaiting(): void {
    const waiting = this.#waiting
    // The replica calls `resume` again when the hold ends.
    if (this.connection!.flow.isHeld) return
    let count = 0
    while (count < waiting.length && !this.#isPaused && !this.isEnded) {
      const entry = waiting[count++]!
      this.#waitingBytes -= sizeOf(entry)
      if (typeof entry === 'function') entry()
      else this.#host.replica.serveInput(this.connection!, entry, 0, entry.length)
    }
    waiting.splice(0, count)
    assertInvariant(
      this.isEnded || waiting.length > 0 || this.#waitingBytes === 0,
      'all waiting input takes effect',
    )
  }
}

function sizeOf(entry: Uint8Array | (() => void)): number {
  return entryBytes + (typeof entry === 'function' ? 0 : entry.length)
}
