/**
 * The ACLs of a configuration's history, which follow that of the configuration's node.
 *
 * 1. The parent holds no value, and follows every change.
 * 2. A version keeps its ACL unless that grants more than the node's. It never becomes readable to all: it may hold a former secret.
 */
import { type Acl, Perms } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import type { BytesClient } from '../foundation/bytes-client.ts'
import {
  changeAcl,
  type Derivation,
  type Derive,
  grantsMore,
  grantsSame,
  isMasked,
  isWorld,
  openPermsOf,
  withPerms,
} from '../foundation/derived-acl.ts'
import type { Limit } from '../foundation/limit.ts'

/** A client that may write the configuration may also add and remove versions. */
export const ofParent: Derivation = {
  levels: 1,
  holding: Perms.write,
  added: Perms.create | Perms.delete,
}
export const ofVersion: Derivation = { levels: 2, holding: 0, added: 0 }

/** The ACL of the configuration's node. */
export interface NodeAcl {
  readonly acl: readonly Acl[]
  readonly derive: Derive
}

/** Bounds the calls in flight for a long history. */
const repairsAtOnce = 32

export function repairParent(
  zk: BytesClient,
  parent: string,
  { acl, derive }: NodeAcl,
  limit: Limit,
): Promise<void> {
  return changeAcl(zk, parent, limit, (found) =>
    grantsSame(found, withPerms(acl, ofParent)) ? undefined : derive(ofParent),
  )
}

/** Checks every version, because each may have another creator, which alone has ADMIN on it. */
export async function repairVersions(
  zk: BytesClient,
  { parent, names }: { readonly parent: string; readonly names: readonly string[] },
  { acl, derive }: NodeAcl,
  limit: Limit,
): Promise<void> {
  if (openPermsOf(acl) === Perms.all) return
  const repaired = (found: readonly Acl[]): readonly Acl[] | undefined => {
    if (!grantsMore(found, acl)) return undefined
    const wouldPublish = (openPermsOf(acl) & ~openPermsOf(found) & (Perms.read | Perms.admin)) !== 0
    if (!wouldPublish) return derive(ofVersion)
    const named = acl.filter((entry) => !isWorld(entry))
    return named.length === 0 || named.some(isMasked) ? undefined : named
  }
  for (let at = 0; at < names.length; at += repairsAtOnce) {
    const paths = names.slice(at, at + repairsAtOnce).map((name) => childPath(parent, name))
    await Promise.all(paths.map((path) => changeAcl(zk, path, limit, repaired)))
  }
}
