/** One version of the access rules, indexed for logins and requests. It never changes. */
import type { Acl } from '@quorate/protocol/client/acl'
import { slash } from '@quorate/protocol/client/path'
import { spanEquals } from '@quorate/protocol/jute/bytes'
import { secretTextsEqual } from '@quorate/protocol/platform/secrets-equal'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { type Identity, identityName, isSuper, userScheme } from '@quorate/tree/acl/identity'
import { withoutDuplicates } from '@quorate/tree/acl/acl-check'
import {
  type IpNetwork,
  networkContains,
  parseIpNetwork,
  parsePeerAddress,
} from '@quorate/tree/acl/ip-match'
import { subjectLengthMax } from '../admission/limits.ts'
import {
  type AccessMode,
  type AccessRules,
  noRules,
  type Password,
  type User,
} from './access-rules.ts'
import { GrantStarts, type ReadablePast } from './grant-starts.ts'
import { GrantTree, Right } from './grant-tree.ts'

export const configPath = '/zookeeper/config'
const keptPathsMax = 128

export class AccessPolicy {
  readonly rules: AccessRules
  readonly mode: AccessMode
  /** The transaction that stored the rules, or 0 if there are none. */
  readonly zxid: number
  /** Whether any name has its password checked, or is refused. */
  readonly hasUsers: boolean
  readonly grants: GrantTree = new GrantTree()
  readonly #usersByName: ReadonlyMap<string, User>
  readonly #keeperApi: boolean | undefined
  readonly #revoked: ReadonlySet<string>
  readonly #networksBySubject = new Map<string, IpNetwork>()
  readonly #readers = new WeakMap<readonly Identity[], Map<string, ReadablePast>>()
  #starts: GrantStarts | undefined

  constructor(
    rules: AccessRules,
    zxid: number,
    { keeperApi }: { readonly keeperApi?: boolean | undefined } = {},
  ) {
    this.rules = rules
    this.mode = rules.mode
    this.zxid = zxid
    this.#keeperApi = keeperApi
    this.hasUsers = rules.users.length > 0 || rules.revocations.some((it) => it.startsWith('user:'))
    this.#usersByName = new Map(rules.users.map((it) => [it.name, it]))
    this.#revoked = new Set(rules.revocations)
    for (const path of keeperApi === true ? [configPath, '/keeper'] : [configPath])
      this.grants.add({ subject: 'everyone', path, allow: 'read' })
    for (const grant of rules.grants) this.grants.add(grant)
    for (const { subject } of [...rules.grants, ...(rules.starts?.ended ?? [])]) {
      const network = subject.startsWith('ip:') ? parseIpNetwork(subject.slice(3)) : undefined
      if (network !== undefined) this.#networksBySubject.set(subject, network)
    }
  }

  /** For rules that are only proposed. */
  withRules(rules: AccessRules): AccessPolicy {
    return new AccessPolicy(rules, this.zxid, { keeperApi: this.#keeperApi })
  }

  /** The passwords with which this name can log in. Undefined if it is not a user's, so that its password is not checked here. */
  passwordsOf(name: string, wallMs: number): readonly Password[] | undefined {
    if (this.#revoked.has(`user:${name}`)) return []
    return this.#usersByName
      .get(name)
      ?.passwords.filter(({ untilMs = Infinity }) => untilMs > wallMs)
  }

  /** The identities that a client gets by presenting this `digest` identity. Undefined if the password is wrong. */
  digestLogin(id: string, wallMs: number): readonly Identity[] | undefined {
    const presented = { scheme: 'digest', id }
    const name = identityName(presented)
    const passwords = this.passwordsOf(name, wallMs)
    if (passwords === undefined) return [presented]
    const password = passwords.find(({ digest }) => secretTextsEqual(id, digest))
    if (password === undefined) return undefined
    const digests = this.digestsOf(name)
    const at = digests.findIndex((it) => it.id === id)
    // The order keeps a later password out of `auth` ACLs: see `creatorIdentities`.
    return [...digests.slice(at), userIdentity(name, password), ...digests.slice(0, at)]
  }

  /**
   * Compatibility: a client that has logged in with a user's old password sees that password's hash in place of any other for the name
   * that it cannot know. It matches both passwords, so the ACL can be written back. Replacing only the new hash would confirm guesses.
   * @returns `acl` itself for any other client
   */
  shownAcl(acl: readonly Acl[], identities: readonly Identity[]): readonly Acl[] {
    if (!this.hasUsers || isSuper(identities)) return acl
    let shown = acl
    for (const name of namesIn(identities, userScheme)) {
      const { passwords = [], digests = [] } = this.#usersByName.get(name) ?? {}
      const current = passwords[0]
      const old = passwords[1]?.digest ?? digests.at(-1)
      if (current === undefined || old === undefined) continue
      const login = userIdentity(name, current).id
      if (identities.some(({ scheme, id }) => scheme === userScheme && id === login)) continue
      const isHidden = ({ id }: Acl): boolean =>
        id.scheme === 'digest' && identityName(id) === name && !digests.includes(id.id)
      const id = { scheme: 'digest', id: old }
      shown = withoutDuplicates(shown.map((it) => (isHidden(it) ? { ...it, id } : it)))
    }
    return shown
  }

  /** What a client gets now for the `digest` identities with this name that it presented before the name was a user's. */
  lateLogin(
    name: string,
    identities: readonly Identity[],
    wallMs: number,
  ): readonly Identity[] | undefined {
    return identities
      .filter((it) => it.scheme === 'digest' && identityName(it) === name)
      .map(({ id }) => this.digestLogin(id, wallMs))
      .find((it) => it !== undefined)
  }

  /** All `digest` identities that a user has had, starting with the current one. */
  digestsOf(name: string): readonly Identity[] {
    const { passwords, digests } = this.#usersByName.get(name)!
    return [...passwords.map(({ digest }) => digest), ...digests].map((id) => ({
      scheme: 'digest',
      id,
    }))
  }

  /** The subjects of those identities that have been revoked, or whose password has ended. Nothing revokes a superuser. */
  revokedAmong(identities: readonly Identity[], wallMs: number): string[] {
    if (isSuper(identities)) return []
    const isRevoked = (identity: Identity): boolean => {
      if (identity.scheme !== userScheme) return this.#revoked.has(subjectOf(identity))
      const name = identityName(identity)
      return (
        this.passwordsOf(name, wallMs)?.some((it) => userIdentity(name, it).id === identity.id) !==
        true
      )
    }
    return identities.filter(isRevoked).map(subjectOf)
  }

  /** The subjects for which a connection with these identities is closed. Earlier rules may have admitted it. */
  endedLogins(identities: readonly Identity[], wallMs: number, usesKerberos: boolean): string[] {
    if (isSuper(identities)) return []
    const users = namesIn(identities, userScheme)
    // The password of a JAAS user is not known here, so its client has to log in again.
    const replaced = [...namesIn(identities, 'sasl')].filter(
      (name) => users.size === 0 && !usesKerberos && this.passwordsOf(name, wallMs) !== undefined,
    )
    const wrong = [...namesIn(identities, 'digest')].filter(
      (name) => !users.has(name) && this.lateLogin(name, identities, wallMs) === undefined,
    )
    const unchecked = [...replaced, ...wrong].map((name) => `user:${name}`)
    return [...this.revokedAmong(identities, wallMs), ...unchecked]
  }

  /** Whether a grant gives these identities the right, whatever the mode and the revocations. */
  allows(identities: readonly Identity[], right: Right, path: string): boolean {
    const bytes = utf8Encode(path)
    return (
      this.grants.find(this.subjectsOf(identities), right, bytes, 0, bytes.length) !== undefined
    )
  }

  /** See {@link GrantStarts}. A stream asks for each page, so a connection's answers are kept. */
  pastOf(identities: readonly Identity[], path: string): ReadablePast {
    if (this.rules.starts === undefined || isSuper(identities) || path === configPath)
      return { start: 0, earlier: [] }
    const byPath = this.#readers.get(identities) ?? new Map<string, ReadablePast>()
    if (byPath.has(path)) return byPath.get(path)!
    const starts = (this.#starts ??= new GrantStarts(this.rules))
    const late = [...namesIn(identities, 'digest')].flatMap(
      (it) => this.lateLogin(it, identities, 0) ?? [],
    )
    const subjects = this.subjectsOf([...identities, ...late]).filter(
      (it) => !it.startsWith('role:'),
    )
    const past = starts.of(subjects, path)
    if (byPath.size < keptPathsMax && path.length <= subjectLengthMax)
      this.#readers.set(identities, byPath.set(path, past))
    return past
  }

  /** The subjects whose grants apply to these identities. */
  subjectsOf(identities: readonly Identity[]): readonly string[] {
    const subjects = ['everyone']
    for (const identity of identities) {
      const { scheme, id } = identity
      const address = scheme === 'ip' ? parsePeerAddress(id) : undefined
      if (address !== undefined)
        for (const [subject, network] of this.#networksBySubject)
          if (networkContains(network, address)) subjects.push(subject)
      if (checkedSchemes.includes(scheme)) subjects.push(subjectOf(identity))
      if (scheme === userScheme)
        for (const role of this.#usersByName.get(identityName(identity))?.roles ?? [])
          subjects.push(`role:${role}`)
    }
    return subjects
  }
}

export const noPolicy: AccessPolicy = new AccessPolicy(noRules, 0)
/** The schemes whose identities the server has verified, from the most specific. */
export const checkedSchemes: readonly string[] = [userScheme, 'sasl', 'x509']

export function userIdentity(name: string, { tag }: Password): Identity {
  return { scheme: userScheme, id: `${name}:${tag}` }
}

export function namesIn(identities: readonly Identity[], scheme: string): ReadonlySet<string> {
  return new Set(identities.filter((it) => it.scheme === scheme).map(identityName))
}

export function subjectOf(identity: Identity): string {
  return `${identity.scheme}:${identityName(identity)}`
}

/** What the grants of one policy allow to one set of identities, whatever the mode. */
export class Principal {
  readonly policy: AccessPolicy
  readonly identities: readonly Identity[]
  readonly isSuper: boolean
  readonly isRevoked: boolean
  readonly #subjects: readonly string[]
  /** The last subtrees in which it was allowed to read and to write. */
  #readable: Uint8Array | undefined
  #writable: Uint8Array | undefined

  constructor(policy: AccessPolicy, identities: readonly Identity[], wallMs: number) {
    this.policy = policy
    this.identities = identities
    this.isSuper = isSuper(identities)
    // Open connections are reviewed some time after the rules change, and their requests do not wait for that.
    const users = namesIn(identities, userScheme)
    const logins = [...namesIn(identities, 'digest')]
      .filter((name) => !this.isSuper && !users.has(name))
      .map((name) => policy.lateLogin(name, identities, wallMs))
    const all = [...identities, ...logins.flatMap((it) => it ?? [])]
    this.isRevoked = logins.includes(undefined) || policy.revokedAmong(all, wallMs).length > 0
    this.#subjects = this.isRevoked ? [] : policy.grants.known(policy.subjectsOf(all))
  }

  /** A shortcut: if true, it may read, or write, the path's parent and everything below that. */
  hasParentOf(isWrite: boolean, bytes: Uint8Array, start: number, end: number): boolean {
    const last = isWrite ? this.#writable : this.#readable
    if (last !== undefined) {
      const lastEnd = start + last.length
      if (lastEnd < end && bytes[lastEnd] === slash && spanEquals(last, bytes, start, lastEnd))
        return true
    }
    const top = this.policy.grants.find(
      this.#subjects,
      isWrite ? Right.write : Right.read,
      bytes,
      start,
      end,
    )
    if (top === undefined || top.length === 0) return false
    if (isWrite) this.#writable = top
    else this.#readable = top
    return start + top.length < end
  }

  has(right: Right, bytes: Uint8Array, start: number, end: number): boolean {
    return (
      this.isSuper ||
      this.policy.grants.find(this.#subjects, right, bytes, start, end) !== undefined
    )
  }
}
