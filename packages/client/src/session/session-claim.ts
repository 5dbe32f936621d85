/** Which session a client has, and what it asks of the next server: what it was given, from its own options or by a server. */
import type { ConnectResponse, Platform, SessionId, Zxid } from '@quorate/protocol'
import { connectFrame } from '../connection/connect-exchange.ts'
import type { SessionOptions } from './session-parts.ts'
import type { SessionIdentity } from './session-state.ts'

const noSession = 0n as SessionId

export class SessionClaim {
  /** Whether the present server is cut off from the ensemble, and takes no changes. */
  isReadOnly = false
  readonly #options: SessionOptions
  #identity: SessionIdentity | undefined
  /** A server that is cut off from the ensemble gave the session: no other server knows it. */
  #isProvisional = false

  constructor(options: SessionOptions) {
    this.#options = options
    this.#identity = options.identity
  }

  get identity(): SessionIdentity | undefined {
    return this.#identity
  }

  /** A session that other servers know, too. */
  get lasting(): SessionIdentity | undefined {
    return this.#isProvisional ? undefined : this.#identity
  }

  /** What a server is asked for first. */
  connectFrame(lastZxidSeen: Zxid, platform: Platform): Uint8Array {
    const request = {
      protocolVersion: 0,
      lastZxidSeen,
      timeOut: this.#options.timeoutMs,
      sessionId: this.lasting?.id ?? noSession,
      passwd: this.lasting?.password ?? new Uint8Array(16),
      readOnly: this.#options.acceptsReadOnly,
    }
    return connectFrame(request, platform)
  }

  /** A server gives the session, or takes it over. */
  granted(response: ConnectResponse): void {
    this.isReadOnly = response.readOnly ?? false
    this.#isProvisional = this.isReadOnly && this.lasting === undefined
    this.#identity = {
      id: response.sessionId,
      password: response.passwd?.slice() ?? new Uint8Array(16),
    }
  }

  /** The session that the options name, or a new one, is asked for next. */
  startOver(): void {
    this.#identity = this.#options.identity
  }

  /** A new session is asked for next. */
  forget(): void {
    this.#identity = undefined
  }
}
