/** Decides what a request may do. Each check throws an {@link HttpError} if it fails. */
import { loginAdvice } from '@quorate/protocol/client/login-advice'
import { mayReadHistory } from '@quorate/replica/change-streams/serving/past-guard'
import type { ServerConfig } from '@quorate/config/server-config'
import { revealingWords } from '@quorate/server/four-letter-words/answer'
import { hasVerifiedLogin } from '@quorate/tree/acl/identity'
import type { FastifyRequest } from 'fastify'
import { HttpError } from '../http-error.ts'
import type { Authenticator } from './authenticator.ts'
import { mayBeForgedGet } from './browser-guards.ts'
import type { Credentials } from './credentials.ts'
import { isGranted, needsGrants } from './grants.ts'
import { loginRefusal, signInAdvice } from './login-advice.ts'

export type { Credentials } from './credentials.ts'

declare module 'fastify' {
  interface FastifyInstance {
    authenticator: Authenticator
  }
  interface FastifyContextConfig {
    /** Who may use the route. Default: `user`. */
    access?: 'public' | 'user' | 'administrator'
    /** Allows a method other than GET in read-only mode. */
    changesNothing?: boolean
  }
}

/** Applies the `config` of the request's route. It runs before the body is read. */
export async function checkRouteAccess(request: FastifyRequest): Promise<void> {
  if (request.is404) return
  await request.server.authenticator.admit(request.raw)
  const { access = 'user', changesNothing = false } = request.routeOptions.config
  if (access === 'user') requireUser(request)
  if (access === 'administrator') requireAdministrator(request)
  if (request.routeOptions.url!.startsWith('/v1/')) requireLoginIfExposed(request, authenticate)
  if (!isRead(request) && !changesNothing) requireWritable(request)
}

/** The credentials of a request, which may be anonymous. Refuses cross-site requests and unknown host names. */
export function authenticate(request: FastifyRequest): Credentials {
  return request.server.authenticator.authenticate(request.raw)
}

/** Requires credentials that the client port would admit. */
export function requireUser(request: FastifyRequest): Credentials {
  const credentials = authenticate(request)
  if (credentials.isAdministrator) return credentials
  const { context } = request.server.authenticator
  const { config } = context
  const schemes = config.enforceAuthSchemes
  if (
    schemes.length > 0 &&
    !credentials.identities.some(({ scheme }) => schemes.includes(scheme))
  ) {
    const advice = schemes.every((scheme) => scheme === 'sasl')
      ? 'HTTP does not offer it, so log in as an administrator.'
      : 'Log in first.'
    const message = `This server requires authentication with ${schemes.join(' or ')}. ${advice}`
    throw loginRefusal(context, 'AUTHENTICATION_REQUIRED', message)
  }
  if (credentials.certificateName === undefined && requiresCertificate(config)) {
    const message =
      'This server admits only clients with a certificate. Present one over HTTPS, or log in as an administrator. "quorate certificates --browser NAME" makes one for a browser.'
    throw loginRefusal(context, 'AUTHENTICATION_REQUIRED', message)
  }
  return credentials
}

/**
 * The admin port may be open to hosts that cannot reach the client port, and ZooKeeper shows them no nodes. The caller's address does not
 * count, because a sidecar or a forwarded port makes every caller look local.
 */
function requireLoginIfExposed(
  request: FastifyRequest,
  credentialsOf: (request: FastifyRequest) => Credentials,
): void {
  const { context } = request.server.authenticator
  if (!context.isExposed) return
  const { identities, digest } = credentialsOf(request)
  if (hasVerifiedLogin(identities)) return
  if (digest === undefined) {
    const message =
      'This admin server listens beyond loopback, so it needs a login as the administrator, as a stored user or with a client certificate.'
    throw loginRefusal(context, 'AUTHENTICATION_REQUIRED', message)
  }
  // A server that is still loading does not know the stored users.
  context.requireParts()
  const message =
    'The password is wrong, or the user is neither the administrator nor a stored user.'
  throw loginRefusal(context, 'AUTHENTICATION_FAILED', message)
}

/** Requires that the user's login is still valid, and that grants let it read these nodes. */
export function requireGrants(request: FastifyRequest, ...paths: readonly string[]): void {
  const { authenticator } = request.server
  const user = authenticator.reauthenticate(request.raw)
  requireLoginIfExposed(request, () => user)
  const path = paths.find((it) => !isGranted(authenticator.context, user, it))
  if (path === undefined) return
  const message = `Permission denied on ${path}: no grant covers it.`
  throw new HttpError(403, 'NO_AUTH', message, { details: { path } })
}

/** Whether the user may see the past: histories, deleted paths and ended sessions. */
export function maySeePast(request: FastifyRequest): boolean {
  const { config } = request.server.authenticator.context
  return mayReadHistory(config, requireUser(request).identities)
}

/** See {@link maySeePast}. @param what the subject of the refusal's sentence */
export function requirePastAccess(request: FastifyRequest, what: string): void {
  if (maySeePast(request)) return
  const problem = `${what} needs a verified login.`
  throw new HttpError(401, 'AUTHENTICATION_REQUIRED', `${problem} ${loginAdvice}`, {
    consoleMessage: `${problem} ${signInAdvice}`,
  })
}

/** Whether the four-letter word would show the user something about nodes for which it has no grant. */
export function bypassesGrants(request: FastifyRequest, word: string): boolean {
  const { context } = request.server.authenticator
  return revealingWords.has(word) && needsGrants(context, authenticate(request))
}

/** Whether the user may do what a four-letter word does on the client port, such as listing paths regardless of their ACLs. */
export function mayUseWord(request: FastifyRequest, word: string): boolean {
  if (bypassesGrants(request, word)) return false
  const words = request.server.authenticator.context.config.fourLetterWords
  return requireUser(request).isAdministrator || words === 'all' || words.has(word)
}

/** See {@link mayUseWord}. */
export function requireWordAccess(request: FastifyRequest, word: string): Credentials {
  if (mayUseWord(request, word)) return authenticate(request)
  throw notAdministrator(request, ` To allow all users, add ${word} to 4lw.commands.whitelist.`)
}

export function requireAdministrator(request: FastifyRequest): Credentials {
  const credentials = authenticate(request)
  if (credentials.isAdministrator) return credentials
  throw notAdministrator(request)
}

/** Refuses a change in read-only mode. Routes call it themselves only if they change something on GET. */
export function requireWritable(request: FastifyRequest): Credentials {
  const credentials = authenticate(request)
  if (request.server.authenticator.context.admin.isReadOnly) {
    const message = 'The admin server is read-only, because quorate.admin.readOnly is set.'
    throw new HttpError(403, 'ADMIN_READ_ONLY', message)
  }
  if (isRead(request) && mayBeForgedGet(request.headers)) {
    const message =
      'This request may come from another site. Send it with curl, or add the header "Authorization: ip".'
    throw new HttpError(403, 'CROSS_SITE_REQUEST', message)
  }
  return credentials
}

function isRead({ method }: FastifyRequest): boolean {
  return method === 'GET' || method === 'HEAD'
}

/** Whether every client port demands a certificate. The admin port must not be a way around that. */
function requiresCertificate({ clientTls }: ServerConfig): boolean {
  return clientTls?.clientPortMode === 'tls' && clientTls.tls.clientAuth === 'need'
}

function notAdministrator(request: FastifyRequest, alternative = ''): HttpError {
  const { context } = request.server.authenticator
  const message = `This request needs an administrator.${alternative}`
  const { digest, certificateName } = authenticate(request)
  const isAnonymous = (digest ?? certificateName ?? request.headers.authorization) === undefined
  const code = isAnonymous ? 'AUTHENTICATION_REQUIRED' : 'ADMINISTRATOR_REQUIRED'
  return loginRefusal(context, code, message)
}
