/** Checks an ACL before it is saved, and predicts what it leaves to the user. */
import type { WhoAmI } from '@quorate/admin/v1/contract/identity'
import type { AclEntry, Permission } from '@quorate/admin/v1/contract/nodes'

type Identity = WhoAmI['identities'][number]

export const permissions: readonly Permission[] = ['read', 'write', 'create', 'delete', 'admin']

/** The server hides the hash of a digest from a user without the admin permission. */
export function isMasked({ scheme, id }: AclEntry): boolean {
  return scheme === 'digest' && id.endsWith(':x')
}

export function entryProblem(entry: AclEntry): string | undefined {
  const { scheme, id } = entry
  if (isMasked(entry))
    return 'The hash is hidden. Sign in with the admin permission to edit this ACL.'
  if (scheme === 'digest' && !/^[^:]+:[A-Za-z\d+/]{27,}={0,2}$/.test(id))
    return 'Write user:hash with a Base64 hash, not a password. The scheme auth adds your own.'
  if (scheme !== 'auth' && id === '') return 'Enter an ID.'
  return undefined
}

/**
 * The permissions among read and admin that the user may not have under `acl`.
 * @param current the ACL in effect. The user's hash is unknown, so a digest counts only if it is the one entry that makes the user an admin now.
 */
export function permissionsAtRisk(
  acl: readonly AclEntry[],
  current: readonly AclEntry[],
  identities: readonly Identity[],
): Permission[] {
  if (identities.some(({ scheme }) => scheme === 'super')) return []
  const isProven = (entry: AclEntry): boolean => {
    const admins = current.filter((each) => each.permissions.includes('admin'))
    const mine = admins.filter((each) => identities.some((identity) => matches(each, identity)))
    const isOnlyWay = mine.length === 1 && !admins.some(({ scheme }) => scheme === 'world')
    return isOnlyWay && mine[0]!.id === entry.id
  }
  const applies = (entry: AclEntry): boolean =>
    entry.scheme === 'world' ||
    (identities.some((identity) => matches(entry, identity)) &&
      (entry.scheme !== 'digest' || isProven(entry)))
  const granted = new Set(acl.filter(applies).flatMap((entry) => entry.permissions))
  return (['read', 'admin'] as const).filter((permission) => !granted.has(permission))
}

function matches({ scheme, id }: AclEntry, identity: Identity): boolean {
  if (scheme === 'auth') return identity.scheme !== 'ip' && identity.scheme !== 'world'
  if (scheme !== identity.scheme) return false
  if (scheme === 'digest') return id.split(':')[0] === identity.id.split(':')[0]
  return id === identity.id || (scheme === 'ip' && isInNetwork(identity.id, id))
}

function isInNetwork(address: string, network: string): boolean {
  const [base = '', bits = '32'] = network.split('/')
  const prefixOf = (text: string): number => {
    if (!/^\d+(?:\.\d+){3}$/.test(text)) return Number.NaN
    const number = text.split('.').reduce((sum, part) => sum * 256 + Number(part), 0)
    return Math.floor(number / 2 ** (32 - Number(bits)))
  }
  return prefixOf(address) === prefixOf(base)
}
