/**
 * The SASL exchanges of the client connections. The driver supplies the mechanism.
 *
 * 1. A connection has one exchange. A token that arrives after it has succeeded or failed is a failure.
 * 2. A connection gains its `sasl` identity only when the mechanism reports completion.
 * 3. A stored user replaces the JAAS user of the same name, unless that is a superuser. It never becomes a superuser.
 */
import { ErrorCode, type JuteReader, type SaslServer } from '@quorate/protocol'
import { superIdentity } from '@quorate/tree'
import type { Logins } from '../access/logins.ts'
import { userIdentity } from '../access/access-policy.ts'
import type { Password } from '../access/access-rules.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { SaslReply } from '../connection/outstanding-requests.ts'
import type { ReplicaOptions, SaslOptions } from '../replica-options.ts'

/** The stored user that a token has named. */
interface Attempt {
  user?: { readonly name: string; readonly passwords: readonly Password[] }
  isThrottled?: boolean
}

export class SaslHandler {
  readonly #sasl: SaslOptions | undefined
  readonly #userSasl: ReplicaOptions['userSasl']
  readonly #logins: Logins
  readonly #failureErr: number
  /** Null after the exchange has ended. */
  readonly #exchanges = new WeakMap<ClientConnection, SaslServer | null>()

  constructor({ sasl, userSasl, enforceAuthSchemes }: ReplicaOptions, logins: Logins) {
    this.#userSasl = userSasl
    this.#logins = logins
    this.#sasl = sasl
    if (enforceAuthSchemes.includes('sasl'))
      this.#failureErr = ErrorCode.SessionClosedRequireSaslAuth
    else this.#failureErr = sasl?.allowsFailedClients ? ErrorCode.Ok : ErrorCode.AuthFailed
  }

  /** @param reader positioned at the body of the request */
  evaluate(connection: ClientConnection, reader: JuteReader): SaslReply {
    const attempt: Attempt = {}
    try {
      return { err: ErrorCode.Ok, token: this.#step(connection, reader, attempt) }
    } catch (error) {
      this.#end(connection)
      if (attempt.isThrottled === true) return { err: ErrorCode.ThrottledOp, token: null }
      if (attempt.user !== undefined) this.#logins.failed(connection, attempt.user.name)
      // A client with another name goes on as it did before the server had users.
      else if (this.#sasl === undefined && this.#logins.policy.mode !== 'enforce')
        return { err: ErrorCode.Ok, token: null }
      const failure = error instanceof Error ? error.message : String(error)
      return { err: this.#failureErr, token: null, failure }
    }
  }

  /** Releases the exchange of a closed connection. */
  forget(connection: ClientConnection): void {
    if (this.#exchanges.has(connection)) this.#end(connection)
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
    const step = exchange.evaluate(token, (name) => this.#keysOf(connection, name, attempt))
    if (!step.isComplete) return step.token
    this.#end(connection)
    const id = step.authorizationId
    const { user } = attempt
    const isSuper = user === undefined && sasl?.superUsers.includes(id) === true
    if (!isSuper && this.#logins.isRevoked('sasl', id))
      throw new Error('the identity has been revoked')
    const identities = [{ scheme: 'sasl', id }]
    if (user !== undefined)
      identities.push(userIdentity(user.name, user.passwords[step.keyIndex!]!))
    if (!identities.every((it) => connection.addIdentity(it)))
      throw new Error('the connection has too many identities')
    if (isSuper) connection.addIdentity(superIdentity)
    return step.token
  }

  /** Only DIGEST-MD5 begins with an empty token. */
  #newExchange(token: Uint8Array): SaslServer | undefined {
    const lacksDigest = this.#sasl === undefined || this.#sasl.usesKerberos === true
    const isForUsers = lacksDigest && token.length === 0 && this.#logins.policy.hasUsers
    return ((isForUsers ? this.#userSasl : undefined) ?? this.#sasl)?.newExchange()
  }

  #keysOf(
    connection: ClientConnection,
    name: string,
    attempt: Attempt,
  ): readonly string[] | undefined {
    if (name === 'super' || this.#sasl?.superUsers.includes(name) === true) return undefined
    const passwords = this.#logins.passwordsFor(connection, name)
    attempt.isThrottled = passwords === 'throttled'
    if (passwords === 'throttled') return []
    if (passwords !== undefined) attempt.user = { name, passwords }
    return passwords?.map(({ saslKey }) => saslKey)
  }

  #end(connection: ClientConnection): void {
    this.#exchanges.get(connection)?.dispose?.()
    this.#exchanges.set(connection, null)
  }
}
