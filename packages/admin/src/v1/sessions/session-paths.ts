/** Lists the ephemeral nodes and watches of a session, as far as the user may see them. */
import { Perms } from '@quorate/protocol/client/acl'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ServerReplica } from '@quorate/replica/composition/server-replica'
import { isAllowed } from '@quorate/tree/acl/acl-check'
import { absent, rootNode } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import type { FastifyRequest } from 'fastify'
import { mayUseWord, requireUser } from '../../access/access.ts'
import type { AdminContext } from '../../admin-context.ts'
import type { SessionDetail, SessionWatch } from '../contract/sessions.ts'

/** Limits of what is examined for each list. */
const pathsMax = 1_000
const pathBytesMax = 1_048_576

export function sessionPaths(
  request: FastifyRequest,
  { config }: AdminContext,
  replica: ServerReplica,
  id: SessionId,
): Pick<SessionDetail, 'ephemerals' | 'watches'> {
  const { tree } = replica
  const { identities } = requireUser(request)
  const mayRead = (node: number): boolean =>
    config.skipAcl || isAllowed(tree.acl(node), Perms.read, identities, config.clientSasl.anyUserId)
  const visible = <T>(word: string, entries: Iterable<readonly [Uint8Array, T]>): [string, T][] => {
    const seesAll = mayUseWord(request, word)
    return [...bounded(entries)]
      .filter(([path]) => seesAll || isBrowsable(tree, path, mayRead))
      .map(([path, value]) => [Buffer.from(path).toString(), value])
  }
  const connection = replica.inspection.connectionOf(id)
  const watches = visible('wchc', connection ? tree.watches.watchesOf(connection) : [])
  return {
    ephemerals: visible('dump', ephemeralsOf(tree, id)).map(([path]) => path),
    watches: watches.map(([path, kind]): SessionWatch => ({ path, kind })),
  }
}

function* ephemeralsOf(tree: Tree, id: SessionId): Iterable<readonly [Uint8Array, SessionId]> {
  for (const path of tree.znodes.ephemeralPaths(id)) yield [path, id]
}

/** The first entries, each of which begins with a path. */
export function* bounded<T extends readonly [Uint8Array | string, ...unknown[]]>(
  entries: Iterable<T>,
): Iterable<T> {
  let count = 0
  let lengthBytes = 0
  for (const entry of entries) {
    yield entry
    lengthBytes += entry[0].length
    if (++count === pathsMax || lengthBytes >= pathBytesMax) return
  }
}

/** Whether the user could find the path by listing children from the root. */
function isBrowsable(
  { znodes }: Tree,
  path: Uint8Array,
  mayRead: (node: number) => boolean,
): boolean {
  let node = znodes.find(path, 0, path.length)
  if (node === absent) return false
  while (node !== rootNode) {
    node = znodes.parent(node)
    if (!mayRead(node)) return false
  }
  return true
}
