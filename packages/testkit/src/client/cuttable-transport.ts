/**
 * A client transport on which a test can break connections or hold back traffic, once or until `heal`.
 *
 * 1. While the client is isolated, existing connections break and new ones fail.
 * 2. While a server is silenced, no data passes in either direction and neither side sees an error. Held data is delivered and pending
 *    connections open when the silence ends.
 */
import type { Link, LinkListener, ServerAddress, Transport } from '@quorate/client/core'
import { afterRealTurn } from '../real-turn.ts'

export class CuttableTransport implements Transport {
  readonly #transport: Transport
  readonly #links = new Set<CuttableLink>()
  #isCutOff = false
  #isMute = false
  #isSilent: (address: ServerAddress) => boolean = nowhere

  constructor(transport: Transport) {
    this.#transport = transport
  }

  dial(address: ServerAddress, listener: LinkListener): Link {
    const link = new CuttableLink(address, listener, () => this.#links.delete(link))
    this.#links.add(link)
    if (this.#isCutOff) afterRealTurn(() => link.cut())
    else {
      if (this.#isMute || this.#isSilent(address)) link.silence()
      link.dial(this.#transport)
    }
    return link
  }

  /** Breaks every open or pending connection. The next dial succeeds. */
  cut(): void {
    for (const link of this.#links) link.cut()
  }

  /** Makes all servers unreachable. */
  cutOff(): void {
    this.#isCutOff = true
    this.cut()
  }

  /** Silences all servers. */
  mute(): void {
    this.#isMute = true
    this.#applySilence()
  }

  /** Replaces the set of silenced servers. It does not undo `mute`. */
  silence(isSilent: (address: ServerAddress) => boolean): void {
    this.#isSilent = isSilent
    this.#applySilence()
  }

  heal(): void {
    this.#isCutOff = false
    this.#isMute = false
    this.silence(nowhere)
  }

  #applySilence(): void {
    for (const link of this.#links)
      if (this.#isMute || this.#isSilent(link.address)) link.silence()
      else link.resume()
  }
}

class CuttableLink implements Link {
  readonly address: ServerAddress
  readonly #listener: LinkListener
  readonly #onClosed: () => void
  #link: Link | undefined
  /** The events that are held back while the server is silenced. */
  #held: (() => void)[] | undefined
  #isOver = false

  constructor(address: ServerAddress, listener: LinkListener, gone: () => void) {
    this.address = address
    this.#listener = listener
    this.#onClosed = gone
  }

  dial(transport: Transport): void {
    this.#link = transport.dial(this.address, {
      opened: () => this.#pass(() => this.#listener.opened()),
      received: (bytes) => this.#pass(() => this.#listener.received(bytes)),
      closed: (cause) => this.#pass(() => this.#end(cause)),
    })
  }

  send(bytes: Uint8Array): void {
    this.#pass(() => this.#link?.send(bytes))
  }

  close(): void {
    this.#isOver = true
    this.#onClosed()
    this.#link?.close()
  }

  cut(): void {
    this.#link?.close()
    this.#end(new Error('The test dropped the connection.'))
  }

  silence(): void {
    this.#held ??= []
  }

  resume(): void {
    const held = this.#held ?? []
    this.#held = undefined
    for (const step of held) this.#pass(step)
  }

  #pass(step: () => void): void {
    if (this.#isOver) return
    if (this.#held === undefined) step()
    else this.#held.push(step)
  }

  #end(cause: unknown): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#onClosed()
    this.#listener.closed(cause)
  }
}

function nowhere(): boolean {
  return false
}
