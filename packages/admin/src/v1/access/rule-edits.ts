/** The changes that an administrator can make to the rules. Each may run several times, and its result is validated when it is stored. */
import { isAtOrBelow } from '@quorate/protocol/client/path-relations'
import {
  accessCountsMax,
  type AccessRules,
  type Grant,
  type Password,
  type User,
} from '@quorate/replica/access/access-rules'
import { HttpError } from '../../http-error.ts'
import { withStraysNamed } from '../client/stray-characters.ts'
import type { GrantKey } from '../contract/access.ts'
import { changedMeanwhile, type EntryKind, replaceEntry } from '../replacement.ts'
import { spellingWarning } from '../traffic/subject-check.ts'
import { sharedParentsOf } from './shared-parents.ts'

export interface Edit extends Partial<AccessRules> {
  /** For the reply and the logs. */
  readonly message: string
  readonly warnings?: readonly (string | false | undefined)[]
  /** Created after the change, if they are missing. */
  readonly parents?: readonly string[]
  /** The arguments of the commands that give the affected clients their access back. */
  readonly undo?: string[][]
}

export interface Rotation {
  readonly password: Password
  readonly keepOldMs: number
  readonly wallMs: number
}

const oldPassword = ['--password-file', 'OLD_PASSWORD_FILE']

const grantKind: EntryKind<Grant> = {
  keyOf: ({ subject, path }) => `${path}\0${subject}`,
  nameOf: () => 'this grant',
  isSame: (grant, other) => grant.allow === other.allow,
  obstacleOf: ({ subject, path, allow }) =>
    `${subject} already has ${allow} on ${withStraysNamed(path)}${allow === 'write' ? ', which includes read' : ''}. To alter that, change the existing grant.`,
}

export function invalid(message: string): HttpError {
  return new HttpError(400, 'ACCESS_INVALID', message)
}

/** A bare name is a user's. @throws HttpError, without repeating what may be a password */
export function fullSubject(text: string): string {
  if (/^(?:everyone$|(?:user|role):[^:]*$|(?:x509|sasl|ip):)/.test(text)) return text
  if (!text.includes(':')) return `user:${text}`
  throw invalid(
    'Invalid subject; expected the name of a user without a password, role:NAME, x509:SUBJECT, sasl:PRINCIPAL, ip:RANGE or everyone.',
  )
}

/** It can be repeated with the same password and roles, as after a lost reply. */
export function addUser(
  rules: AccessRules,
  { name, roles }: Pick<User, 'name' | 'roles'>,
  password: Password,
): Edit {
  const user = { name, roles: [...new Set(roles)], passwords: [password], digests: [] }
  const known = rules.users.find((it) => it.name === name)
  if (
    known &&
    (known.passwords[0]?.digest !== password.digest || rolesText(known) !== rolesText(user))
  ) {
    const message = `The user ${name} already exists. Rotate its password, or change its roles.`
    throw new HttpError(409, 'USER_EXISTS', message)
  }
  return {
    users: known ? rules.users : [...rules.users, user],
    revocations: rules.revocations.filter((it) => it !== `user:${name}`),
    message: `Added the user ${name}${roles.length > 0 ? `, with ${rolesText(user)}` : ''}.`,
    warnings: [
      rules.revocations.includes(`user:${name}`) && `This lifts the revocation of ${name}.`,
    ],
    undo: [['users', 'rotate', name, ...oldPassword]],
  }
}

export function changeUser(
  rules: AccessRules,
  name: string,
  roles: readonly string[] | undefined,
  rotation: Rotation | undefined,
): Edit {
  const known = requireUser(rules, name)
  const rotated = rotation && rotate(known, rotation)
  const user = { ...(rotated?.user ?? known), roles: [...new Set(roles ?? known.roles)] }
  return {
    users: rules.users.map((it) => (it === known ? user : it)),
    message: [rotated?.message, roles && `The user ${name} now has ${rolesText(user)}.`]
      .join(' ')
      .trim(),
    warnings: [...(rotated?.warnings ?? []), revokedWarning(rules, `user:${name}`)],
    undo: [
      // Some clients may have the new password by then.
      rotation && ['users', 'rotate', name, ...oldPassword, '--keep-old', '1h'],
      roles && ['users', 'roles', name, ...(known.roles.length > 0 ? known.roles : ['--none'])],
    ].filter((it) => it !== undefined),
  }
}

/** @param accepted the sets of roles that the caller expects */
export function requireRoles(
  rules: AccessRules,
  name: string,
  accepted: readonly (readonly string[])[],
): void {
  const present = rolesText(requireUser(rules, name))
  if (!accepted.some((roles) => rolesText({ roles: [...new Set(roles)] }) === present))
    throw changedMeanwhile(`the roles of ${name}`)
}

function rotate(
  user: User,
  { password, keepOldMs, wallMs }: Rotation,
): Edit & { readonly user: User } {
  const { name } = user
  const [current, previous] = user.passwords.filter(({ untilMs = Infinity }) => untilMs > wallMs)
  const isSame = current?.digest === password.digest
  if (isSame && (previous === undefined || keepOldMs > 0))
    return { user, message: `The user ${name} already has this password.` }
  // The connections of a password stay open as long as it keeps its tag.
  const isRollback = previous?.digest === password.digest
  const untilMs = wallMs + keepOldMs
  const { tag } = [current, previous].find((it) => it?.digest === password.digest) ?? password
  const passwords = [{ ...password, tag }]
  if (current && keepOldMs > 0) passwords.push({ ...current, untilMs })
  const all = new Set([...user.digests, ...user.passwords.map(({ digest }) => digest).toReversed()])
  const digests = [...all].filter((it) => !passwords.some(({ digest }) => digest === it))
  // The first password has probably created the application's long-lived nodes.
  const forgotten = digests.splice(1, digests.length - accessCountsMax.digests)
  const end = keepOldMs > 0 ? `is valid until ${new Date(untilMs).toISOString()}` : 'has ended'
  return {
    user: { ...user, passwords, digests },
    message: `${isSame ? 'Kept' : 'Changed'} the password of ${name}. The old one ${end}.`,
    warnings: [
      previous &&
        !isRollback &&
        !isSame &&
        'The password that the previous rotation kept has ended early.',
      forgotten.length > 0 &&
        `Digest ACLs match only the first and the last ${accessCountsMax.digests - 1} of the ended passwords of ${name}. Set the ACLs that name another one again.`,
    ],
  }
}

export function removeUser(rules: AccessRules, name: string): Edit {
  // A removal can be repeated, as after a lost reply.
  if (!rules.revocations.includes(`user:${name}`)) requireUser(rules, name)
  const {
    roles = [],
    passwords = [],
    digests = [],
  } = rules.users.find((it) => it.name === name) ?? {}
  return {
    ...revoke(rules, `user:${name}`),
    users: rules.users.filter((it) => it.name !== name),
    grants: rules.grants.filter(({ subject }) => subject !== `user:${name}`),
    message: `Removed the user ${name} and its grants, and revoked the name.`,
    warnings: [
      passwords.length + digests.length > 1 &&
        `If you add ${name} again, digest ACLs that name its earlier passwords match only once you have rotated through them. "quorate users revoke" keeps them.`,
    ],
    undo: [
      ['users', 'add', name, ...oldPassword, ...roles.flatMap((it) => ['--role', it])],
      ...additionsOf(rules, { subject: `user:${name}` }),
    ],
  }
}

export function revoke(rules: AccessRules, subject: string): Edit {
  const isNew = !rules.revocations.includes(subject)
  return {
    revocations: isNew ? [...rules.revocations, subject] : rules.revocations,
    message: `Revoked ${subject}.`,
    undo: [['users', 'restore', subject]],
    warnings: [
      spellingWarning(subject),
      isNew && isMissingUser(rules, subject) && `There is no ${subject}. Check the name.`,
    ],
  }
}

export function restore(rules: AccessRules, subject: string): Edit {
  if (!rules.revocations.includes(subject))
    throw new HttpError(
      404,
      'NO_REVOCATION',
      `${subject} is not revoked. Name it exactly as the list of users does.`,
    )
  return {
    revocations: rules.revocations.filter((it) => it !== subject),
    message: `Lifted the revocation of ${subject}.`,
    warnings: [
      isMissingUser(rules, subject) &&
        `There is no ${subject}, so the digest scheme accepts any password for the name.`,
    ],
  }
}

/** @param replaces see `Replacement`. Write includes read, so it can be added in place of it. */
export function addGrant(rules: AccessRules, grant: Grant, replaces?: Grant | null): Edit {
  const { subject, path, allow } = grant
  if (subject.startsWith('user:')) requireUser(rules, subject.slice(5))
  const isUnusedRole =
    subject.startsWith('role:') &&
    !rules.users.some(({ roles }) => roles.includes(subject.slice(5)))
  const { entries: grants, replaced } = replaceEntry(rules.grants, grantKind, {
    entry: grant,
    replaces: replaces ?? (allow === 'write' ? undefined : replaces),
  })
  const isMoved = replaced && grantKind.keyOf(replaced) !== grantKind.keyOf(grant)
  return {
    grants,
    message: `Granted ${accessText(grant)}${isMoved ? `, in place of ${accessText(replaced)}` : ''}.`,
    undo: additionsOf(rules, replaced ?? grant),
    parents: sharedParentsOf(grant, rules.grants),
    warnings: [
      replaces === undefined &&
        replaced?.allow === 'write' &&
        allow === 'read' &&
        `This replaces the write grant that ${subject} had on that path.`,
      spellingWarning(subject),
      revokedWarning(rules, subject),
      isUnusedRole && `No user has the role ${subject.slice(5)}.`,
      allow === 'write' &&
        isAtOrBelow(path, '/zookeeper') &&
        'Write access in /zookeeper can allow reconfig (/zookeeper/config) and changes to quotas (/zookeeper/quota). Give it only to operators.',
      path.includes('*') &&
        `${path} is matched literally. A grant covers its subtree without wildcards.`,
    ],
  }
}

export function removeGrant(rules: AccessRules, key: GrantKey): Edit {
  const grants = otherGrants(rules, key)
  const name = `grant of ${key.subject} on ${withStraysNamed(key.path)}`
  if (grants.length < rules.grants.length)
    return { grants, message: `Removed the ${name}.`, undo: additionsOf(rules, key) }
  throw new HttpError(
    404,
    'NO_GRANT',
    `There is no ${name}. Name it exactly as the list of grants does.`,
  )
}

function accessText({ subject, path, allow }: Grant): string {
  return `${allow} on ${withStraysNamed(path)} to ${withStraysNamed(subject)}`
}

/** The commands that add the subject's present grant on the path, or all its grants. */
function additionsOf({ grants }: AccessRules, key: Partial<GrantKey>): string[][] {
  return grants
    .filter(({ subject, path }) => subject === key.subject && path === (key.path ?? path))
    .map(({ subject, path, allow }) => ['grants', 'add', subject, path, '--allow', allow])
}

function otherGrants({ grants }: AccessRules, { subject, path }: GrantKey): Grant[] {
  return grants.filter((it) => it.subject !== subject || it.path !== path)
}

function requireUser({ users }: AccessRules, name: string): User {
  const user = users.find((it) => it.name === name)
  if (user !== undefined) return user
  const message = `There is no user "${name.replace(/:.*/s, ':…')}". Check the name, or add the user first.`
  throw new HttpError(404, 'NO_USER', message)
}

function isMissingUser({ users }: AccessRules, subject: string): boolean {
  return subject.startsWith('user:') && !users.some(({ name }) => name === subject.slice(5))
}

function revokedWarning({ revocations }: AccessRules, subject: string): string | false {
  return (
    revocations.includes(subject) &&
    `${subject} is revoked, and cannot log in until it is restored.`
  )
}

function rolesText({ roles }: Pick<User, 'roles'>): string {
  return roles.length === 0
    ? 'no roles'
    : `the role${roles.length > 1 ? 's' : ''} ${roles.toSorted().join(', ')}`
}
