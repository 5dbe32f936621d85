/** One connection with another server, on a TCP socket. */
import type { Socket } from 'node:net'
import type { PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import { plainDescriptorOf, unsentBytes, writeAtOnce } from '../sockets/tcp-handle.ts'
import { WaitingOutput } from '../sockets/waiting-output.ts'
import { TlsCarrier } from './tls-carrier.ts'

/** Delivers an event to the member. All events pass through this function, which drops them once the member has stopped. */
export type Enter = (event: () => void) => void

/** How long a closing connection may take to send its pending output. */
const lingerMs = 5_000

export class PeerSocketLink implements PeerLink {
  /** Set when the peer has proved an identity. */
  mayClaim: (serverId: number) => boolean = () => true
  /** Whether the peer has shown a trusted certificate that is a server's. */
  hasCertificate = false
  readonly #socket: Socket
  readonly #carrier: TlsCarrier | undefined
  readonly #descriptor: number
  readonly #enter: Enter
  readonly #waiting = new WaitingOutput()
  #listener: PeerLinkListener | undefined
  #isClosing = false
  /** Whether output is queued that the kernel has not accepted yet. */
  #hasQueued = false
  #linger: NodeJS.Timeout | undefined
  #failure: string | undefined

  constructor(socket: Socket, enter: Enter) {
    this.#socket = socket
    this.#carrier = TlsCarrier.of(socket)
    this.#descriptor = plainDescriptorOf(socket)
    this.#enter = enter
    socket.on('error', (error) => (this.#failure = error.message))
    socket.on('close', () => this.#closed())
  }

  get remoteAddress(): string | undefined {
    return (this.#carrier?.tcp ?? this.#socket).remoteAddress
  }

  get queuedBytes(): number {
    return unsentBytes(this.#socket) + this.#waiting.length
  }

  /** Sets the listener for the connection's events. Call it before anything is read. */
  attach(listener: PeerLinkListener): void {
    this.#listener = listener
  }

  /** Attaches the listener that `accepted` returns. If the member has stopped, there is none, so the connection is destroyed. */
  offer(accepted: () => PeerLinkListener): void {
    this.#listener = undefined
    this.#enter(() => this.attach(accepted()))
    if (this.#listener === undefined) this.destroy()
  }

  /** Passes on received bytes, which are valid only during the call. */
  receive(bytes: Uint8Array, end: number): void {
    if (!this.#isClosing) this.#enter(() => this.#listener?.received(bytes, 0, end))
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    const socket = this.#socket
    if (!socket.writable) return true
    if (this.#hasQueued) {
      this.#waiting.append(bytes, start, end)
      return true
    }
    const rest =
      socket.writableCorked > 0 ? start : writeAtOnce(this.#descriptor, bytes, start, end)
    if (rest < end) {
      const write = (): boolean => socket.write(bytes.subarray(rest, end), this.#written)
      if (this.#carrier === undefined) write()
      else this.#carrier.completeWrite(write)
    }
    this.#hasQueued = socket.writableLength > 0
    return !this.#hasQueued
  }

  /**
   * The `drain` event is not enough: a stream emits it only after queuing a lot.
   */
  readonly #written = (error?: Error | null): void => {
    if (!this.#hasQueued || this.#socket.writableLength > 0 || error instanceof Error) return
    if (this.#waiting.length > 0) return this.#sendWaiting()
    this.#hasQueued = false
    this.#enter(() => this.#listener?.drained())
  }

  #sendWaiting(): void {
    const socket = this.#socket
    if (!socket.writable) return
    socket.cork()
    for (const block of this.#waiting.take()) socket.write(block, this.#written)
    socket.uncork()
    if (this.#carrier !== undefined) queueMicrotask(() => this.#carrier!.completeWrite())
  }

  pause(): void {
    this.#socket.pause()
  }

  resume(): void {
    if (!this.#isClosing) this.#socket.resume()
  }

  close(): void {
    if (this.#isClosing) return
    this.#isClosing = true
    this.#sendWaiting()
    this.#socket.destroySoon()
    this.#linger = setTimeout(() => this.#socket.destroy(), lingerMs).unref()
  }

  /** Closes at once, discarding unsent output. */
  destroy(): void {
    this.#isClosing = true
    this.#socket.destroy()
  }

  #closed(): void {
    clearTimeout(this.#linger)
    const reason =
      this.#failure ??
      (this.#isClosing ? 'this server closed the connection' : 'the peer closed the connection')
    this.#isClosing = true
    this.#enter(() => this.#listener?.closed(reason))
  }
}
