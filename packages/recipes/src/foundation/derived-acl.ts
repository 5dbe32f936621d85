/** The ACLs of the nodes that a recipe keeps for a node of the application, such as copies of its value. */
import { type Acl, Perms } from '@quorate/client/core'
import type { BytesClient } from './bytes-client.ts'
import type { Limit } from './limit.ts'
import { codeOf } from './outcome.ts'

/** Every identity that has the permission `holding` also gets `added`. */
export function withPerms(
  acl: readonly Acl[],
  { holding, added }: { readonly holding: number; readonly added: number },
): readonly Acl[] {
  return acl.map(({ id, perms }) => ({ id, perms: perms & holding ? perms | added : perms }))
}

/** Whether the node's ACL grants anything that `allowed` does not. False if the node is missing or this client may not see its ACL. */
export async function grantsMore(
  zk: BytesClient,
  path: string,
  allowed: readonly Acl[],
  limit: Limit,
): Promise<boolean> {
  const found = await zk.getAcl(path, limit.call).catch(ignoreInaccessible)
  return (
    found?.acl.some(({ id, perms }) => (perms & Perms.all & ~permsOf(id, allowed)) !== 0) === true
  )
}

/** Replaces an ACL that grants more than `acl`, if this client may. */
export async function restrict(
  zk: BytesClient,
  path: string,
  acl: readonly Acl[],
  limit: Limit,
): Promise<void> {
  if (await grantsMore(zk, path, acl, limit))
    await zk.setAcl(path, acl, limit.call).catch(ignoreInaccessible)
}

function permsOf(holder: Acl['id'], acl: readonly Acl[]): number {
  return acl
    .filter(
      ({ id }) => id.scheme === 'world' || (id.scheme === holder.scheme && id.id === holder.id),
    )
    .reduce((all, { perms }) => all | perms, 0)
}

function ignoreInaccessible(error: unknown): undefined {
  if (codeOf(error) !== 'NoNode' && codeOf(error) !== 'NoAuth') throw error
}
