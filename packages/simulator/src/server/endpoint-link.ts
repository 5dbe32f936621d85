import type { PeerLink } from '@quorate/consensus/engine/peer-link'
import type { Endpoint } from '../network/endpoint.ts'

/** Adapts a simulated endpoint to the link interface for peers. A subclass does the same for clients. */
export class EndpointLink implements PeerLink {
  readonly #endpoint: Endpoint

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint
  }

  get queuedBytes(): number {
    return this.#endpoint.queuedBytes
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    this.#endpoint.send(bytes, start, end)
    return true
  }

  pause(): void {
    this.#endpoint.pauseReading()
  }

  resume(): void {
    this.#endpoint.resumeReading()
  }

  mayClaim(_serverId: number): boolean {
    return true
  }

  close(): void {
    this.#endpoint.close()
  }
}
