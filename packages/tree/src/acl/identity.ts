/**
 * The identities of a client connection. A connection starts with its peer's address and gains identities as it authenticates. They belong
 * to the connection, not to the session.
 */
import type { Id } from '@quorate/protocol/client/acl'
import { parsePeerAddress } from './ip-match.ts'

/** A scheme and the client's id in that scheme, such as `digest` and `bob:hash`, or `ip` and `10.0.0.1`. */
export type Identity = Id

/** Passes every ACL check. */
export const superIdentity: Identity = { scheme: 'super', id: '' }

/** The superuser identity of a server's own cluster agent. No authentication scheme grants it. */
export const agentIdentity: Identity = { scheme: 'super', id: 'cluster-agent' }

/** The scheme of a stored user whose password has been checked. Its id is `name:tag`, and no ACL can name it. */
export const userScheme = 'user'

/** The id without the part that depends on a password. */
export function identityName({ scheme, id }: Identity): string {
  return scheme === 'digest' || scheme === userScheme ? id.split(':', 1)[0]! : id
}

/** The identities as they are shown to people: without hashes, and each once. */
export function shownIdentities(identities: readonly Identity[]): Identity[] {
  const shown = identities.map((it) => ({ scheme: it.scheme, id: identityName(it) }))
  if (!shown.some(({ scheme }) => scheme === userScheme)) return shown
  // A user has one digest identity for each of its passwords.
  return [...new Map(shown.map((it) => [`${it.scheme}:${it.id}`, it])).values()]
}

/** Who a client has logged in as, such as `digest:bob`. Limits name clients in this way. */
export function loginNames(identities: readonly Identity[]): string[] {
  return shownIdentities(identities)
    .filter((it) => isAuthenticated(it) || it.scheme === userScheme)
    .map(({ scheme, id }) => `${scheme}:${id}`)
}

/** A client chooses the number and the length of its logins, and reports must stay small. */
const reportedLoginsMax = 4
const reportedLoginLengthMax = 256

/** The first {@link loginNames}, for the reports of traffic and of sessions. */
export function reportedLogins(identities: readonly Identity[]): string[] {
  return loginNames(identities)
    .slice(0, reportedLoginsMax)
    .map((it) => it.slice(0, reportedLoginLengthMax))
}

/** An address that matches needs no reformatting: it is either already in Java's format or invalid. */
const plainIpv4 = /^(?:(?:0|[1-9]\d{0,2})\.){3}(?:0|[1-9]\d{0,2})$/

const authenticatedSchemes: ReadonlySet<string> = new Set(['digest', 'sasl', 'x509'])

/** Whether the client proved this identity with a secret. */
export function isAuthenticated(identity: Identity): boolean {
  return authenticatedSchemes.has(identity.scheme)
}

export function isSuper(identities: readonly Identity[]): boolean {
  return identities.some((identity) => identity.scheme === superIdentity.scheme)
}

const verifiedSchemes: ReadonlySet<string> = new Set([
  superIdentity.scheme,
  userScheme,
  'sasl',
  'x509',
])

/** Whether the server has checked who the client is. A `digest` identity is no proof of that, because anyone can make one up. */
export function hasVerifiedLogin(identities: readonly Identity[]): boolean {
  return identities.some(({ scheme }) => verifiedSchemes.has(scheme))
}

export function isAgent(identities: readonly Identity[]): boolean {
  return identities.some(
    ({ scheme, id }) => scheme === agentIdentity.scheme && id === agentIdentity.id,
  )
}

/** The total length of all schemes and ids, in characters. */
export function identitiesLength(identities: readonly Identity[]): number {
  return identities.reduce((sum, { scheme, id }) => sum + scheme.length + id.length, 0)
}

/**
 * The `ip` identity that every connection has, in Java's address format: IPv6 with all eight groups, and IPv4-mapped addresses as IPv4.
 * Text that is not a valid address is kept unchanged, and no ACL matches it.
 */
export function ipIdentity(remoteAddress: string): Identity {
  if (plainIpv4.test(remoteAddress)) return { scheme: 'ip', id: remoteAddress }
  return {
    scheme: 'ip',
    id: parsePeerAddress(remoteAddress)?.toNormalizedString() ?? remoteAddress,
  }
}

/**
 * What `auth` in an ACL stands for. A user's `digest` identities that a connection gained after the `user` identity are those of later
 * passwords. They match ACLs, but are not written into any, where the holder of the old password could read them.
 * @param identities the newest first
 */
export function creatorIdentities(identities: readonly Identity[]): Identity[] {
  if (!identities.some(({ scheme }) => scheme === userScheme))
    return identities.filter(isAuthenticated)
  const users = new Set<string>()
  const presented = new Set<string>()
  const isOwn = (identity: Identity): boolean => {
    const name = identityName(identity)
    if (identity.scheme === userScheme) users.add(name)
    if (identity.scheme !== 'digest') return isAuthenticated(identity)
    // After a SASL login, the presented digest follows the `user` identity too.
    if (users.has(name) && presented.has(name)) return false
    presented.add(name)
    return true
  }
  return identities.toReversed().filter(isOwn).toReversed()
}
