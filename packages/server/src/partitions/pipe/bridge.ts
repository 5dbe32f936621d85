/** Joins a connection with another server to a link with a group's thread. */
import type { PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import type { ThreadLink } from './thread-link.ts'

/** One side is paused while the other has more than this queued. */
const queuedBytesMax = 262_144

/** @returns the listener for `outer` */
export function bridge(outer: PeerLink, inner: ThreadLink): PeerLinkListener {
  const outward = new Forwarder(inner, outer, () => inner.keepReceived())
  const inward = new Forwarder(outer, inner)
  inner.attach(listenerOf(outward, inward))
  inner.forward = (bytes) => outer.write(bytes, 0, bytes.length)
  return listenerOf(inward, outward)
}

function listenerOf(from: Forwarder, to: Forwarder): PeerLinkListener {
  return {
    received: (bytes, start, end) => from.forward(bytes, start, end),
    drained: () => to.resume(),
    closed: () => from.close(),
  }
}

/** Forwards one direction without copying. */
class Forwarder {
  readonly #source: PeerLink
  readonly #target: PeerLink
  readonly #kept: (() => void) | undefined
  #isPaused = false

  /** @param kept is called when the target keeps the bytes. A socket may, and a thread link never does. */
  constructor(source: PeerLink, target: PeerLink, kept?: () => void) {
    this.#source = source
    this.#target = target
    this.#kept = kept
  }

  forward(bytes: Uint8Array, start: number, end: number): void {
    if (!this.#target.write(bytes, start, end)) this.#kept?.()
    if (this.#isPaused || this.#target.queuedBytes <= queuedBytesMax) return
    this.#isPaused = true
    this.#source.pause()
  }

  resume(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    this.#source.resume()
  }

  close(): void {
    this.#target.close()
  }
}
