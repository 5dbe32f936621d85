/** The ACLs of a configuration's history, which follow that of the configuration's node. */
import { type Acl, creatorAcl, Perms } from '@quorate/client/core'
import type { BytesClient } from '../foundation/bytes-client.ts'
import { withPerms } from '../foundation/derived-acl.ts'
import type { Limit } from '../foundation/limit.ts'

export interface HistoryAcl {
  readonly ofVersion: readonly Acl[]
  /** A client that may write the configuration may also add and remove versions. */
  readonly ofParent: readonly Acl[]
  /** False if some users of the configuration had to be left out. */
  readonly isComplete: boolean
}

export function historyAclOf(acl: readonly Acl[], isComplete = true): HistoryAcl {
  const added = Perms.create | Perms.delete
  return { ofVersion: acl, ofParent: withPerms(acl, { holding: Perms.write, added }), isComplete }
}

/**
 * A server hides the hashes of digest users from a client without the ADMIN permission. They are then taken from the client's default ACL.
 * If that lacks one, the user is left out, and the client's own login stands in.
 */
export async function readHistoryAcl(
  zk: BytesClient,
  path: string,
  limit: Limit,
): Promise<HistoryAcl> {
  const { acl } = await zk.getAcl(path, limit.call)
  const known = acl.flatMap((entry) => unmasked(entry, zk.defaultAcl))
  if (known.length === acl.length) return historyAclOf(known)
  const identities = await zk.whoAmI(limit.call)
  const hasLogin = identities.some(({ authScheme }) => authScheme === 'digest')
  return historyAclOf(hasLogin ? [...known, ...creatorAcl] : known, false)
}

function unmasked({ id, perms }: Acl, candidates: readonly Acl[]): readonly Acl[] {
  if (id.scheme !== 'digest' || !id.id.endsWith(':x')) return [{ id, perms }]
  const prefix = id.id.slice(0, -1)
  const found = candidates.find((it) => it.id.scheme === 'digest' && it.id.id.startsWith(prefix))
  return found === undefined ? [] : [{ id: found.id, perms }]
}
