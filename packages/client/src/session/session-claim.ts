/** The client's session identity, from its options or from a server, and the connect request that presents it. */
import type { ConnectResponse } from '@quorate/protocol/client/connect-records'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { connectFrame } from '../connection/connect-exchange.ts'
import type { SessionOptions } from './session-options.ts'
import type { SessionIdentity } from './session-state.ts'

const noSession = 0n as SessionId

export class SessionClaim {
  /** Whether the current server is partitioned from the ensemble and accepts no writes. */
  isReadOnly = false
  /** Whether a server has granted the session since the last successful login. */
  awaitsLogin = false
  readonly #options: SessionOptions
  #identity: SessionIdentity | undefined
  /** Whether a read-only server created the session, so that no other server knows it. */
  #isProvisional = false

  constructor(options: SessionOptions) {
    this.#options = options
    this.#identity = options.identity
  }

  get identity(): SessionIdentity | undefined {
    return this.#identity
  }

  /** The identity of the session, unless only a read-only server knows it. */
  get resumable(): SessionIdentity | undefined {
    return this.#isProvisional ? undefined : this.#identity
  }

  /** Encodes the connect request. */
  connectFrame(lastZxidSeen: Zxid, acceptsReadOnly: boolean): Uint8Array {
    const request = {
      protocolVersion: 0,
      lastZxidSeen,
      timeOut: this.#options.timeoutMs,
      sessionId: this.resumable?.id ?? noSession,
      passwd: this.resumable?.password ?? new Uint8Array(16),
      readOnly: acceptsReadOnly,
      ...(this.#options.name !== undefined && { name: this.#options.name }),
    }
    return connectFrame(request)
  }

  /** Records that a server has created or resumed the session. */
  granted(response: ConnectResponse): void {
    this.awaitsLogin = true
    this.isReadOnly = response.readOnly ?? false
    this.#isProvisional = this.isReadOnly && this.resumable === undefined
    this.#identity = {
      id: response.sessionId,
      password: response.passwd?.slice() ?? new Uint8Array(16),
    }
  }

  /** The next connect request asks for the session from the options, or for a new one if there is none. */
  startOver(): void {
    this.#identity = this.#options.identity
  }

  /** The next connect request asks for a new session. */
  forget(): void {
    this.#identity = undefined
  }
}
