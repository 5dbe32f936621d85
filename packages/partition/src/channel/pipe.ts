/**
 * A pair of connected `PeerLink`s within one thread.
 *
 * 1. A link's listener is not called while its owner is running: never from within a method of that link, and never re-entered.
 */
import type {
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'

const keptBytesMax = 4 * 1_048_576

type Defer = (run: () => void) => void

/**
 * Dials a listener in the same thread.
 * @param options.answersAtOnce whether the dialler receives what the other end writes in answer to its input at once, without a copy
 *   and while it is in the processor's cache. The dialler then runs within that end's call, so it must not use that end's state.
 */
export function connectPipe(
  defer: Defer,
  dialer: DialListener,
  accept: (link: PeerLink) => PeerLinkListener,
  { answersAtOnce = false }: { readonly answersAtOnce?: boolean } = {},
): Dialling {
  let isCancelled = false
  defer(() => {
    if (isCancelled) return
    const near = new PipeEnd(defer)
    const far = new PipeEnd(defer, near)
    far.answersAtOnce = answersAtOnce
    far.listener = accept(far)
    near.listener = dialer.opened(near)
  })
  return {
    cancel() {
      isCancelled = true
    },
  }
}

class PipeEnd implements PeerLink {
  listener!: PeerLinkListener
  answersAtOnce = false
  readonly #defer: Defer
  #peer!: PipeEnd
  /** What the peer has written. The two buffers alternate, so that the peer can write during a delivery. */
  #inbox = new JuteWriter()
  #spare = new JuteWriter()
  #isScheduled = false
  #isPaused = false
  #isDelivering = false
  #state: 'open' | 'ending' | 'closed' = 'open'

  constructor(defer: Defer, peer?: PipeEnd) {
    this.#defer = defer
    if (peer === undefined) return
    this.#peer = peer
    peer.#peer = this
  }

  get queuedBytes(): number {
    return this.#peer.#inbox.position
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#state !== 'open') return true
    const peer = this.#peer
    if (this.answersAtOnce && this.#isDelivering && !peer.#isPaused && this.queuedBytes === 0)
      peer.listener.received(bytes, start, end)
    else {
      peer.#inbox.writeBytes(bytes, start, end)
      peer.#schedule()
    }
    return true
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    this.#isPaused = false
    this.#schedule()
  }

  mayClaim(_serverId: number): boolean {
    return true
  }

  close(): void {
    this.#inbox.clear()
    this.#isPaused = false
    for (const end of [this, this.#peer]) {
      if (end.#state === 'open') end.#state = 'ending'
      end.#schedule()
    }
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#defer(this.#deliver)
  }

  readonly #deliver = (): void => {
    this.#isScheduled = false
    if (this.#isPaused || this.#state === 'closed') return
    const input = this.#inbox
    if (input.position > 0) {
      this.#inbox = this.#spare.clear()
      this.#spare = input.bytes.length > keptBytesMax ? new JuteWriter() : input
      this.#isDelivering = true
      this.listener.received(input.bytes, 0, input.position)
      this.#isDelivering = false
      if (this.#state === 'open' && this.#inbox.position === 0) this.#peer.listener.drained()
    }
    if (this.#state !== 'ending' || this.#inbox.position > 0) return
    this.#state = 'closed'
    this.listener.closed('The pipe was closed')
  }
}
