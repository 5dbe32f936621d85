/**
 * Restores a session's identities on a new connection: first SASL, then each credential that a server has accepted before.
 *
 * 1. The login succeeds only if the server accepts all of them, so a client never continues with fewer identities than it had.
 * 2. The listener is called at most once, and never after {@link Login.cancel}.
 */
import type { Connection } from '../connection/connection.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'
import { type Credential, sourceTimeout } from './credential.ts'
import type { Credentials } from './credentials.ts'
import { type AsyncSaslExchange, Authentication, type SaslExchange } from './sasl.ts'

export interface LoginListener {
  succeeded(): void
  /** @param hasAlternative whether the next login will use a newer credential in place of the one that failed */
  failed(error: ZooKeeperError, hasAlternative: boolean): void
}

export class Login {
  readonly #connection: Connection
  readonly #credentials: Credentials
  readonly #listener: LoginListener
  readonly #loading = new Set<Credential>()
  readonly #unanswered = new Set<Credential>()
  #sasl: Authentication | undefined
  #hasEnded = false

  constructor(connection: Connection, credentials: Credentials, listener: LoginListener) {
    this.#connection = connection
    this.#credentials = credentials
    this.#listener = listener
  }

  start(exchange: SaslExchange | AsyncSaslExchange | undefined): void {
    if (exchange === undefined) return this.#sendCredentials()
    this.#sasl = new Authentication(this.#connection, exchange, {
      authenticated: () => this.#sendCredentials(),
      refused: (error) => this.#fail(error),
    })
    this.#sasl.start()
  }

  /** The server has replied to a credential. */
  answered(credential: Credential, error: ZooKeeperError | undefined): void {
    if (error !== undefined) return this.#fail(error, credential)
    credential.hasFailed = false
    this.#unanswered.delete(credential)
    if (this.#unanswered.size > 0) return
    this.cancel()
    this.#credentials.loggedIn()
    this.#listener.succeeded()
  }

  get isWaitingForSecret(): boolean {
    return this.#loading.size > 0 || this.#sasl?.isWaitingForMechanism === true
  }

  /** Fails the login if it waits for a secret, and not for the server. */
  timeOut(): void {
    const [loading] = this.#loading
    if (loading !== undefined) this.#fail(sourceTimeout('auth'), loading)
    else if (this.#sasl?.isWaitingForMechanism) this.#fail(sourceTimeout('sasl'))
  }

  cancel(): void {
    this.#hasEnded = true
    this.#sasl?.cancel()
  }

  #sendCredentials(): void {
    const { required } = this.#credentials
    if (required.length === 0) return this.#listener.succeeded()
    for (const credential of required) {
      this.#loading.add(credential)
      this.#unanswered.add(credential)
    }
    for (const credential of required)
      credential.load({
        isWaiting: () => !this.#hasEnded,
        failed: (error) => this.#fail(error, credential),
        loaded: () => {
          this.#loading.delete(credential)
          if (this.#loading.size === 0) for (const it of required) this.#connection.sendAuth(it)
        },
      })
  }

  #fail(error: ZooKeeperError, credential?: Credential): void {
    if (this.#hasEnded) return
    this.cancel()
    // A throttled login says nothing about the credential.
    if (credential === undefined || error.code === 'ThrottledOp')
      return this.#listener.failed(error, false)
    credential.hasFailed = true
    this.#listener.failed(
      error.code === 'AuthFailed'
        ? error
        : new ZooKeeperError('AuthFailed', { op: 'auth', cause: error }),
      this.#credentials.successorOf(credential) !== undefined,
    )
  }
}
