/**
 * One end of a link between two threads. Like a socket, it has a window: bytes beyond it count as queued until the other end has
 * taken them, so a thread that is slow or has paused the link slows the writer down.
 */
import type { PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'

/** The interface that a link needs from its pipe. */
export interface LinkWire {
  readonly enter: (event: () => void) => void
  sendData(bytes: Uint8Array, start: number, end: number): void
  sendTaken(count: number): void
  sendClosed(): void
  /** The bytes that are being delivered must never be reused. */
  keep(): void
  /** No more frames are to be delivered to this link. */
  forget(): void
}

export const windowBytes = 1_048_576
/** Consumed bytes are acknowledged in batches of this size. It is below the window, so unacknowledged bytes alone never block a writer. */
const unreportedBytesMax = windowBytes / 4
/** How long a paused link keeps the last bytes of a peer that has closed. */
const lingerMs = 5_000

export class ThreadLink implements PeerLink {
  remoteAddress: string | undefined
  /** Set on a link that a peer has opened. */
  mayClaim: (serverId: number) => boolean = () => true
  /** Set if the listener only passes the bytes to a socket. Does the same outside an event, and may keep them. */
  forward: ((bytes: Uint8Array) => void) | undefined
  readonly #wire: LinkWire
  #listener: PeerLinkListener | undefined
  #held: Uint8Array[] = []
  #untakenBytes = 0
  #unreportedBytes = 0
  #isPaused = false
  #isClosed = false
  /** Set when the peer has closed while received bytes were still buffered. */
  #linger: NodeJS.Timeout | undefined

  constructor(wire: LinkWire) {
    this.#wire = wire
  }

  get queuedBytes(): number {
    return Math.max(0, this.#untakenBytes - windowBytes)
  }

  /** Call this before control returns to the event loop. */
  attach(listener: PeerLinkListener): void {
    this.#listener = listener
  }

  /** Attaches the listener that `accepted` returns. If this thread's replica has stopped, the link is closed instead. */
  offer(accepted: () => PeerLinkListener): void {
    this.#wire.enter(() => this.attach(accepted()))
    if (this.#listener === undefined) this.close()
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#isClosed) return true
    this.#untakenBytes += end - start
    this.#wire.sendData(bytes, start, end)
    return true
  }

  /** Call it within the listener's `received` to use the bytes afterwards. */
  keepReceived(): void {
    this.#wire.keep()
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    if (this.#held.length > 0) setImmediate(() => this.#release())
  }

  close(): void {
    if (!this.#end()) return
    this.#wire.sendClosed()
    setImmediate(() => this.#reportClosed('this server closed the connection'))
  }

  /** Closes at once, discarding buffered input. */
  destroy(): void {
    if (this.#end()) this.#reportClosed('the peer closed the connection')
  }

  // Frames from the other end.

  peerWrote(bytes: Uint8Array): void {
    if (!this.#isPaused && this.#held.length === 0) return this.#take(bytes)
    this.keepReceived()
    this.#held.push(bytes)
  }

  /** Like {@link peerWrote}, in the middle of another event. @returns false if the bytes must wait */
  forwardEarly(bytes: Uint8Array): boolean {
    if (this.forward === undefined || this.#isPaused || this.#held.length > 0) return false
    this.#countTaken(bytes)
    this.forward(bytes.slice())
    return true
  }

  peerTook(count: number): void {
    const wasQueued = this.queuedBytes > 0
    this.#untakenBytes -= count
    if (wasQueued && this.queuedBytes === 0) this.#wire.enter(() => this.#listener?.drained())
  }

  peerClosed(): void {
    if (this.#held.length === 0) this.destroy()
    else this.#linger = setTimeout(() => this.destroy(), lingerMs).unref()
  }

  #countTaken(bytes: Uint8Array): void {
    this.#unreportedBytes += bytes.length
    if (this.#unreportedBytes >= unreportedBytesMax) {
      this.#wire.sendTaken(this.#unreportedBytes)
      this.#unreportedBytes = 0
    }
  }

  #take(bytes: Uint8Array): void {
    this.#countTaken(bytes)
    this.#wire.enter(() => this.#listener?.received(bytes, 0, bytes.length))
  }

  #release(): void {
    const held = this.#held
    let count = 0
    while (count < held.length && !this.#isPaused && !this.#isClosed) this.#take(held[count++]!)
    held.splice(0, count)
    if (held.length === 0 && this.#linger !== undefined) this.destroy()
  }

  /** @returns false if the link had already ended */
  #end(): boolean {
    if (this.#isClosed) return false
    this.#isClosed = true
    this.#held = []
    clearTimeout(this.#linger)
    this.#wire.forget()
    return true
  }

  #reportClosed(reason: string): void {
    this.#wire.enter(() => this.#listener?.closed(reason))
  }
}
