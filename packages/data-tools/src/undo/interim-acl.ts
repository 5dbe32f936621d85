/** The ACL that a node has while an undo works on it. It never lets anybody read a value who could not. */
import { isDeepStrictEqual } from 'node:util'
import { type Acl, Perms } from '@quorate/client'
import type { ClientInfo } from '@quorate/protocol/client/client-records'
import { isAllowed, maskDigests } from '@quorate/tree/acl/acl-check'
import { identityName, isAuthenticated } from '@quorate/tree/acl/identity'

/** Estimates the user's permissions. The servers decide, so a wrong estimate only causes a refusal or a needless entry. */
export class UserRights {
  readonly #identities: readonly Acl['id'][]

  constructor(identities: readonly ClientInfo[]) {
    this.#identities = identities.map(({ authScheme, user }) => ({ scheme: authScheme, id: user }))
  }

  has(acl: readonly Acl[], needed: number): boolean {
    if (needed === 0 || this.#identities.some(({ scheme }) => scheme === 'super')) return true
    const perms = acl.reduce((sum, it) => sum | (this.#matches(it.id) ? it.perms : 0), 0)
    return (perms & needed) === needed
  }

  /** Adds an entry for the user, unless the ACL already has these permissions. */
  granting(acl: readonly Acl[], needed: number): readonly Acl[] {
    if (this.has(acl, needed)) return acl
    const address = this.#identities.find(({ scheme }) => scheme === 'ip')
    const isAnonymous = address !== undefined && !this.#identities.some(isAuthenticated)
    const perms = (this.has(acl, Perms.read) ? needed & ~Perms.read : needed) | Perms.admin
    return [...acl, { perms, id: isAnonymous ? address : { scheme: 'auth', id: '' } }]
  }

  /** Whether {@link granting} can have made this ACL from the past one. */
  isInterim(acl: readonly Acl[], past: readonly Acl[]): boolean {
    const isAdded = ({ perms, id }: Acl): boolean =>
      (perms & Perms.admin) !== 0 &&
      id.scheme !== 'world' &&
      this.#matches(id) &&
      !this.has(past, perms)
    return isSameAcl(past, acl.slice(0, past.length)) && acl.slice(past.length).every(isAdded)
  }

  #matches(id: Acl['id']): boolean {
    if (id.scheme === 'auth') return this.#identities.some(isAuthenticated)
    if (id.scheme === 'digest')
      return this.#identities.some((it) => it.scheme === 'digest' && it.id === identityName(id))
    return isAllowed([{ perms: Perms.all, id }], Perms.all, this.#identities)
  }
}

/** The present ACL, in which only those may read who also could under the past one. */
export function forCommonReaders(
  acls: Readonly<Record<'present' | 'past', readonly Acl[]>>,
): readonly Acl[] {
  const { present, past } = acls
  const keeps = ({ perms, id }: Acl): boolean => (perms & Perms.read) === 0 || letsRead(past, id)
  if (present.every(keeps)) return present
  const narrowed = present.map((it) => (keeps(it) ? it : { ...it, perms: it.perms & ~Perms.read }))
  const readers = past.filter(
    ({ id }) => letsRead(past, id) && letsRead(present, id) && !letsRead(narrowed, id),
  )
  return [...narrowed, ...readers.map(({ id }) => ({ perms: Perms.read, id }))]
}

export function isSameAcl(past: readonly Acl[], shown: readonly Acl[]): boolean {
  return isDeepStrictEqual(isMasked(shown) ? maskDigests(past) : past, shown)
}

export function isMasked(acl: readonly Acl[]): boolean {
  return acl.some(({ id }) => id.scheme === 'digest' && id.id.endsWith(':x'))
}

function letsRead(acl: readonly Acl[], { scheme, id }: Acl['id']): boolean {
  const readers = acl.filter(({ perms }) => (perms & Perms.read) !== 0).map((it) => it.id)
  return readers.some((it) => it.scheme === 'world' || (it.scheme === scheme && it.id === id))
}
