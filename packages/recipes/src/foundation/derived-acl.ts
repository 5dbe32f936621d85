/**
 * The ACLs of the nodes that a recipe keeps below a node of the application, such as copies of its value.
 *
 * 1. A derived ACL names exactly the identities of the node's ACL. If this client cannot express all of them, there is none.
 * 2. Servers hide `digest` hashes from a client without ADMIN. Such a client asks the leader to copy the ACL. If the leader cannot, the
 *    hashes come from the client's default ACL or its own login.
 */
import { type Acl, Perms } from '@quorate/client/core'
import type { BytesClient } from './bytes-client.ts'
import type { Limit } from './limit.ts'
import { codeOf, pauseBeforeRetry, unless } from './outcome.ts'

/** How a descendant's ACL follows from the node's. */
export interface Derivation {
  /** 1 for a child. */
  readonly levels: number
  /** Every identity with any of these permissions also gets `added`. */
  readonly holding: number
  readonly added: number
}

/** Returns the ACL to send for a descendant. */
export type Derive = (derivation: Derivation) => readonly Acl[]

export function withPerms(acl: readonly Acl[], { holding, added }: Derivation): readonly Acl[] {
  return acl.map(({ id, perms }) => ({ id, perms: perms & holding ? perms | added : perms }))
}

/**
 * Runs `write`, again with another form of the ACL if the leader rejects the first.
 * @param acl the node's ACL as this client sees it
 * @returns false if this client cannot express the ACL
 */
export async function writeDerived(
  zk: BytesClient,
  acl: readonly Acl[],
  limit: Limit,
  write: (derive: Derive) => Promise<unknown>,
): Promise<boolean> {
  const isAccepted = async (derive: Derive): Promise<boolean> => {
    const written = write(derive).then(() => true)
    return (await unless(written, 'InvalidACL')) ?? false
  }
  if (acl.some(isMasked) && (await isAccepted(ancestorAcl))) return true
  const known = await unmask(zk, acl, limit)
  return known !== undefined && (await isAccepted((derivation) => withPerms(known, derivation)))
}

/**
 * Replaces a node's ACL, unless `change` returns undefined, the node is missing or this client lacks ADMIN. It never overwrites an ACL that
 * `change` has not seen.
 */
export async function changeAcl(
  zk: BytesClient,
  path: string,
  limit: Limit,
  change: (found: readonly Acl[], version: number) => readonly Acl[] | undefined,
): Promise<void> {
  for (;;) {
    try {
      const { acl, stat } = await zk.getAcl(path, limit.call)
      const changed = acl.some(isMasked) ? undefined : change(acl, stat.aversion)
      if (changed !== undefined)
        await zk.setAcl(path, changed, { version: stat.aversion, ...limit.call })
      return
    } catch (error) {
      if (codeOf(error) === 'NoNode' || codeOf(error) === 'NoAuth') return
      if (codeOf(error) !== 'BadVersion') throw error
    }
  }
}

/** Whether `acl` grants anything that `allowed` does not. A hidden hash matches any hash of that user. */
export function grantsMore(acl: readonly Acl[], allowed: readonly Acl[]): boolean {
  return acl.some((entry) => {
    const granted = permsOf(allowed.filter((it) => isWorld(it) || isSameIdentity(it, entry)))
    return (entry.perms & Perms.all & ~granted) !== 0
  })
}

export function grantsSame(a: readonly Acl[], b: readonly Acl[]): boolean {
  return !grantsMore(a, b) && !grantsMore(b, a)
}

/** The permissions of every client. */
export function openPermsOf(acl: readonly Acl[]): number {
  return permsOf(acl.filter(isWorld))
}

export function isWorld({ id }: Acl): boolean {
  return id.scheme === 'world'
}

export function isMasked({ id }: Acl): boolean {
  return id.scheme === 'digest' && id.id.endsWith(':x')
}

function ancestorAcl({ levels, holding, added }: Derivation): readonly Acl[] {
  return [{ perms: added, id: { scheme: 'ancestor', id: `${levels}:${holding}` } }]
}

/** The ACL with the hashes that the server has hidden, or undefined if this client does not know them. */
export async function unmask(
  zk: BytesClient,
  acl: readonly Acl[],
  limit: Limit,
): Promise<readonly Acl[] | undefined> {
  const ids = acl.map((entry) => (isMasked(entry) ? hiddenId(entry, acl, zk.defaultAcl) : entry.id))
  const [unknown, ...others] = acl.filter((_, i) => ids[i] === undefined)
  if (others.length > 0 || (unknown && !(await isOnlyLogin(zk, userOf(unknown), limit))))
    return undefined
  return acl.map(({ perms }, i) => ({ perms, id: ids[i] ?? { scheme: 'auth', id: '' } }))
}

/** A user has several entries while its password changes. They are matched with those of `known` in order. */
function hiddenId(entry: Acl, acl: readonly Acl[], known: readonly Acl[]): Acl['id'] | undefined {
  const entries = acl.filter((it) => isSameIdentity(it, entry))
  const candidates = known.filter((it) => !isMasked(it) && isSameIdentity(it, entry))
  return candidates.length === entries.length ? candidates[entries.indexOf(entry)]!.id : undefined
}

/** `auth` stands for all of a client's logins, and so would admit others if there were several. */
async function isOnlyLogin(zk: BytesClient, user: string, limit: Limit): Promise<boolean> {
  try {
    const identities = await zk.whoAmI(limit.call)
    const logins = identities.filter(({ authScheme }) => !['ip', 'user'].includes(authScheme))
    return logins.length === 1 && logins[0]!.authScheme === 'digest' && logins[0]!.user === user
  } catch (error) {
    if (codeOf(error) !== 'Unimplemented') throw error
    // Servers before 3.7 close the connection after this reply. A request sent immediately would be lost.
    await limit.join(pauseBeforeRetry(zk))
    return false
  }
}

function isSameIdentity(a: Acl, b: Acl): boolean {
  if (a.id.scheme !== b.id.scheme) return false
  return isMasked(a) || isMasked(b) ? userOf(a) === userOf(b) : a.id.id === b.id.id
}

function userOf({ id }: Acl): string {
  return id.id.split(':', 1)[0]!
}

export function permsOf(acl: readonly Acl[]): number {
  return acl.reduce((all, { perms }) => all | perms, 0)
}
