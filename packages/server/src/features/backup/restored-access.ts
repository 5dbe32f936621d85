/**
 * Chooses the users and grants of a restored state, and describes the choice (ADR 102).
 *
 * 1. Rules that are later than the backup's replace them, unless the operator asks for the backup's.
 * 2. If the backup enforces grants, so does the restored state.
 * 3. No message contains a verifier.
 */
import type { KeptNode } from '@quorate/log/backup/backup-state'
import { shellWord } from '@quorate/log/tools/printable-text'
import { readAcl } from '@quorate/protocol/client/acl'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import type { AccessPolicy } from '@quorate/replica/access/access-policy'
import {
  accessAcl,
  accessPath,
  type AccessRules,
  formatAccess,
  type Grant,
  type User,
} from '@quorate/replica/access/access-rules'
import { readAccessPolicy } from '@quorate/replica/access/stored-access'
import type { Tree } from '@quorate/tree/tree'

export interface LatestAccess {
  readonly rules: AccessRules
  /** Where the rules were found. */
  readonly origin: string
  /** A transaction after which they applied. */
  readonly zxid: number
}

/** The effect, and the arguments of the command that undoes it. */
type Difference = readonly [effect: string, ...command: string[]]

export interface RestoredAccess {
  /** For `BackupState.enterEpochInSteps`. Empty if the backup's rules apply. */
  readonly kept: readonly KeptNode[]
  /** For the operator. */
  readonly warnings: readonly string[]
}

export interface AccessChoice {
  /** Undefined if no other rules are known. */
  readonly latest: LatestAccess | undefined
  /** Whether the operator has asked for the backup's rules. */
  readonly usesOldAccess: boolean
  /** How the operator asks for them. */
  readonly option: string
}

export function restoredAccess(tree: Tree, choice: AccessChoice): RestoredAccess {
  const { latest, usesOldAccess, option } = choice
  const { policy, error } = readAccessPolicy(tree)
  if (latest === undefined || usesOldAccess || latest.zxid < policy.zxid) {
    const unreadable = error && [`The restored rules admit only superusers. ${error.message}`]
    return { kept: [], warnings: unreadable ?? changesOf(policy, latest) }
  }
  // The latest rules may be those of another ensemble, which never protected the backup's data.
  const isEnforced = error === undefined && policy.mode === 'enforce'
  const rules = isEnforced ? { ...latest.rules, mode: policy.mode } : latest.rules
  const text = formatAccess(rules)
  if (error === undefined && text === formatAccess(policy.rules))
    return { kept: [], warnings: changesOf(policy, latest) }
  const kept = [
    { path: accessPath.slice(0, accessPath.lastIndexOf('/')), data: null, acl: readAcl },
    { path: accessPath, data: utf8Encode(text), acl: accessAcl },
  ]
  const heading = `The restore keeps the later users and grants of ${placeOf(latest)}. To get those of the backup instead, pass ${option}.`
  return { kept, warnings: [heading, ...commandLines(latest.rules, rules)] }
}

function placeOf({ origin, zxid }: LatestAccess): string {
  return `${origin} at zxid 0x${formatZxid(zxid)}`
}

function changesOf(policy: AccessPolicy, latest: LatestAccess | undefined): string[] {
  if (latest === undefined) return policy.zxid === 0 ? [] : [summaryOf(policy.rules)]
  const lines = commandLines(latest.rules, policy.rules)
  const doubt = latest.zxid < policy.zxid ? ', which are older or of another ensemble' : ''
  const heading = `The restored users and grants differ from those of ${placeOf(latest)}${doubt}. To keep those, run these commands in order, before clients can reach the restored servers.`
  // A later change may be in a log that is damaged or lost.
  const same = `The restored users and grants equal the latest readable ones, of ${placeOf(latest)}.`
  return lines.length === 0 ? [same] : [heading, ...lines]
}

function commandLines(latest: AccessRules, restored: AccessRules): string[] {
  return Array.from(
    differences(latest, restored),
    ([effect, ...words]) => `The restore ${effect}: quorate ${words.map(shellWord).join(' ')}`,
  )
}

function summaryOf({ mode, users, grants, revocations }: AccessRules): string {
  const names = users.map(({ name }) => name).join(', ') || 'none'
  return `The restore sets the mode of grants to ${mode} (grants: ${grants.length}; revocations: ${revocations.length}; users: ${names}). No later rules are known. Check "quorate users" and "quorate grants", and repeat any later change.`
}

/** `users add` lifts a revocation and `users remove` adds one, so the users come first. The mode needs the grants, and comes last. */
function* differences(latest: AccessRules, restored: AccessRules): Generator<Difference> {
  const revoked = new Set(restored.revocations)
  const removed = new Set<string>()
  for (const { name } of without(restored.users, latest.users, (it) => it.name)) {
    yield [`brings back the removed user ${name}`, 'users', 'remove', name]
    for (const subjects of [revoked, removed]) subjects.add(`user:${name}`)
  }
  const restoredByName = new Map(restored.users.map((it) => [it.name, it]))
  for (const user of latest.users) {
    yield* userDifferences(user, restoredByName.get(user.name))
    if (!restoredByName.has(user.name)) revoked.delete(`user:${user.name}`)
  }
  for (const it of without(latest.revocations, [...revoked], String))
    yield [`lifts the revocation of ${it}`, 'users', 'revoke', it]
  for (const it of without([...revoked], [...latest.revocations, ...removed], String))
    yield [`revokes ${it} again`, 'users', 'restore', it]
  for (const { subject, path } of without(restored.grants, latest.grants, keyOf))
    if (!removed.has(subject))
      yield ['brings back a removed grant', 'grants', 'remove', subject, path]
  const allowByKey = new Map(restored.grants.map((it) => [keyOf(it), it.allow]))
  for (const it of latest.grants) {
    const allow = allowByKey.get(keyOf(it))
    const effect = allow === undefined ? 'drops a grant' : `changes a grant to ${allow}`
    if (allow !== it.allow)
      yield [effect, 'grants', 'add', it.subject, it.path, '--allow', it.allow]
  }
  if (restored.mode !== latest.mode)
    yield [effectByMode[restored.mode], 'grants', 'mode', latest.mode]
}

const effectByMode = {
  off: 'turns grants off',
  report: 'sets grants to report, which refuses nothing',
  enforce: 'enforces grants',
} as const

function* userDifferences(latest: User, restored: User | undefined): Generator<Difference> {
  const { name, roles } = latest
  const login = [name, '--password-file', `${name}.password`]
  if (restored === undefined) yield [`drops the user ${name}`, 'users', 'add', ...login]
  else if (without(validDigests(restored), validDigests(latest), String).length > 0)
    yield [`brings back an ended password of ${name}`, 'users', 'rotate', ...login]
  else if (restored.passwords[0]?.digest !== latest.passwords[0]?.digest)
    yield [`undoes a rotation of ${name}`, 'users', 'rotate', ...login, '--keep-old', '1h']
  if (roles.toSorted().join() !== (restored?.roles ?? []).toSorted().join())
    yield [
      `changes the roles of ${name}`,
      'users',
      'roles',
      name,
      ...(roles.length > 0 ? roles : ['--none']),
    ]
}

function validDigests({ passwords }: User): string[] {
  return passwords.filter(({ untilMs = Infinity }) => untilMs > Date.now()).map((it) => it.digest)
}

function without<T>(all: readonly T[], others: readonly T[], key: (entry: T) => string): T[] {
  const keys = new Set(others.map((it) => key(it)))
  return all.filter((it) => !keys.has(key(it)))
}

const keyOf = ({ subject, path }: Grant): string => `${path}\0${subject}`
