/** Connections between servers, as the member of an ensemble sees them. */
import type {
  Appointment,
  Dialling,
  DialListener,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import type { Host } from '../host.ts'
import type { Endpoint, Port } from '../network/endpoint.ts'
import { lend } from '../network/lend.ts'
import type { Network } from '../network/network.ts'
import { EndpointLink } from './endpoint-link.ts'

/** Runs an event inside the process. Every event for a member goes through such a function. */
export type Enter = (event: () => void) => void

/** Routes the endpoint's events to the listener. Must be called from within the process. */
export function attach(endpoint: Endpoint, listener: PeerLinkListener, enter: Enter): void {
  endpoint.handler = {
    received: (bytes) =>
      enter(() => lend(bytes, (lent) => listener.received(lent, 0, lent.length))),
    drained: () => enter(() => listener.drained()),
    closed: (cause) => enter(() => listener.closed(cause)),
  }
}

/** One attempt to connect to another server. */
export class PeerDial implements Dialling {
  readonly #endpoint: Endpoint
  readonly #timer: Appointment
  readonly #clock: { readonly monotonicMs: number }
  readonly #sinceMs: number
  #isOver = false

  constructor(
    parts: {
      readonly host: Host
      readonly network: Network
      readonly target: string
      readonly port: Port
      readonly enter: Enter
      readonly clock: { readonly monotonicMs: number }
    },
    listener: DialListener,
  ) {
    const { host, network, target, port, enter, clock } = parts
    this.#clock = clock
    this.#sinceMs = clock.monotonicMs
    this.#endpoint = network.dial(
      host,
      target,
      {
        opened: () => {
          if (!this.#end()) return
          enter(() =>
            attach(this.#endpoint, listener.opened(new EndpointLink(this.#endpoint)), enter),
          )
        },
        failed: (cause) => {
          if (this.#end()) enter(() => listener.failed(cause))
        },
      },
      port,
    )
    // Handles a connection that closes before `opened` is called.
    this.#endpoint.handler = {
      received: () => {},
      drained: () => {},
      closed: (cause) => {
        if (this.#end()) enter(() => listener.failed(cause))
      },
    }
    this.#timer = host.after(
      network.conditions.dialTimeoutUs,
      'timer',
      'times out connecting n%',
      () => {
        if (!this.#end()) return
        this.#endpoint.abandon(true)
        enter(() => listener.failed('the connection timed out'))
      },
      this.#endpoint.connection,
    )
  }

  cancel(): void {
    if (this.#end()) this.#endpoint.abandon(true)
  }

  unansweredMs(): number {
    if (this.#endpoint.peer !== undefined) return 0
    return this.#isOver ? Infinity : this.#clock.monotonicMs - this.#sinceMs
  }

  /** Ends the attempt. Returns false if it had already ended. */
  #end(): boolean {
    if (this.#isOver) return false
    this.#isOver = true
    this.#timer?.cancel()
    return true
  }
}
