/** Joins a connection with another server to a link with a group's thread. */
import type { PeerLink, PeerLinkListener } from '@quorate/consensus'
import type { ThreadLink } from './thread-link.ts'

/** One side is paused while the other has more than this queued. */
const queuedBytesMax = 262_144

/** @returns the listener for `outer` */
export function bridge(outer: PeerLink, inner: ThreadLink): PeerLinkListener {
  const outward = new Forwarder(inner, outer)
  const inward = new Forwarder(outer, inner)
  inner.attach(listenerOf(outward, inward))
  return listenerOf(inward, outward)
}

function listenerOf(from: Forwarder, to: Forwarder): PeerLinkListener {
  return {
    received: (bytes, start, end) => from.forward(bytes, start, end),
    drained: () => to.resume(),
    closed: () => from.close(),
  }
}

/** Forwards one direction without copying. A socket may retain the bytes, which is safe because a thread link never reuses them. */
class Forwarder {
  readonly #source: PeerLink
  readonly #target: PeerLink
  #isPaused = false

  constructor(source: PeerLink, target: PeerLink) {
    this.#source = source
    this.#target = target
  }

  forward(bytes: Uint8Array, start: number, end: number): void {
    this.#target.write(bytes, start, end)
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
