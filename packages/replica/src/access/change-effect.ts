/**
 * Calculates what a change of the access rules would take from one session. It asks the same `Principal` and `endedLogins` as the checks
 * of requests and connections, so a prediction and its outcome cannot drift apart.
 */
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { parentOf } from '@quorate/protocol/client/path-relations'
import type { Identity } from '@quorate/tree/acl/identity'
import { type AccessPolicy, Principal } from './access-policy.ts'
import { type AccessRules, formatAccess, type Grant, noRules, parseAccess } from './access-rules.ts'
import { Right } from './grant-tree.ts'
import { type Refusal, Refusals } from './refusals.ts'

/** The part of a change that can harm a client. Both texts have the stored format of the rules. */
export interface RulesPatch {
  /** The new mode, and the new or changed entries. */
  readonly added: string
  /** The removed or replaced grants. */
  readonly removed: string
  /** Everything without a grant counts as lost, even if grants are enforced already. */
  readonly isEnforcement: boolean
}

export type EffectKind =
  /** Its login ends. */
  | 'disconnected'
  /** Its login ends with the old password. */
  | 'expiring'
  /** A user replaces its JAAS user, so it has to log in again, and fails if the passwords differ. */
  | 'relogin'
  /** It stays connected, but loses the use of some nodes. */
  | 'denied'

export type HeldKind = 'ephemeral' | 'watch'

export interface HeldNeed extends Pick<Refusal, 'path' | 'need' | 'count'> {
  readonly holds: HeldKind
}

export interface SessionEffect {
  readonly kind: EffectKind
  /** The subtrees of the grants that it loses. */
  readonly lostPaths: readonly string[]
  /** What it holds and could no longer use. One ephemeral node stands for its siblings, and many watches are given as their ancestor. */
  readonly needs: readonly HeldNeed[]
  /** The watches and ephemeral nodes that `needs` has no room for. */
  readonly omittedCount: number
}

/** The kind is `ephemeral`, or that of a watch. */
export type Holding = readonly [path: Uint8Array | string, kind: string]

const listedMax = 64
const pathLengthMax = 1_024
const unusedSaslKey = '0'.repeat(32)

/** Entries are compared by identity. @returns undefined if the change only gives access */
export function patchOf(before: AccessRules, edit: Partial<AccessRules>): RulesPatch | undefined {
  const after = { ...before, ...edit }
  const revoked = new Set(after.revocations)
  const removed = lacking(after.grants, before.grants).filter((it) => !revoked.has(it.subject))
  const isEnforcement = edit.mode === 'enforce'
  const isNarrowing = after.mode === 'enforce' && removed.length > 0
  if (!isEnforcement && !isNarrowing && (edit.users ?? edit.revocations) === undefined)
    return undefined
  const added = {
    mode: after.mode,
    users: lacking(before.users, after.users).map((user) => ({
      ...user,
      passwords: user.passwords.map((it) => ({ ...it, saslKey: unusedSaslKey })),
      digests: [],
    })),
    grants: lacking(before.grants, after.grants),
    revocations: lacking(before.revocations, after.revocations),
  }
  return {
    added: formatAccess(added),
    removed: formatAccess({ ...noRules, grants: removed }),
    isEnforcement,
  }
}

function lacking<T>(known: readonly T[], entries: readonly T[]): T[] {
  const set = new Set(known)
  return entries.filter((it) => !set.has(it))
}

/** The parent of a node whose name ends with a sequence number, because its successor has another name. Otherwise the node itself. */
export function lastingPathOf(path: string): string {
  return /0\d{9}$/.test(path) ? parentOf(path) : path
}

export class ChangeEffect {
  readonly #before: AccessPolicy
  readonly #after: AccessPolicy
  readonly #isEnforcement: boolean
  readonly #isRevocation: boolean
  /** The grants that some client may lose. */
  readonly #endangered: readonly Grant[]
  readonly #grantedSubjects: ReadonlySet<string>
  readonly #wallMs: number
  readonly #usesKerberos: boolean

  /** @throws AccessError if the patch is malformed */
  constructor(
    { policy, usesKerberos }: { readonly policy: AccessPolicy; readonly usesKerberos: boolean },
    patch: RulesPatch,
    wallMs: number,
  ) {
    const { users, grants, revocations } = policy.rules
    const added = parseAccess(patch.added)
    const removed = parseAccess(patch.removed).grants
    const replaced = users.filter(({ name }) => added.users.some((it) => it.name === name))
    const roles = new Set(replaced.flatMap((user) => user.roles.map((it) => `role:${it}`)))
    const isRemoved = ({ subject, path }: Grant): boolean =>
      removed.some((it) => it.subject === subject && it.path === path)
    this.#before = policy
    this.#after = patch.isEnforcement
      ? policy
      : policy.withRules({
          mode: added.mode,
          users: [...lacking(replaced, users), ...added.users],
          grants: [...grants.filter((it) => !isRemoved(it)), ...added.grants],
          revocations: [...revocations, ...added.revocations],
        })
    this.#isEnforcement = patch.isEnforcement
    this.#isRevocation = added.revocations.length > 0
    this.#endangered =
      added.mode === 'enforce' ? grants.filter((it) => isRemoved(it) || roles.has(it.subject)) : []
    this.#grantedSubjects = new Set(grants.map(({ subject }) => subject))
    this.#wallMs = wallMs
    this.#usesKerberos = usesKerberos
  }

  /** Undefined if the change cannot affect a session with these identities, whatever it holds. */
  tallyFor(identities: readonly Identity[]): EffectTally | undefined {
    const wallMs = this.#wallMs
    const ends = (policy: AccessPolicy, atMs = wallMs, isSaslKept = this.#usesKerberos): boolean =>
      policy.endedLogins(identities, atMs, isSaslKept).length > 0
    const before = new Principal(this.#before, identities, wallMs)
    if (before.isSuper || ends(this.#before)) return undefined
    if (ends(this.#after)) {
      const isReplaced = !ends(this.#after, wallMs, true) && !this.#isRevocation
      return new EffectTally(before, () => true, isReplaced ? 'relogin' : 'disconnected')
    }
    const after = new Principal(this.#after, identities, wallMs)
    const isLost: IsLost = (right, path) =>
      !after.has(right, path, 0, path.length) &&
      (this.#isEnforcement || before.has(right, path, 0, path.length))
    const lost = this.#endangered.filter(({ allow, path }) =>
      isLost(Right[allow], utf8Encode(path)),
    )
    if (lost.length > 0) return new EffectTally(before, isLost, 'denied', lost)
    if (ends(this.#after, Number.MAX_VALUE) && !ends(this.#before, Number.MAX_VALUE))
      return new EffectTally(before, () => true, 'expiring')
    if (!this.#isEnforcement) return undefined
    const hasGrant = this.#after.subjectsOf(identities).some((it) => this.#grantedSubjects.has(it))
    return new EffectTally(before, isLost, hasGrant ? undefined : 'denied')
  }
}

type IsLost = (right: Right, path: Uint8Array) => boolean

/** Takes what a session holds one by one, so that the caller can pause in between. */
export class EffectTally {
  readonly #principal: Principal
  readonly #isLost: IsLost
  readonly #lostGrants: readonly Grant[]
  readonly #watches = new Refusals()
  readonly #ephemeralsByParent = new Map<string, HeldNeed>()
  readonly #kind: EffectKind | undefined
  #lostCount = 0

  constructor(
    principal: Principal,
    isLost: IsLost,
    kind: EffectKind | undefined,
    lostGrants: readonly Grant[] = [],
  ) {
    this.#principal = principal
    this.#isLost = isLost
    this.#kind = kind
    this.#lostGrants = lostGrants
  }

  add([path, kind]: Holding): void {
    if (kind === 'ephemeral')
      return this.#addEphemeral(typeof path === 'string' ? path : utf8Decode(path))
    const bytes = typeof path === 'string' ? utf8Encode(path) : path
    // A data watch may have come from `exists` or from `getData`.
    if (!this.#isLost(Right.read, bytes) && !this.#isLost(Right.probe, bytes)) return
    this.#lostCount++
    this.#watches.add(this.#principal, Right.read, { bytes, start: 0, end: bytes.length }, 0)
  }

  result(): SessionEffect | undefined {
    if (this.#kind === undefined && this.#lostCount === 0) return undefined
    const needs = [...this.#ephemeralsByParent.values()]
    for (const { path, need, count } of this.#watches.entries())
      needs.push({ path, need, count, holds: 'watch' })
    return {
      kind: this.#kind ?? 'denied',
      lostPaths: this.#lostGrants.slice(0, 3).map(({ path }) => path),
      needs,
      omittedCount: needs.reduce((left, { count }) => left - count, this.#lostCount),
    }
  }

  #addEphemeral(path: string): void {
    if (!this.#isLost(Right.write, utf8Encode(lastingPathOf(path)))) return
    this.#lostCount++
    // No grant is proposed for the root, so its children cannot stand for each other.
    const key = parentOf(path) === '/' ? path : `${parentOf(path)}/`
    const count = (this.#ephemeralsByParent.get(key)?.count ?? 0) + 1
    if (path.length <= pathLengthMax && (count > 1 || this.#ephemeralsByParent.size < listedMax))
      this.#ephemeralsByParent.set(key, { path, need: 'write', count, holds: 'ephemeral' })
  }
}
