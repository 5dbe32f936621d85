/** The node below which the contenders for a lock queue. */
import { type Acl, Perms, type ZooKeeperError } from '@quorate/client'
import { permsOf } from '@quorate/recipes/foundation/derived-acl'
import type { Client } from '../../connection/tool-session.ts'

/** @throws Error if nobody could queue below a node with this ACL */
export function checkLockAcl(acl: readonly Acl[] | undefined): void {
  const needed = Perms.create | Perms.delete | Perms.read
  if (acl === undefined || (permsOf(acl) & needed) === needed) return
  throw new Error('PATH gets the same ACL, so --acl must grant c, d and r, as in auth::cdrwa')
}

/** @throws Error if nobody could claim a firing in a node with this ACL */
export function checkFiringsAcl(acl: readonly Acl[] | undefined): void {
  if (acl === undefined || (permsOf(acl) & Perms.write) !== 0) return
  throw new Error(
    '--every and --once write to PATH/firings, so --acl must grant w, as in auth::cdrwa',
  )
}

/** Whether the path exists and, unlike `wanted`, lets everyone add or delete contenders. */
export async function isMoreOpen(
  zk: Client,
  path: string,
  wanted: readonly Acl[],
): Promise<boolean> {
  // The attempt to acquire the lock reports any failure that matters.
  const found = await zk.getAcl(path).catch(() => undefined)
  const surplus = publicPermsOf(found?.acl ?? []) & ~publicPermsOf(wanted)
  return (surplus & (Perms.create | Perms.delete)) !== 0
}

/** kazoo creates the path of a lock only once, and fails if the server later removes it as an empty container. */
export async function ensurePersistent(
  zk: Client,
  path: string,
  signal: AbortSignal,
): Promise<void> {
  if ((await zk.exists(path, { signal })) !== null) return
  await zk
    .create(path, undefined, { createParents: true, signal })
    .catch((error: ZooKeeperError) => {
      if (error.code !== 'NodeExists') throw error
    })
}

function publicPermsOf(acl: readonly Acl[]): number {
  return permsOf(acl.filter(({ id }) => id.scheme === 'world'))
}
