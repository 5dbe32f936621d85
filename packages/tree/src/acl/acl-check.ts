/**
 * Checks what an ACL grants to a client, and validates requested ACLs.
 *
 * The built-in schemes are `world`, `auth` (in requests only), `digest`, `ip`, `sasl` and `x509`.
 */
import type { Acl, Id } from '@quorate/protocol/client/acl'
import { utf8Length } from '@quorate/protocol/platform/utf8'
import { AclIndex } from './acl-index.ts'
import { isDistinguishedName } from './distinguished-name.ts'
import { creatorIdentities, type Identity } from './identity.ts'
import { IdentityIndex } from './identity-index.ts'
import { parseIpNetwork } from './ip-match.ts'

/**
 * Whether one of `perms` (bits of `Perms`) is granted.
 * @param acl null and empty lists, which only old data may hold, grant everything
 * @param anySaslUserId a `sasl` entry with this id applies to every SASL user
 */
export function isAllowed(
  acl: readonly Acl[] | null,
  perms: number,
  identities: readonly Identity[],
  anySaslUserId?: string,
): boolean {
  if (acl === null || acl.length === 0) return true
  const client = IdentityIndex.of(identities)
  if (client.isSuper) return true
  const anyUserId = client.isSaslUser ? anySaslUserId : undefined
  if (acl.length > shortLength) return (indexOf(acl).permsOf(identities, anyUserId) & perms) !== 0
  const isGranted = (id: Id): boolean =>
    isWorld(id) || client.matches(id) || (id.scheme === 'sasl' && id.id === anyUserId)
  return acl.some((entry) => (entry.perms & perms) !== 0 && isGranted(entry.id))
}

/** An ACL with at most this many entries is scanned without an index. */
const shortLength = 32
const indexesByAcl = new WeakMap<readonly Acl[], AclIndex>()

function indexOf(acl: readonly Acl[]): AclIndex {
  const known = indexesByAcl.get(acl)
  if (known !== undefined) return known
  const index = new AclIndex(acl)
  indexesByAcl.set(acl, index)
  return index
}

/** The permission bits that an ACL grants to every client. */
export function openPermsOf(acl: readonly Acl[]): number {
  if (acl.length === 0) return allBits
  let perms = 0
  for (const entry of acl) if (isWorld(entry.id)) perms |= entry.perms
  return perms
}

/**
 * The ACL that a node gets when a client with these identities requests `requested`. Duplicates are removed, and `auth` is expanded to one
 * entry per authenticated identity. Null if the request is invalid (InvalidACL).
 *
 * As in Apache ZooKeeper's PrepRequestProcessor, duplicates are removed before the expansion, not after it.
 * @param schemes the schemes that this server supports; by default, those that need no configuration
 */
export function fixAcl(
  requested: readonly Acl[] | null,
  identities: readonly Identity[],
  schemes: ReadonlySet<string> = aclSchemes,
): readonly Acl[] | null {
  const authenticated = creatorIdentities(identities)
  const fixed: Acl[] = []
  for (const entry of withoutDuplicates(requested ?? [])) {
    if (isWorld(entry.id) || isValidId(entry.id, schemes)) fixed.push(entry)
    else if (entry.id.scheme !== 'auth' || authenticated.length === 0) return null
    else for (const id of authenticated) fixed.push({ perms: entry.perms, id })
  }
  return fixed.length === 0 ? null : fixed
}

/** The encoded bytes that {@link fixAcl} produces by expanding `auth` entries. An overestimate if there are duplicates. */
export function expandedBytes(
  requested: readonly Acl[] | null,
  identities: readonly Identity[],
): number {
  const entries = requested?.filter(({ id }) => id.scheme === 'auth') ?? []
  if (entries.length === 0) return 0
  return entries.length * encodedBytes(creatorIdentities(identities))
}

/** The encoded bytes of one entry for each of `ids`. */
export function encodedBytes(ids: readonly Id[]): number {
  return ids.reduce(
    (sum, { scheme, id }) => sum + entryBytes + utf8Length(scheme) + utf8Length(id),
    0,
  )
}

/** Permissions and two lengths. */
const entryBytes = 12

/** The ACL as shown to a client without admin permission: digest hashes are hidden. */
export function maskDigests(acl: readonly Acl[]): readonly Acl[] {
  return acl.map(({ perms, id }) => {
    const cut = id.scheme === 'digest' ? id.id.indexOf(':') : -1
    return cut === -1 ? { perms, id } : { perms, id: { ...id, id: `${id.id.slice(0, cut)}:x` } }
  })
}

/** The schemes that every server supports, besides `world` and `auth`. */
export const aclSchemes: ReadonlySet<string> = new Set(['digest', 'ip'])

/** All permission bits, including unnamed ones. */
const allBits = -1

function isWorld(id: Id): boolean {
  return id.scheme === 'world' && id.id === 'anyone'
}

/** Keeps the first of equal entries. A request can hold as many entries as fit in a frame, so they are not compared pairwise. */
export function withoutDuplicates(acl: readonly Acl[]): readonly Acl[] {
  if (acl.length < 2) return acl
  const seen = new Set<string>()
  return acl.filter(({ perms, id }) => {
    const key = `${perms} ${id.scheme.length} ${id.scheme}${id.id}`
    const isFirst = !seen.has(key)
    seen.add(key)
    return isFirst
  })
}

function isValidId(id: Id, schemes: ReadonlySet<string>): boolean {
  if (!schemes.has(id.scheme)) return false
  switch (id.scheme) {
    case 'digest':
      return isDigestId(id.id)
    case 'ip':
      return parseIpNetwork(id.id) !== undefined
    case 'sasl':
      return isKerberosName(id.id)
    case 'x509':
      return isDistinguishedName(id.id)
    default:
      return false
  }
}

/** Two parts with a colon between them. Colons at the end do not count, as Java's split drops the empty parts there. */
function isDigestId(id: string): boolean {
  let end = id.length
  while (end > 0 && id[end - 1] === ':') end--
  const cut = id.indexOf(':')
  return cut !== -1 && cut < end && id.lastIndexOf(':', end - 1) === cut
}

/** `user`, `user@REALM` or `user/host@REALM`; without a realm any text, slashes included. */
function isKerberosName(name: string): boolean {
  return !name.includes('@') || /^[^/@]*(?:\/[^/@]*)?@[^/@]*$/.test(name)
}
