/** An application may create the parents of its subtree, and a private ACL on a shared one would lock the others out. */
import { openAcl } from '@quorate/client'
import { unless } from '@quorate/client/zookeeper-error'
import { ancestorsOf, isAtOrBelow } from '@quorate/protocol/client/path-relations'
import type { Grant } from '@quorate/replica/access/access-rules'
import type { UserClient } from '../users/user-client.ts'

/** The nodes above both this write grant and one of another subject, from the top down. An application creates its own subtree itself. */
export function sharedParentsOf(
  { subject, path, allow }: Grant,
  grants: readonly Grant[],
): string[] {
  if (allow !== 'write' || isAtOrBelow(path, '/zookeeper')) return []
  const others = grants.filter((it) => it.allow === 'write' && it.subject !== subject)
  return ancestorsOf(path)
    .filter((parent) => others.some((it) => it.path.startsWith(`${parent}/`)))
    .filter((parent) => !others.some((it) => it.path !== '/' && isAtOrBelow(parent, it.path)))
}

/** Leaves an existing node as it is. @returns whether it was missing */
export async function createParent(zk: UserClient, path: string): Promise<boolean> {
  const created = await unless(zk.create(path, new Uint8Array(), { acl: openAcl }), 'NodeExists')
  return created !== undefined
}
