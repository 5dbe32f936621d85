/** Turns the stored list of forgotten paths into events. A user sees only as much of a path as it can find and read now. */
import { Perms } from '@quorate/protocol/client/acl'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import { singleZxidOf } from '@quorate/replica/access/forgotten-paths'
import { Right } from '@quorate/replica/access/grant-tree'
import { isAllowed } from '@quorate/tree/acl/acl-check'
import { absent } from '@quorate/tree/store/node-store'
import type { Credentials } from '../../access/credentials.ts'
import { isGranted } from '../../access/grants.ts'
import type { AdminContext } from '../../admin-context.ts'
import type { ForgottenSubtree } from '../contract/timeline.ts'

/** Each event looks up its path's nodes, which may be on disk. */
const countMax = 64

/** Oldest first. */
export function forgottenSubtrees(context: AdminContext, user: Credentials): ForgottenSubtree[] {
  const { forgotten = [] } = context.requireParts().core.inspection.access
  if (forgotten === 'unreadable') return []
  // The entry without a time stands for those that have expired.
  return forgotten
    .filter(({ path, timeMs }) => timeMs > 0 && isGranted(context, user, path, Right.probe))
    .slice(-countMax)
    .map((entry) => {
      const path = user.isAdministrator ? entry.path : readablePart(context, user, entry.path)
      const zxid = singleZxidOf(entry)
      return {
        at: entry.timeMs,
        zxid: zxid === undefined ? null : `0x${formatZxid(zxid)}`,
        path,
        isExact: path === entry.path,
      }
    })
}

/** The ACLs of deleted nodes and of those in a data group are not known here, so their names are left out too. */
function readablePart(context: AdminContext, { identities }: Credentials, path: string): string {
  const { skipAcl, clientSasl } = context.config
  if (skipAcl) return path
  const { tree } = context.requireParts().core.inspection.replica
  const bytes = Buffer.from(`${path}/`)
  let readableEnd = 1
  for (let slashAt = 0; slashAt >= 0; slashAt = bytes.indexOf('/', readableEnd + 1)) {
    const end = Math.max(slashAt, 1)
    const node = tree.znodes.find(bytes, 0, end)
    if (node === absent) break
    if (!isAllowed(tree.acl(node), Perms.read, identities, clientSasl.anyUserId)) break
    readableEnd = end
  }
  return bytes.toString('utf8', 0, readableEnd)
}
