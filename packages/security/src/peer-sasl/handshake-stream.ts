/** Lets a handshake read from a link, and then hands the link and the unread bytes to the engine. */
import type { PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import { GatherBuffer } from '@quorate/protocol/jute/gather-buffer'
import { assertInvariant } from '@quorate/protocol/platform/invariant'

/** The link is paused when this much is unread. No single read is longer. */
const unreadBytesMax = 131_072

/** The connection ended, or the handshake was interrupted, before the expected bytes arrived. */
export class HandshakeInterrupted extends Error {}

export class HandshakeStream implements PeerLinkListener {
  onAbort: (() => void) | undefined
  readonly #link: PeerLink
  #input = new GatherBuffer()
  #wake: (() => void) | undefined
  #interruption: string | undefined
  #closeReason: string | undefined
  #successor: PeerLinkListener | undefined
  #isPaused = false
  #isAborted = false

  constructor(link: PeerLink) {
    this.#link = link
  }

  /** Whether this server has closed the connection. Such a connection must not be handed over. */
  get isAborted(): boolean {
    return this.#isAborted
  }

  /** Whether the connection has ended, and not by {@link abort}. */
  get isLost(): boolean {
    return this.#closeReason !== undefined && !this.#isAborted
  }

  /** The bytes that have arrived and are not read yet. Valid until the next `await`. */
  get unread(): Uint8Array {
    return this.#input.bytes.subarray(0, this.#input.length)
  }

  /**
   * Waits until {@link unread} has at least `length` bytes.
   * @throws HandshakeInterrupted
   */
  async fill(length: number): Promise<void> {
    assertInvariant(length <= unreadBytesMax, 'a handshake read fits into the buffer')
    while (this.#isAborted || this.#input.length < length) {
      if (this.#interruption !== undefined) throw new HandshakeInterrupted(this.#interruption)
      this.#resume()
      await new Promise<void>((resolve) => (this.#wake = resolve))
    }
  }

  /** @throws HandshakeInterrupted */
  async read(length: number): Promise<Uint8Array> {
    await this.fill(length)
    const input = this.#input
    const bytes = input.bytes.slice(0, length)
    input.bytes.copyWithin(0, length, input.length)
    input.length -= length
    return bytes
  }

  write(bytes: Uint8Array): void {
    if (!this.#isAborted) this.#link.write(bytes, 0, bytes.length)
  }

  /** Fails the reads that would have to wait. The connection stays open. */
  interrupt(reason: string): void {
    this.#interruption ??= reason
    this.#wake?.()
  }

  /** Fails every read, and closes the connection after what was written. */
  abort(reason: string): void {
    if (this.#isAborted) return
    this.#isAborted = true
    this.interrupt(reason)
    this.#link.close()
    this.onAbort?.()
  }

  /**
   * From now on `open`'s listener receives the link's events, beginning with those that it has missed.
   * @param replayed bytes that the handshake has read and that the listener needs too
   */
  handOver(open: () => PeerLinkListener, replayed: Uint8Array = new Uint8Array(0)): void {
    assertInvariant(!this.#isAborted, 'an aborted connection is not handed over')
    const missed = Buffer.concat([replayed, this.unread])
    this.#input = new GatherBuffer()
    this.#resume()
    const successor = open()
    this.#successor = successor
    // Pass a plain Uint8Array: listeners rely on `slice` making a copy, and a Buffer's `slice` does not.
    if (missed.length > 0) successor.received(new Uint8Array(missed), 0, missed.length)
    if (this.#closeReason !== undefined) successor.closed(this.#closeReason)
  }

  received(bytes: Uint8Array, start: number, end: number): void {
    if (this.#successor !== undefined) return this.#successor.received(bytes, start, end)
    if (this.#isAborted) return
    this.#input.append(bytes, start, end)
    if (this.#input.length >= unreadBytesMax) {
      this.#isPaused = true
      this.#link.pause()
    }
    this.#wake?.()
  }

  drained(): void {
    this.#successor?.drained()
  }

  closed(reason: string): void {
    if (this.#successor !== undefined) return this.#successor.closed(reason)
    this.#closeReason = reason
    this.interrupt(reason)
  }

  #resume(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    this.#link.resume()
  }
}
