/**
 * Exchanges the tokens of a SASL mechanism with a ZooKeeper server, before any other request is sent on a connection.
 *
 * Each reply of the server holds the next challenge. A server without SASL answers the first token with a null token, and would serve
 * the client unauthenticated. The client treats that as a failure.
 */
import { saslToken } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { Call, type Operation } from '../calls/call.ts'
import type { Connection } from '../connection/connection.ts'
import type { ServerAddress } from '../world.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

/** The client's side of one SASL exchange. */
export interface SaslExchange {
  /**
   * Returns the response to a challenge, or undefined when the exchange is complete.
   * @throws Error if the challenge is invalid, or if the server fails to prove that it knows the secret
   */
  answer(challenge: Uint8Array): Uint8Array | undefined
}

/** Starts a SASL exchange. The client calls it once per connection. */
export type SaslMechanism = () => SaslExchange

/** The client's side of a SASL exchange whose steps may wait, for example for a Kerberos KDC. */
export interface AsyncSaslExchange {
  readonly isAsync: true
  /** Whether the mechanism proves a password. If so, every reply must have a token, and a refusal advises to check the password. */
  readonly usesPassword?: boolean
  /** Returns the first token. */
  start(): Promise<Uint8Array>
  /**
   * Returns the response to a challenge, or undefined when the exchange is complete. A reply without a token is an empty challenge.
   * @throws Error if the challenge is invalid, or if the server fails to prove its identity
   */
  answer(challenge: Uint8Array): Promise<Uint8Array | undefined> | Uint8Array | undefined
  /** Called once, when the exchange has completed or failed or its connection has ended. A step may still be pending. */
  close?(): void
}

/** Starts a SASL exchange with the given server. The client calls it once per connection. */
export type AsyncSaslMechanism = (server: ServerAddress) => AsyncSaslExchange

export interface SaslListener {
  authenticated(): void
  /** The error is `AuthFailed` if either side refused the other. Any other error means that the connection is lost. */
  refused(error: ZooKeeperError): void
}

/** The authentication of one connection. */
export class Authentication {
  readonly #connection: Connection
  readonly #exchange: SaslExchange | AsyncSaslExchange
  readonly #listener: SaslListener
  #hasChallenge = false
  #hasEnded = false
  #isStepPending = false

  constructor(
    connection: Connection,
    exchange: SaslExchange | AsyncSaslExchange,
    listener: SaslListener,
  ) {
    this.#connection = connection
    this.#exchange = exchange
    this.#listener = listener
  }

  get isWaitingForMechanism(): boolean {
    return this.#isStepPending
  }

  start(): void {
    const exchange = this.#exchange
    this.#step(() => (isAsync(exchange) ? exchange.start() : noBytes))
  }

  /** Ends the exchange without notifying the listener. The result of a pending step is ignored. */
  cancel(): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    if (isAsync(this.#exchange)) this.#exchange.close?.()
  }

  #step(next: () => ReturnType<AsyncSaslExchange['answer']>): void {
    this.#isStepPending = true
    let result: ReturnType<typeof next>
    try {
      result = next()
    } catch (error) {
      this.#fail(refusal(error))
      return
    }
    if (result === undefined || !('then' in result)) this.#proceed(result)
    else
      result
        .then((token) => this.#proceed(token))
        .catch((error: unknown) => this.#fail(refusal(error)))
  }

  #proceed(token: Uint8Array | undefined): void {
    this.#isStepPending = false
    if (this.#hasEnded) return
    if (token === undefined) {
      this.cancel()
      this.#listener.authenticated()
      return
    }
    const call = new Call(
      tokenRequest(token),
      (reply) => this.#step(() => this.#exchange.answer(this.#challengeOf(reply))),
      (error) => this.#fail(isRefusal(error) ? rejection(error, this.#exchange) : error),
    )
    this.#connection.send(call)
  }

  #challengeOf(token: unknown): Uint8Array {
    const mayBeNull = this.#hasChallenge && !usesPassword(this.#exchange)
    this.#hasChallenge = true
    if (token instanceof Uint8Array) return token
    if (mayBeNull) return noBytes
    throw new Error(
      'SASL is not enabled on the server. It needs a SASL provider and a "Server" section in its JAAS configuration',
    )
  }

  #fail(error: ZooKeeperError): void {
    if (this.#hasEnded) return
    this.cancel()
    this.#listener.refused(error)
  }
}

const noBytes = new Uint8Array(0)

function isAsync(exchange: SaslExchange | AsyncSaslExchange): exchange is AsyncSaslExchange {
  return 'isAsync' in exchange
}

function usesPassword(exchange: SaslExchange | AsyncSaslExchange): boolean {
  return !isAsync(exchange) || exchange.usesPassword === true
}

function tokenRequest(token: Uint8Array): Operation<unknown> {
  return {
    name: 'sasl',
    type: OpCode.sasl,
    path: undefined,
    isWrite: false,
    write: (writer) => saslToken.encode(writer, { token }),
    read: (reader) => saslToken.decode(reader).token,
  }
}

function isRefusal({ code }: ZooKeeperError): boolean {
  return code === 'AuthFailed' || code === 'SessionClosedRequireSaslAuth'
}

function rejection(cause: Error, exchange: SaslExchange | AsyncSaslExchange): ZooKeeperError {
  const remedy = usesPassword(exchange)
    ? 'Check the user name and the password.'
    : "The server's log gives the reason."
  const message = `The server rejected the SASL credentials. ${remedy}`
  return new ZooKeeperError('AuthFailed', { op: 'sasl', message, cause })
}

function refusal(cause: unknown): ZooKeeperError {
  const reason = cause instanceof Error ? cause.message : String(cause)
  const message = `The SASL exchange with the server failed: ${reason}.`
  return new ZooKeeperError('AuthFailed', { op: 'sasl', message, cause })
}
