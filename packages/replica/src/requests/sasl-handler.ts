/**
 * The SASL exchanges of the client connections. The driver supplies the mechanism.
 *
 * 1. A connection has one exchange. A token that arrives after it has succeeded or failed is a failure.
 * 2. A connection gains its `sasl` identity only when the mechanism reports completion, and the throttle has admitted the login.
 * 3. A stored user replaces the JAAS user of the same name, unless that is a superuser. It never becomes a superuser.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { SaslServer } from '@quorate/protocol/sasl/sasl-mechanism'
import { type Identity, superIdentity } from '@quorate/tree/acl/identity'
import type { LoginDelays } from '../access/login-delays.ts'
import type { Logins } from '../access/logins.ts'
import { userIdentity } from '../access/access-policy.ts'
import type { Password } from '../access/access-rules.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { SaslReply } from '../connection/outstanding-requests.ts'
import type { ReplicaOptions, SaslOptions } from '../replica-options.ts'

/** The outcome of one token. */
interface Attempt {
  /** The name for which it has tried a password, and the passwords if that is a stored user. */
  name?: string
  passwords?: readonly Password[] | undefined
  token?: Uint8Array | null
  identities?: readonly Identity[]
  failure?: string
  isOutdated?: (() => boolean) | undefined
}

export class SaslHandler {
  readonly #sasl: SaslOptions | undefined
  readonly #userSasl: ReplicaOptions['userSasl']
  readonly #logins: Logins
  readonly #delays: LoginDelays
  readonly #parkedAttempts = new WeakMap<ClientConnection, Attempt>()
  readonly #failureErr: number
  /** Null after the exchange has ended. */
  readonly #exchanges = new WeakMap<ClientConnection, SaslServer | null>()

  constructor(
    { sasl, userSasl, enforceAuthSchemes }: ReplicaOptions,
    logins: Logins,
    delays: LoginDelays,
  ) {
    this.#delays = delays
    this.#userSasl = userSasl
    this.#logins = logins
    this.#sasl = sasl
    if (enforceAuthSchemes.includes('sasl'))
      this.#failureErr = ErrorCode.SessionClosedRequireSaslAuth
    else this.#failureErr = sasl?.allowsFailedClients ? ErrorCode.Ok : ErrorCode.AuthFailed
  }

  /**
   * @param reader positioned at the body of the request
   * @returns undefined if the request has to be parked
   */
  evaluate(connection: ClientConnection, reader: JuteReader): SaslReply | undefined {
    const attempt = this.#parkedAttempts.get(connection) ?? this.#attempt(connection, reader)
    const hasWaited = this.#parkedAttempts.delete(connection)
    const { name, passwords, token = null, identities } = attempt
    const isWrong = attempt.failure !== undefined
    const isEnforced = this.#logins.policy.mode === 'enforce' || hasWaited
    // A client with another name goes on as it did before the server had users.
    if (isWrong && (passwords ?? this.#sasl) === undefined && !isEnforced)
      return { err: ErrorCode.Ok, token: null }
    if (name !== undefined && !this.#delays.admits(connection, { name, isWrong })) {
      this.#parkedAttempts.set(connection, attempt)
      return undefined
    }
    if (attempt.isOutdated?.() === true) attempt.failure = 'a reload has replaced the password'
    const failure = attempt.failure ?? (identities && this.#identify(connection, identities))
    // A stored user may have replaced the JAAS user during the wait.
    if (hasWaited) this.#logins.adopted(connection)
    if (failure === undefined) return { err: ErrorCode.Ok, token }
    const isKnown = passwords !== undefined || (name !== undefined && this.#isSuperName(name))
    this.#logins.failed(connection, 'sasl', isKnown ? name : undefined, identities)
    return { err: this.#failureErr, token: null, failure }
  }

  /** Releases the exchange of a closed connection. */
  forget(connection: ClientConnection): void {
    if (this.#exchanges.has(connection)) this.#end(connection)
  }

  #attempt(connection: ClientConnection, reader: JuteReader): Attempt {
    const attempt: Attempt = {}
    try {
      attempt.token = this.#step(connection, reader, attempt)
    } catch (error) {
      this.#end(connection)
      attempt.failure = error instanceof Error ? error.message : String(error)
    }
    return attempt
  }

  #step(connection: ClientConnection, reader: JuteReader, attempt: Attempt): Uint8Array | null {
    const sasl = this.#sasl
    let exchange = this.#exchanges.get(connection)
    if (exchange === null) throw new Error('the exchange on this connection has already ended')
    // A server without SASL answers with a null token, and the client continues unauthenticated.
    if ((exchange ?? sasl) === undefined && !this.#logins.policy.hasUsers) return null
    const token = reader.readBuffer() ?? new Uint8Array(0)
    exchange ??= this.#newExchange(token)
    if (exchange === undefined) return null
    this.#exchanges.set(connection, exchange)
    const step = exchange.evaluate(token, (name) => this.#keysOf(name, attempt))
    if (!step.isComplete) return step.token
    this.#end(connection)
    const id = step.authorizationId
    const { name, passwords } = attempt
    const identities = [{ scheme: 'sasl', id }]
    if (passwords !== undefined) identities.push(userIdentity(name!, passwords[step.keyIndex!]!))
    else if (sasl?.superUsers.includes(id) === true) identities.push(superIdentity)
    attempt.identities = identities
    attempt.isOutdated = step.isOutdated
    return step.token
  }

  /** @returns why the connection cannot have the identities, if so */
  #identify(connection: ClientConnection, identities: readonly Identity[]): string | undefined {
    if (this.#logins.isRevoked(identities)) return 'the identity has been revoked'
    const isAdded = identities.every((it) => connection.addIdentity(it))
    return isAdded ? undefined : 'the connection has too many identities'
  }

  /** Only DIGEST-MD5 begins with an empty token. */
  #newExchange(token: Uint8Array): SaslServer | undefined {
    const lacksDigest = this.#sasl === undefined || this.#sasl.usesKerberos === true
    const isForUsers = lacksDigest && token.length === 0 && this.#logins.policy.hasUsers
    return ((isForUsers ? this.#userSasl : undefined) ?? this.#sasl)?.newExchange()
  }

  #keysOf(name: string, attempt: Attempt): readonly string[] | undefined {
    attempt.name = name
    attempt.passwords = this.#isSuperName(name) ? undefined : this.#logins.passwordsOf(name)
    return attempt.passwords?.map(({ saslKey }) => saslKey)
  }

  #isSuperName(name: string): boolean {
    return name === 'super' || this.#sasl?.superUsers.includes(name) === true
  }

  #end(connection: ClientConnection): void {
    this.#exchanges.get(connection)?.dispose?.()
    this.#exchanges.set(connection, null)
  }
}
