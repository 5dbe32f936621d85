/**
 * The error for an ACL whose entries have a null scheme or id. Apache ZooKeeper reports InvalidACL where it checks for null, and
 * MarshallingError where it dereferences one, so the result depends on the order of its steps (PrepRequestProcessor.fixupACL).
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { aclSchemes, fixAcl } from './acl-check.ts'
import type { Identity } from './identity.ts'

/** An ACL entry as the client sent it. */
export interface RequestedEntry {
  readonly perms: number
  readonly scheme: string | null
  readonly id: string | null
}

/** @returns Ok if the ACL is valid: the id of an `auth` entry is ignored, and clients do send null there */
export function nullEntryError(
  entries: readonly RequestedEntry[],
  identities: readonly Identity[],
  schemes: ReadonlySet<string> = aclSchemes,
): number {
  if (comparesNull(entries)) return ErrorCode.MarshallingError
  for (const { perms, scheme, id } of entries) {
    if (scheme === null) return ErrorCode.InvalidACL
    if (id === null && (scheme === 'world' || schemes.has(scheme)))
      return ErrorCode.MarshallingError
    if (fixAcl([{ perms, id: { scheme, id: id ?? '' } }], identities, schemes) === null)
      return ErrorCode.InvalidACL
  }
  return ErrorCode.Ok
}

/** Whether the search for duplicates reaches a null. It compares each entry with the earlier ones by permissions, scheme and id. */
function comparesNull(entries: readonly RequestedEntry[]): boolean {
  const schemesByPerms = new Map<number, Set<string | null>>()
  for (const { perms, scheme, id } of entries) {
    const schemes = schemesByPerms.get(perms)
    if (schemes === undefined) schemesByPerms.set(perms, new Set([scheme]))
    else if (scheme === null || (id === null && schemes.has(scheme))) return true
    else schemes.add(scheme)
  }
  return false
}
