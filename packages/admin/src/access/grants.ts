/** Applies the stored users and grants to what the admin server does outside a ZooKeeper session. */
import type { AccessPolicy } from '@quorate/replica/access/access-policy'
import { accessPath, type Grant } from '@quorate/replica/access/access-rules'
import { Right } from '@quorate/replica/access/grant-tree'
import { absent } from '@quorate/tree/store/node-store'
import { userScheme } from '@quorate/tree/acl/identity'
import type { AdminContext } from '../admin-context.ts'
import { HttpError } from '../http-error.ts'
import type { Credentials } from './credentials.ts'

/**
 * Checks the password and the revocations, and adds the identities of a stored user. The result can be checked again later.
 * @returns the refusal, if there is one. An administrator is never refused.
 */
export function checkLogin(context: AdminContext, user: Credentials): Credentials | HttpError {
  if ((user.digest ?? user.certificateName) === undefined) return user
  const policy = policyOf(context)
  const isRevoked = (identities: Credentials['identities']): boolean =>
    policy !== undefined && policy.revokedAmong(identities, Date.now()).length > 0
  if (user.isAdministrator) {
    const { certificateName: id = '' } = user
    // A session with a revoked certificate would be closed before it could send the administrator's password.
    const isIgnored = id !== context.config.x509SuperUser && isRevoked([{ scheme: 'x509', id }])
    return isIgnored ? { ...user, certificateName: undefined } : user
  }
  if (awaitsRules(context)) {
    const message =
      'This server cannot check logins until it has joined a quorum. Use another server, or log in as an administrator.'
    return new HttpError(503, 'SERVER_STARTING', message, { retryAfterSeconds: 1 })
  }
  if (policy === undefined) return user
  // The first digest identity is the presented one.
  const presented = user.identities.find(({ scheme }) => scheme === 'digest')
  const login = presented === undefined ? [] : policy.digestLogin(presented.id, Date.now())
  const rest = user.identities.filter(({ scheme }) => scheme !== 'digest' && scheme !== userScheme)
  if (login !== undefined && !isRevoked(rest)) return { ...user, identities: [...rest, ...login] }
  const message = 'The password is wrong, or the user or certificate has been revoked.'
  return new HttpError(401, 'AUTHENTICATION_FAILED', message)
}

/** Whether the user may see only the nodes for which it has a grant. */
export function needsGrants(context: AdminContext, user: Credentials): boolean {
  return !user.isAdministrator && (policyOf(context)?.mode === 'enforce' || awaitsRules(context))
}

/** Whether grants give the user the right on the node. Its ACL may still forbid that. */
export function isGranted(
  context: AdminContext,
  user: Credentials,
  path: string,
  right: Right = Right.read,
): boolean {
  if (!needsGrants(context, user)) return true
  return policyOf(context)?.allows(user.identities, right, path) === true
}

/** The user's strongest grant on each path, sorted by path. */
export function grantsOf(context: AdminContext, user: Credentials): Omit<Grant, 'subject'>[] {
  const policy = policyOf(context)
  const subjects = new Set(policy?.subjectsOf(user.identities))
  const allowByPath = new Map<string, Grant['allow']>()
  for (const { subject, path, allow } of policy?.rules.grants ?? [])
    if (subjects.has(subject) && allowByPath.get(path) !== 'write') allowByPath.set(path, allow)
  return [...allowByPath.keys()].toSorted().map((path) => ({ path, allow: allowByPath.get(path)! }))
}

/** Undefined while the server loads its data, when no route has any to show. */
function policyOf(context: AdminContext): AccessPolicy | undefined {
  return context.parts()?.core.inspection.access.policy
}

/** Whether the server has stored rules, but has not served since it started, so that they may be long out of date. */
function awaitsRules(context: AdminContext): boolean {
  const replica = context.parts()?.core.inspection.replica
  if (replica === undefined || replica.inspection.access.isKnown) return false
  const path = Buffer.from(accessPath)
  return replica.tree.znodes.find(path, 0, path.length) !== absent
}
