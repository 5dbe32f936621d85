/**
 * A request for a copy of an ancestor's ACL, which a client without ADMIN cannot spell out because it does not see `digest` hashes.
 *
 *     acl = one entry: added permissions · "ancestor" · levels ":" holding
 *
 * 1. The copy gives READ and ADMIN to exactly those who have them on the ancestor, so it shows nobody more of the ACL.
 * 2. Only an ACL with a `digest` entry is copied. That excludes the open placeholders above the units of a data group.
 *
 * Compatibility: Apache ZooKeeper does not know the scheme, and answers InvalidACL.
 */
import { type Acl, Perms } from '@quorate/protocol/client/acl'
import { lastSlash } from '@quorate/protocol/client/path'
import { readInt32 } from '@quorate/protocol/jute/bytes'

export interface AncestorRequest {
  /** Where the ancestor's path ends within the node's. The root's path is empty. */
  readonly pathEnd: number
  /** An entry with any of these permissions also gets `added`. */
  readonly holding: number
  readonly added: number
}

const scheme = 'ancestor'
const addablePerms = Perms.write | Perms.create | Perms.delete

/** Rules out most encoded ACLs without decoding them, by their entry count and the length of the first scheme. */
export function mayNameAncestor(bytes: Uint8Array, aclStart: number): boolean {
  return readInt32(bytes, aclStart) === 1 && readInt32(bytes, aclStart + 8) === scheme.length
}

/** @returns undefined unless `acl` is a valid request for an ancestor of the node */
export function ancestorRequestOf(
  acl: readonly Acl[],
  node: { readonly bytes: Uint8Array; readonly pathStart: number; readonly pathEnd: number },
): AncestorRequest | undefined {
  if (acl.length !== 1 || acl[0]!.id.scheme !== scheme) return undefined
  const { perms: added, id } = acl[0]!
  const match = /^([1-9]):(\d\d?)$/.exec(id.id)
  if (match === null || (added & ~addablePerms) !== 0) return undefined
  let { pathEnd } = node
  for (let levels = Number(match[1]); levels > 0; levels--)
    pathEnd = lastSlash(node.bytes, node.pathStart, pathEnd)
  return pathEnd === -1 ? undefined : { pathEnd, holding: Number(match[2]), added }
}

/** @returns null if the ancestor's ACL cannot be copied */
export function copyAcl(
  acl: readonly Acl[],
  { holding, added }: AncestorRequest,
): readonly Acl[] | null {
  if (!acl.some(({ id }) => id.scheme === 'digest')) return null
  return acl.map(({ perms, id }) => ({ perms: perms & holding ? perms | added : perms, id }))
}
