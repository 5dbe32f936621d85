/**
 * The users, grants and revocations that an administrator has set, as they are stored in one znode: {@link AccessRules} as JSON, with
 * `"version": 1`. A later release that restricts access to present nodes must raise the version, because unknown fields are ignored.
 */
import type { Acl } from '@quorate/protocol/client/acl'
import { pathProblem } from '@quorate/protocol/client/path'
import { utf8Length } from '@quorate/protocol/platform/utf8'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { CodedError } from '@quorate/protocol/platform/coded-error'
import { parseIpNetwork } from '@quorate/tree/acl/ip-match'
import { fieldsOf, shown, subjectLengthMax } from '../admission/limits.ts'

/** Only a superuser may write this node, and only a server's own agent may read its value. */
export const accessPath = '/zookeeper/cluster/access'
/** Permits nothing, also on a member that does not know the node. */
export const accessAcl: readonly Acl[] = [{ perms: 0, id: { scheme: 'world', id: 'anyone' } }]
export const accessBytesMax = 900_000
/** The most entries of each list. */
export const accessCountsMax = {
  users: 2_000,
  grants: 5_000,
  revocations: 2_000,
  roles: 32,
  passwords: 2,
  digests: 64,
  ended: 256,
  cuts: 128,
} as const

export const accessModes = ['off', 'report', 'enforce'] as const
export type AccessMode = (typeof accessModes)[number]
export const grantLevels = ['read', 'write'] as const
export type GrantLevel = (typeof grantLevels)[number]

export interface AccessRules {
  readonly mode: AccessMode
  readonly users: readonly User[]
  readonly grants: readonly Grant[]
  /** The `user:`, `x509:` and `sasl:` subjects that cannot log in, in any mode. */
  readonly revocations: readonly string[]
  /** Its version also covers the fields named `since`. They hold the starts of `GrantStarts`, and a missing one is 0. */
  readonly starts?: {
    readonly version: 1
    /** When enforcement ended. */
    readonly openSince: Zxid
    /** The latest ones. They keep a reader's own past readable, as after a move to another role. */
    readonly ended: readonly Period[]
    readonly cuts: readonly StartsCut[]
  }
}

/** When a subject had a grant on a path, or a user had a `role:NAME`. */
export interface Period {
  readonly subject: string
  readonly target: string
  readonly since: Zxid
  readonly until: Zxid
}

/** One moment in the histories of all groups. */
export interface HistoryCut {
  /** By group, with 0 for the root group or an unpartitioned tree. For a group that has not answered it is −1, and the time applies. */
  readonly zxids: Readonly<Record<number, Zxid>>
  readonly timeMs: number
}

/** Places the starts from `fromZxid` up to its own root zxid in the data groups. */
export type StartsCut = HistoryCut & { readonly fromZxid: Zxid }

export interface User {
  readonly name: string
  readonly roles: readonly string[]
  /** The current one, and then the previous one during a rotation. */
  readonly passwords: readonly Password[]
  /** The `digest` identities of earlier passwords. A login gets them too, so the ACLs that name them keep matching. */
  readonly digests: readonly string[]
  /** Since when it has had each `role:NAME`. */
  readonly since?: Readonly<Record<string, Zxid>>
}

export interface Password {
  /** Random, and not secret. A connection's identity names it, so that the connection ends with the password. */
  readonly tag: string
  /** Its `digest` identity, `name:hash`. */
  readonly digest: string
  /** The key of SASL DIGEST-MD5, in hexadecimal digits. It is as secret as the password. */
  readonly saslKey: string
  /** When it ends, in milliseconds since 1970. */
  readonly untilMs?: number | undefined
}

/** No two grants have the same subject and path. */
export interface Grant {
  /** `user:NAME`, `role:NAME`, `x509:SUBJECT`, `sasl:PRINCIPAL`, `ip:RANGE` or `everyone`. */
  readonly subject: string
  /** The root of the subtree. */
  readonly path: string
  /** `write` includes `read`. */
  readonly allow: GrantLevel
  readonly since?: Zxid
}

export const noRules: AccessRules = { mode: 'off', users: [], grants: [], revocations: [] }

/** Stands for stored rules that cannot be read, and admits only superusers. */
export const unreadableRules: AccessRules = { ...noRules, mode: 'enforce' }

export type AccessErrorCode =
  /** A user, grant or revocation is invalid, or there are too many. */
  | 'ACCESS_INVALID'
  /** The stored users and grants are damaged, or a later release wrote them. Upgrade, or delete `/zookeeper/cluster/access` as a superuser. */
  | 'ACCESS_UNREADABLE'

export class AccessError extends CodedError<AccessErrorCode> {
  override readonly name = 'AccessError'
}

/**
 * @param roomBytes beyond this, the ended periods are left out, so that a removal always frees space
 * @throws AccessError ACCESS_INVALID
 */
export function formatAccess(rules: AccessRules, roomBytes: number = accessBytesMax): string {
  const text = JSON.stringify({ version: 1, ...checkedRules({ ...rules }) })
  const length = utf8Length(text)
  if (length > Math.min(roomBytes, accessBytesMax) && rules.starts?.ended.length)
    return formatAccess({ ...rules, starts: { ...rules.starts, ended: [] } })
  if (length <= accessBytesMax) return text
  throw invalid(`The users and grants take ${length} bytes; at most ${accessBytesMax} are allowed.`)
}

/** @throws AccessError ACCESS_UNREADABLE, without a cause, because that could quote a verifier */
export function parseAccess(text: string): AccessRules {
  try {
    const fields = fieldsOf(JSON.parse(text))
    if (fields['version'] === 1) return checkedRules(fields)
    throw invalid(`The format version is ${shown(fields['version'])}; expected 1.`)
  } catch (error) {
    const reason = error instanceof AccessError ? error.message : 'It is not valid JSON.'
    const message = `Cannot read ${accessPath}. ${reason} Upgrade this server, or delete the node as a superuser.`
    throw new AccessError('ACCESS_UNREADABLE', message)
  }
}

/** Drops the SASL keys of the passwords that have ended. Their `digest` identities stay, because ACLs may name them. */
export function withoutEndedKeys(rules: AccessRules, wallMs: number): AccessRules {
  const users = rules.users.map((user): User => {
    const [current, old] = user.passwords
    if (current === undefined || old?.untilMs === undefined || old.untilMs > wallMs) return user
    const digests = [...new Set([...user.digests, old.digest])]
    if (digests.length <= accessCountsMax.digests) return { ...user, passwords: [current], digests }
    // Only a rotation may forget a digest, because it warns. The format needs a key, and a member with a slow clock would accept a constant.
    return { ...user, passwords: [current, { ...old, saslKey: current.saslKey }] }
  })
  return { ...rules, users }
}

const namePattern = /^\w[\w.@-]{0,63}$/
const expectedName = 'at most 64 letters, digits, and the characters _ . @ -'
/** Apache ZooKeeper lets the SASL user `super` match every `sasl` ACL. */
const reservedNames: ReadonlySet<string> = new Set(['admin', 'super', 'everyone'])

function checkedRules(fields: Record<string, unknown>): AccessRules {
  const rules = {
    mode: oneOf('mode', fields['mode'], accessModes),
    users: checkedList('users', fields, checkedUser, ({ name }) => name),
    grants: checkedList('grants', fields, checkedGrant, (it) => `${it.path}\0${it.subject}`),
    revocations: checkedList('revocations', fields, checkedRevocation, String),
  }
  const starts = fieldsOf(fields['starts'] ?? { version: 1, openSince: 0, ended: [], cuts: [] })
  if (starts['version'] !== 1)
    throw invalid(`The version of the starts is ${shown(starts['version'])}; expected 1.`)
  const openSince = checkedStart(starts['openSince'])
  const cuts = checkedList('cuts', starts, checkedCut, (it) => it)
  const ended = checkedList('ended', starts, checkedPeriod, (it) => it)
  const isUsed =
    openSince + ended.length > 0 || [...rules.users, ...rules.grants].some((it) => 'since' in it)
  return isUsed ? { ...rules, starts: { version: 1, openSince, ended, cuts } } : rules
}

function checkedPeriod(value: unknown): Period {
  const { subject, target, since, until } = fieldsOf(value)
  if (typeof subject !== 'string' || typeof target !== 'string')
    throw invalid('An ended grant is damaged.')
  return { subject, target, since: checkedStart(since), until: checkedStart(until) }
}

function checkedCut(value: unknown): StartsCut {
  const { fromZxid, timeMs, zxids } = fieldsOf(value)
  const byGroup = Object.fromEntries(checkedStarts(zxids))
  return { fromZxid: checkedStart(fromZxid), timeMs: checkedStart(timeMs), zxids: byGroup }
}

function checkedStarts(value: unknown): (readonly [string, Zxid])[] {
  return Object.entries(fieldsOf(value)).map(([key, it]) => [key, checkedStart(it)])
}

function checkedStart(value: unknown): number {
  if (Number.isSafeInteger(value)) return value as number
  throw invalid('The start of a grant is not an integer.')
}

const checkedRevocation = (it: unknown): string =>
  checkedText('identity', it, isLogin, 'user:NAME, x509:SUBJECT or sasl:PRINCIPAL')

function checkedUser(value: unknown): User {
  const fields = fieldsOf(value)
  const name = checkedText('user name', fields['name'], isName, expectedName)
  if (reservedNames.has(name)) throw invalid(`The user name ${name} is reserved. Choose another.`)
  const damaged = (): AccessError => invalid(`A password of the user ${name} is damaged.`)
  const secret = (it: unknown, pattern: RegExp, prefix = ''): string => {
    if (typeof it === 'string' && it.startsWith(prefix) && pattern.test(it)) return it
    throw damaged()
  }
  const checkedDigest = (it: unknown): string => secret(it, /^[^:]+:[\w+/=]{1,128}$/, `${name}:`)
  const checkedPassword = (it: unknown): Password => {
    const { tag, digest, saslKey, untilMs } = fieldsOf(it)
    if (untilMs !== undefined && !Number.isSafeInteger(untilMs)) throw damaged()
    return {
      tag: secret(tag, /^\w{1,32}$/),
      digest: checkedDigest(digest),
      saslKey: secret(saslKey, /^[\da-f]{32}$/),
      ...(typeof untilMs === 'number' && { untilMs }),
    }
  }
  const checkedRole = (it: unknown): string => checkedText('role', it, isName, expectedName)
  const since = checkedStarts(fields['since'] ?? {}).filter(([, it]) => it > 0)
  return {
    name,
    roles: checkedList('roles', fields, checkedRole, String),
    passwords: checkedList('passwords', fields, checkedPassword, ({ tag }) => tag),
    digests: checkedList('digests', fields, checkedDigest, String),
    ...(since.length > 0 && { since: Object.fromEntries(since) }),
  }
}

function checkedGrant(value: unknown): Grant {
  const { subject, path, allow, since = 0 } = fieldsOf(value)
  const subjects = 'user:NAME, role:NAME, x509:SUBJECT, sasl:PRINCIPAL, ip:RANGE or everyone'
  return {
    subject: checkedText('subject', subject, isSubject, subjects),
    path: checkedText(
      'path',
      path,
      isGrantable,
      'an absolute path such as /orders, of at most 32 levels',
    ),
    allow: oneOf('permission', allow, grantLevels),
    ...(since !== 0 && { since: checkedStart(since) }),
  }
}

export function isGrantable(path: string): boolean {
  return (
    path.length <= subjectLengthMax &&
    pathProblem(path) === undefined &&
    path.split('/').length <= 33
  )
}

export function isUserName(name: string): boolean {
  return isName(name) && !reservedNames.has(name)
}

function isName(text: string): boolean {
  return namePattern.test(text)
}

function isLogin(subject: string): boolean {
  return subject.startsWith('user:') ? isName(subject.slice(5)) : /^(?:sasl|x509):.+$/.test(subject)
}

function isSubject(subject: string): boolean {
  if (subject.startsWith('ip:')) return parseIpNetwork(subject.slice(3)) !== undefined
  if (subject.startsWith('role:')) return isName(subject.slice(5))
  return subject === 'everyone' || isLogin(subject)
}

function checkedText(
  name: string,
  value: unknown,
  isValid: (text: string) => boolean,
  expected: string,
): string {
  if (typeof value === 'string' && value.length <= subjectLengthMax && isValid(value)) return value
  // A mistaken `name:password` must not be repeated.
  const safe =
    typeof value === 'string'
      ? value.replace(/^(?!\/|ip:|(?:user|role|digest):[^:]*$)([^:]*:).+/s, '$1…')
      : null
  throw invalid(`Invalid ${name} ${shown(safe)}; expected ${expected}.`)
}

function oneOf<T extends string>(name: string, value: unknown, choices: readonly T[]): T {
  return checkedText(name, value, (it) => choices.includes(it as T), choices.join(' or ')) as T
}

function checkedList<T>(
  name: keyof typeof accessCountsMax,
  fields: Record<string, unknown>,
  checked: (value: unknown) => T,
  keyOf: (entry: T) => unknown,
): T[] {
  const values = fields[name]
  if (!Array.isArray(values)) throw invalid(`The list of ${name} is missing.`)
  if (values.length > accessCountsMax[name])
    throw invalid(
      `There are ${values.length} ${name}; at most ${accessCountsMax[name]} are allowed.`,
    )
  const entries = values.map((it) => checked(it))
  if (new Set(entries.map((it) => keyOf(it))).size < entries.length)
    throw invalid(`The list of ${name} has an entry twice.`)
  return entries
}

function invalid(message: string): AccessError {
  return new AccessError('ACCESS_INVALID', message)
}
