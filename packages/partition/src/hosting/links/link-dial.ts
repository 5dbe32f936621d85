/** One attempt to open a link to a group on another server. It succeeds when that server has accepted the preamble. */
import type {
  Appointment,
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import type { Environment } from '../../ports/environment.ts'
import { Answer, encodePreamble, type Preamble } from './preamble.ts'

export interface LinkDialParts {
  readonly environment: Pick<Environment, 'clock'>
  readonly preamble: Preamble
  /** How long the peer may take to answer. */
  readonly timeoutMs: number
  /** Connects to the peer's quorum port. */
  readonly connect: (listener: DialListener) => Dialling
  /** The peer has closed the connection without an answer. */
  readonly ignored: () => void
  /** The peer is a partitioned Quorate server that knows only version 1 of the preamble. */
  readonly versionRefused: () => void
}

export class LinkDial implements Dialling, PeerLinkListener {
  readonly #parts: LinkDialParts
  readonly #dialListener: DialListener
  readonly #connecting: Dialling
  #link: PeerLink | undefined
  #deadline: Appointment | undefined
  #listener: PeerLinkListener | undefined
  #isSettled = false

  constructor(parts: LinkDialParts, listener: DialListener) {
    this.#parts = parts
    this.#dialListener = listener
    this.#connecting = parts.connect({
      opened: (link) => this.#connected(link),
      failed: (reason) => this.#fail(reason),
    })
  }

  cancel(): void {
    if (!this.#settle()) return
    if (this.#link === undefined) this.#connecting.cancel()
    else this.#link.close()
  }

  unansweredMs(): number {
    return this.#connecting.unansweredMs?.() ?? 0
  }

  isMute(): boolean {
    return this.#connecting.isMute?.() === true
  }

  received(bytes: Uint8Array, start: number, end: number): void {
    if (this.#listener !== undefined) return this.#listener.received(bytes, start, end)
    if (this.#isSettled || start === end) return
    const { preamble, versionRefused } = this.#parts
    if (bytes[start] === Answer.versionUnknown) versionRefused()
    if (bytes[start] === Answer.groupAbsent)
      return this.#fail(`it does not run group ${preamble.group}`)
    if (bytes[start] !== Answer.accepted)
      return this.#fail('it uses another version of the protocol between groups')
    this.#settle()
    this.#listener = this.#dialListener.opened(this.#link!)
    if (start + 1 < end) this.#listener.received(bytes, start + 1, end)
  }

  drained(): void {
    this.#listener?.drained()
  }

  closed(reason: string): void {
    if (this.#listener !== undefined) return this.#listener.closed(reason)
    if (!this.#isSettled) this.#parts.ignored()
    this.#fail(reason)
  }

  #connected(link: PeerLink): PeerLinkListener {
    const { environment, preamble, timeoutMs } = this.#parts
    this.#link = link
    this.#deadline = environment.clock.after(timeoutMs, () =>
      this.#fail(`no answer within ${timeoutMs} ms`),
    )
    const bytes = encodePreamble(preamble)
    link.write(bytes, 0, bytes.length)
    return this
  }

  #fail(reason: string): void {
    if (!this.#settle()) return
    this.#link?.close()
    this.#dialListener.failed(reason)
  }

  /** @returns false if the attempt had already ended */
  #settle(): boolean {
    if (this.#isSettled) return false
    this.#isSettled = true
    this.#deadline?.cancel()
    return true
  }
}
