/**
 * One end of a TCP-like connection, with an ordered byte stream in each direction.
 *
 * 1. Bytes arrive in order after a delay, split at arbitrary points.
 * 2. The end of the stream arrives after its bytes. A reset does not wait for them to be read.
 * 3. `closed` is called once, whichever side ended the connection. No bytes arrive after it, or after {@link Endpoint.close}.
 * 4. While the link is blocked, everything is buffered. Delivery resumes in order when the link heals.
 * 5. If the link drops a packet, delivery resumes only with a later retransmission.
 */
import { isProofLine } from '@quorate/cluster/peer-proof/proof-lines'
import { ByteArena } from '@quorate/protocol/jute/byte-arena'
import type { Host } from '../host.ts'
import type { Prng } from '../prng.ts'
import type { World } from '../world.ts'
import type { NetworkConditions } from './conditions.ts'
import type { Link } from './link.ts'
import { Retransmissions } from './retransmissions.ts'

/** The ports on which a host can listen. */
export type Port = 'client' | 'quorum' | 'observers' | 'election' | 'join' | 'changes'

/** The callbacks of an endpoint's owner. */
export interface EndpointHandler {
  received(bytes: Uint8Array): void
  /** The peer has received everything that was sent. */
  drained(): void
  closed(cause: string): void
}

/** Sees what is sent, and may change it, before any fault affects it. */
export interface WireTap {
  sent(sender: Endpoint, bytes: Uint8Array): void
}

export interface EndpointParts {
  readonly connection: number
  /** Whether this end initiated the connection. */
  readonly isDialler: boolean
  readonly port: Port
  readonly host: Host
  /** The links from this end to the other, and back. */
  readonly wayOut: Link
  readonly wayIn: Link
  readonly world: World
  readonly random: Prng
  readonly conditions: NetworkConditions
  readonly tap: WireTap | undefined
}

/** Bytes in flight, or the end of the stream. `cause` says why the stream ends. */
interface Arrival {
  readonly type: 'bytes' | 'end' | 'reset'
  readonly bytes: Uint8Array
  readonly endsMessage: boolean
  readonly cause: string
}

/**
 * How long the kernel retransmits unacknowledged data. Real kernels take minutes; these times are scaled down. Learners and leaders must
 * not rely on this timeout, but election connections have no other way to detect a dead peer.
 */
const acknowledgementUsMax: Readonly<Record<Port, number>> = {
  join: 4_000_000,
  changes: 4_000_000,
  client: 4_000_000,
  quorum: 15_000_000,
  observers: 15_000_000,
  election: 4_000_000,
}

/** Messages on a bandwidth-limited link usually arrive in parts. */
const narrowSplitChance = 0.8
/** A long message on such a link arrives packet by packet, so its receiver sees no silence. */
const packetBytes = 1_400

const noBytes = new Uint8Array(0)
const arena = new ByteArena()

export class Endpoint {
  readonly connection: number
  port: Port
  readonly host: Host
  /** The incarnation of the process that owns the endpoint. */
  readonly life: number
  /** The other end. The network sets it once both ends exist. */
  peer: Endpoint | undefined
  handler: EndpointHandler | undefined
  /** If set, the connection is reset once this end has received this many bytes. */
  resetAtByte: number | undefined
  /** If set, the first message is also sent on this endpoint, which is a duplicate connection from the same dial. */
  twin: Endpoint | undefined
  readonly #parts: EndpointParts
  #isSilent = false
  /** Whether this end has stopped sending. */
  #isOver = false
  #isClosedByOwner = false
  #isReadPaused = false
  #isHeldByLink = false
  #isAwaiting = false
  #stalledUntilUs = 0
  /** Undefined until the link drops a packet. */
  #retransmissions: Retransmissions | undefined
  /** Sent to this end, but not yet arrived. */
  readonly #onTheirWay: Arrival[] = []
  /** Arrived, but not yet delivered. */
  readonly #waiting: Arrival[] = []
  /** Delivered while the process was paused, but not yet read. */
  readonly #unread: Uint8Array[] = []
  #queuedBytes = 0
  #receivedBytes = 0
  #lastArrivalUs = 0
  readonly #arriveNext = (): void => this.#arrive(this.#onTheirWay.shift()!)

  constructor(parts: EndpointParts) {
    this.#parts = parts
    this.connection = parts.connection
    this.port = parts.port
    this.host = parts.host
    this.life = parts.host.life
  }

  get isDialler(): boolean {
    return this.#parts.isDialler
  }

  get isSilent(): boolean {
    return this.#isSilent
  }

  get isOver(): boolean {
    return this.#isOver
  }

  get receivedBytes(): number {
    return this.#receivedBytes
  }

  /** Bytes sent that the peer has not received. */
  get queuedBytes(): number {
    return this.#queuedBytes
  }

  /** Sends a copy of one message. */
  send(bytes: Uint8Array, start = 0, end: number = bytes.length): void {
    if (this.#isOver) return
    this.#queuedBytes += end - start
    const { twin } = this
    if (twin !== undefined) {
      this.twin = undefined
      twin.send(bytes, start, end)
    }
    const copy = arena.copy(bytes, start, end)
    if (!isProofLine(copy)) this.#parts.tap?.sent(this, copy)
    if (this.#servesClient) {
      const { host, connection } = this
      this.#parts.world.observe({ type: 'serverSent', server: host.name, connection })
    }
    this.#sendParts(copy)
  }

  /** Closes the connection gracefully, after the bytes already sent. */
  close(): void {
    this.#isClosedByOwner = true
    if (this.#isOver) return
    this.#isOver = true
    this.#observeEnd(false)
    this.#transmit('n% ends', { type: 'end', ...noParts, cause: 'the peer closed the connection' })
    this.host.after(
      0,
      'input',
      'n% is closed',
      () => this.handler?.closed('the connection was closed from this side'),
      this.connection,
    )
  }

  /** Drops the endpoint, as when its process ends. With `isPeerNotified`, the kernel sends the peer a reset. */
  abandon(isPeerNotified: boolean): void {
    if (this.#isOver) return
    this.#isOver = true
    const { peer } = this
    if (isPeerNotified) this.#transmitReset('the process ended')
    // The peer may never get the reset.
    if (peer !== undefined && peer.queuedBytes > 0) peer.#awaitAcknowledgement()
  }

  /** Fails the connection at this end, even if bytes are in flight. */
  fail(cause: string): void {
    if (this.#isOver || this.life !== this.host.life) return
    this.#isOver = true
    const failed = (): void => {
      this.#observeEnd(true)
      this.handler?.closed(cause)
    }
    this.host.gate('input', 'n% fails', failed, this.connection)
  }

  /** From now on, silently drops all bytes to and from this end. This is permanent, because TCP delivers nothing after a gap. */
  silence(): void {
    this.#isSilent = true
  }

  /** Suspends delivery for a while, then delivers everything that arrived meanwhile. */
  stall(durationUs: number): void {
    this.#stalledUntilUs = this.host.nowUs + durationUs
    const { host, connection } = this
    const resume = (): void => {
      if (this.life === host.life) this.#takeWaiting()
    }
    // A pause of the process must not delay this, or the stalled bytes would overtake those that wait for the process.
    this.#parts.world.scheduler.after(durationUs, host.name, 'n% resumes', resume, connection)
  }

  /** The peer has not answered TCP's keepalive probes. A kernel sends them only while it has nothing to retransmit. */
  keepAliveExpired(): void {
    if (this.#retransmissions?.isPending !== true) this.fail('the keepalive probes timed out')
  }

  pauseReading(): void {
    this.#isReadPaused = true
  }

  resumeReading(): void {
    if (!this.#isReadPaused) return
    this.#isReadPaused = false
    this.#observeHeard(true)
    this.host.after(0, 'input', 'n% is read again', () => this.#takeWaiting(), this.connection)
  }

  get #servesClient(): boolean {
    return this.port === 'client' && !this.#parts.isDialler
  }

  #observeEnd(isLost: boolean): void {
    if (!this.#servesClient) return
    const { host, connection } = this
    this.#parts.world.observe({ type: 'serverClosed', server: host.name, connection, isLost })
  }

  /** Sends the message whole, or split at random points. */
  #sendParts(bytes: Uint8Array): void {
    const { random, conditions, world, wayOut } = this.#parts
    const splitChance = wayOut.isNarrow ? narrowSplitChance : conditions.splitChance
    // TCP fills its packets, so a large message never passes a link that drops large packets.
    if (bytes.length < 2 || !random.chance(splitChance) || wayOut.drops(bytes.length))
      return this.#sendPart(bytes, true)
    world.faults.hit('network.split')
    for (let at = 0; at < bytes.length;) {
      const end = Math.min(bytes.length, at + random.between(1, bytes.length - 1))
      this.#sendPart(bytes.subarray(at, end), end === bytes.length)
      at = end
    }
  }

  #sendPart(bytes: Uint8Array, endsMessage: boolean): void {
    let rest = bytes
    while (this.#parts.wayOut.isNarrow && rest.length > packetBytes) {
      this.#sendPart(rest.subarray(0, packetBytes), false)
      rest = rest.subarray(packetBytes)
    }
    this.#transmit('n% delivers % bytes', { type: 'bytes', bytes: rest, endsMessage, cause: '' })
  }

  #transmitReset(cause: string): void {
    this.#transmit('n% is reset', { type: 'reset', ...noParts, cause })
  }

  #transmit(what: string, arrival: Arrival): void {
    const { wayOut, world } = this.#parts
    const { length } = arrival.bytes
    const isReset = arrival.type === 'reset'
    const isQueued = !isReset && this.#retransmissions?.isPending === true
    if (!isQueued && !wayOut.drops(length)) return this.#propagate(what, arrival)
    if (isReset) return
    this.#retransmissions ??= new Retransmissions(world.scheduler, this.#parts)
    this.#retransmissions.add(length, () => {
      const { peer } = this
      if (peer?.isOver !== true) this.#propagate(what, arrival)
      else if (!this.#isOver) peer.#transmitReset('no such connection')
    })
  }

  #propagate(what: string, arrival: Arrival): void {
    const { peer } = this
    if (peer === undefined) return
    if (this.#isSilent || peer.#isSilent) this.#awaitAcknowledgement()
    if (this.#isSilent) return
    const { world, wayOut } = this.#parts
    const { scheduler } = world
    const arrivalUs = Math.max(
      this.#lastArrivalUs,
      scheduler.nowUs + this.#delayUs(arrival.bytes.length),
    )
    this.#lastArrivalUs = arrivalUs
    peer.#onTheirWay.push(arrival)
    const length = arrival.type === 'bytes' ? arrival.bytes.length : undefined
    const appointment = scheduler.after(
      arrivalUs - scheduler.nowUs,
      peer.host.name,
      what,
      peer.#arriveNext,
      this.connection,
      length,
    )
    if (!wayOut.isNarrow) return
    wayOut.whenWidened(() => {
      if (arrivalUs <= scheduler.nowUs) return
      appointment.cancel()
      this.#lastArrivalUs = scheduler.nowUs
      scheduler.after(0, peer.host.name, what, peer.#arriveNext, this.connection, length)
    })
  }

  /** Models a kernel that retransmits unacknowledged data and eventually gives up. */
  #awaitAcknowledgement(): void {
    if (this.#isAwaiting) return
    this.#isAwaiting = true
    this.host.after(
      acknowledgementUsMax[this.port],
      'timer',
      'n% times out in the kernel',
      () => this.fail('nothing that was sent has been acknowledged'),
      this.connection,
    )
  }

  #delayUs(length: number): number {
    const { random, conditions, world, wayOut } = this.#parts
    const { nowUs } = world.scheduler
    if (conditions.isSlow) world.faults.hit('network.slow')
    let delayUs = random.between(conditions.latencyLeastUs, conditions.latencyMostUs)
    if (wayOut.unevenMostUs > 0) delayUs += random.below(wayOut.unevenMostUs)
    const queueUs = wayOut.queueUs(nowUs, length)
    if (queueUs > 1_000) world.faults.hit('network.slow-link')
    delayUs += queueUs
    const isOvertaking = wayOut.overtakes(this.connection, nowUs + delayUs)
    if (isOvertaking && wayOut.unevenMostUs > 0) world.faults.hit('network.reorder')
    return delayUs
  }

  #arrive(arrival: Arrival): void {
    const { peer } = this
    if (this.#isSilent || !this.host.isUp) {
      if (peer !== undefined) peer.#awaitAcknowledgement()
      return
    }
    if (this.life !== this.host.life) {
      // The process has ended, so its kernel no longer knows the connection.
      if (arrival.type !== 'reset') this.#transmitReset('no such connection')
      return
    }
    if (arrival.type === 'reset' && !this.#parts.wayIn.isBlocked) {
      this.fail(arrival.cause)
      return
    }
    this.#waiting.push(arrival)
    this.#takeWaiting()
  }

  #takeWaiting(): void {
    while (this.#unread.length > 0 && !this.#isReadPaused && !this.#isClosedByOwner)
      this.#receive(this.#unread.shift()!)
    while (!this.#isOver && !this.#isReadPaused && this.host.nowUs >= this.#stalledUntilUs) {
      if (this.#waiting.length === 0 || this.#isHeld()) return
      const arrival = this.#waiting.shift()!
      if (arrival.type === 'bytes') this.#take(arrival.bytes, arrival.endsMessage)
      else this.fail(arrival.cause)
    }
  }

  /** Whether the inbound link is blocked. If so, delivery resumes when the link is unblocked. */
  #isHeld(): boolean {
    const { wayIn, world } = this.#parts
    if (wayIn.blockedBy === undefined) return false
    if (this.#isHeldByLink) return true
    this.#isHeldByLink = true
    world.faults.hit(wayIn.blockedBy)
    wayIn.whenFree(() => {
      this.#isHeldByLink = false
      if (this.life !== this.host.life || !this.host.isUp) return
      this.#takeWaiting()
    })
    return true
  }

  #take(bytes: Uint8Array, endsMessage: boolean): void {
    const { world, isDialler } = this.#parts
    const untilReset = this.#bytesUntilReset()
    const takenLength = Math.min(bytes.length, untilReset)
    this.#receivedBytes += takenLength
    const { peer } = this
    if (peer !== undefined) peer.#acknowledge(bytes.length)
    if (endsMessage && takenLength === bytes.length && this.port === 'client')
      world.observe({
        type: 'arrived',
        isFromDialler: !isDialler,
        connection: this.connection,
      })
    if (takenLength > 0) this.#handOver(bytes, takenLength)
    if (untilReset > bytes.length) return
    world.faults.hit('network.reset')
    this.host.note('n% is reset at byte %', this.connection, this.#receivedBytes)
    this.fail('the connection was reset')
    peer?.fail('the connection was reset')
  }

  #handOver(bytes: Uint8Array, length: number): void {
    const taken = length === bytes.length ? bytes : bytes.subarray(0, length)
    // Fast path: nearly all bytes are read at once.
    if (!this.host.isPaused) return this.#read(taken)
    this.host.gate('input', 'n% is read', () => this.#read(taken), this.connection)
  }

  #read(bytes: Uint8Array): void {
    if (this.#isClosedByOwner) return
    // After a process pause, earlier input may have made the owner stop reading. The rest then stays in the kernel's buffer.
    if (this.#isReadPaused || this.#unread.length > 0) this.#unread.push(bytes)
    else this.#receive(bytes)
  }

  #receive(bytes: Uint8Array): void {
    this.#observeHeard(false)
    this.host.execute(() => this.handler?.received(bytes))
  }

  #observeHeard(isBuffered: boolean): void {
    const { port, host, connection } = this
    if (port !== 'quorum' && port !== 'observers') return
    const from = this.isDialler ? 'leaders' : 'learners'
    this.#parts.world.observe({
      type: 'peerHeard',
      server: host.name,
      connection,
      from,
      isBuffered,
    })
  }

  #bytesUntilReset(): number {
    return this.resetAtByte === undefined
      ? Infinity
      : Math.max(0, this.resetAtByte - this.#receivedBytes)
  }

  #acknowledge(count: number): void {
    this.#queuedBytes -= count
    if (this.#queuedBytes > 0 || this.#isOver || this.life !== this.host.life) return
    const { handler } = this
    if (handler === undefined) return
    if (!this.host.isPaused) return this.host.execute(() => handler.drained())
    this.host.gate(
      'input',
      'n% is drained',
      () => {
        if (!this.#isOver) handler.drained()
      },
      this.connection,
    )
  }
}

const noParts = { bytes: noBytes, endsMessage: false }
