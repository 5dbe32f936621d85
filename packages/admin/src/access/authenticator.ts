/** Turns a request into credentials, after the checks that apply to all of them. */
import type { IncomingMessage } from 'node:http'
import { type DigestHash, digestIdBy } from '@quorate/protocol/client/digest-auth'
import { replicaOptionsOf } from '@quorate/server/lifecycle/server-options'
import type { AdminContext } from '../admin-context.ts'
import { HttpError } from '../http-error.ts'
import { certificateNameOf } from '../listener/https.ts'
import { hostPatternsOf, isAllowedHost, isCrossSite } from './browser-guards.ts'
import { clientAddressOf } from './client-address.ts'
import {
  type Credentials,
  credentialsOf,
  parseAuthorization,
  type PresentedCredentials,
} from './credentials.ts'
import { checkLogin } from './grants.ts'
import { HttpLogins } from './http-logins.ts'

export class Authenticator {
  readonly context: AdminContext
  readonly logins: HttpLogins
  readonly #digestHash: DigestHash
  readonly #hostPatterns: readonly string[]
  readonly #credentialsByRequest = new WeakMap<IncomingMessage, Credentials>()

  constructor(context: AdminContext) {
    this.context = context
    this.logins = new HttpLogins(context)
    this.#digestHash = replicaOptionsOf(context.config).digestHash
    this.#hostPatterns = hostPatternsOf(context.config, context.admin)
  }

  /** Waits until the request's password may be checked. Call it before anything else. @throws HttpError */
  async admit(request: IncomingMessage): Promise<void> {
    if (request.headers.authorization === undefined) return
    let presented
    try {
      presented = this.#presented(request)
    } catch {
      // A route that needs credentials gets the same error from `authenticate`.
      return
    }
    const { address, digest } = presented
    if (digest !== undefined)
      await this.logins.admit(request, address, digestIdBy(this.#digestHash, digest))
  }

  /** @throws HttpError */
  authenticate(request: IncomingMessage): Credentials {
    const credentials = this.#credentialsByRequest.get(request) ?? this.#check(request)
    this.#credentialsByRequest.set(request, credentials)
    return credentials
  }

  /** Checks the credentials of a request against the current users. @throws HttpError */
  reauthenticate(request: IncomingMessage): Credentials {
    return this.#checkLogin(this.authenticate(request))
  }

  #presented(request: IncomingMessage): PresentedCredentials {
    const { config, admin } = this.context
    const { headers, socket } = request
    if (isCrossSite(headers)) {
      const message = 'Requests from other sites are refused. Open this address directly.'
      throw new HttpError(403, 'CROSS_SITE_REQUEST', message)
    }
    // Over HTTPS, the browser has already matched the name against the server's certificate.
    if (!('encrypted' in socket) && !isAllowedHost(headers.host, this.#hostPatterns)) {
      const message = `This server is not known as ${JSON.stringify(headers.host?.slice(0, 260))}. Use its IP address, or add the name to quorate.admin.allowedHosts.`
      throw new HttpError(403, 'HOST_NOT_ALLOWED', message)
    }
    const address = clientAddressOf(request, admin.usesForwardedFor)
    const certificateName = admin.https?.identifiesClients ? certificateNameOf(socket) : undefined
    const available = { digest: config.isDigestAuthEnabled, x509: certificateName !== undefined }
    const digest =
      headers.authorization === undefined
        ? undefined
        : parseAuthorization(headers.authorization, available)
    return { address, digest, certificateName }
  }

  #check(request: IncomingMessage): Credentials {
    const superusers = {
      superDigest: this.context.superDigest(),
      x509SuperUser: this.context.config.x509SuperUser,
    }
    const presented = this.#presented(request)
    return this.#checkLogin(credentialsOf(presented, superusers, this.#digestHash))
  }

  #checkLogin(credentials: Credentials): Credentials {
    const checked = checkLogin(this.context, credentials)
    if (checked instanceof HttpError) throw checked
    return checked
  }
}
