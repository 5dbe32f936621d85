/**
 * Creates a node so that the outcome is known even after a connection loss. The name begins with a random id, by which the node can be
 * found among the children (Curator's protection, `_c_<uuid>-`).
 *
 * 1. After a connection loss, the children are listed after a sync. A node that is not listed was not created and never will be, because
 *    the server that the session has left can no longer act for it.
 * 2. A node that is found counts only if the current session owns it. An earlier session's node is about to expire (CURATOR-498). It is
 *    deleted, because no other client knows about it.
 * 3. A create that is cancelled at any point leaves no node behind while the session lives.
 */
import type { CreateOptions, SessionId, Stat, Zxid } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import type { BytesClient } from './bytes-client.ts'
import { ensureContainer, nameOf } from './container.ts'
import type { Limit } from './limit.ts'
import {
  codeOf,
  isInNextSession,
  isTransient,
  mayHaveBeenApplied,
  ownerOf,
  pauseBeforeRetry,
  sessionOf,
} from './outcome.ts'
import { givingUpSession, removeProtected } from './removal.ts'
import { randomUuid } from './uuid.ts'

export interface ProtectedNode {
  readonly parent: string
  /** The part of the name between the random id and the sequence number, such as `lock-`. */
  readonly name: string
  readonly value?: Uint8Array | undefined
  /** Default: Curator's `_c_<uuid>-`. */
  readonly prefixOf?: (uuid: string) => string
  /** Default: ephemeral and sequential. */
  readonly mode?: Pick<CreateOptions, 'ephemeral' | 'sequential' | 'ttl' | 'acl'>
}

export interface CreatedNode {
  readonly path: string
  readonly name: string
  /** The transaction that created it. */
  readonly czxid: Zxid
  /** The session that owns it; 0 for a node that is not ephemeral. */
  readonly owner: SessionId
}

/**
 * Creates the node, and its parents as containers where they are missing.
 * @throws ZooKeeperError, or the limit's error
 */
export async function protectedCreate(
  zk: BytesClient,
  node: ProtectedNode,
  limit: Limit,
): Promise<CreatedNode> {
  const { parent, value, mode = ephemeralSequential, prefixOf = curatorPrefix } = node
  const prefix = prefixOf(randomUuid(zk.world.random))
  const onRefused = mode.ephemeral
    ? givingUpSession(zk, `${childPath(parent, prefix)}*`)
    : undefined
  let isInDoubt = false
  for (;;) {
    try {
      limit.check()
      if (isInDoubt) {
        const found = await findProtected(zk, parent, prefix, limit)
        if (found !== undefined && (!mode.ephemeral || found.owner === sessionOf(zk))) return found
        if (found !== undefined) await zk.delete(found.path, limit.call)
        isInDoubt = false
      }
      const path = childPath(parent, prefix + node.name)
      return createdNode(await zk.createWithStat(path, value, { ...mode, ...limit.call }))
    } catch (error) {
      const isNext = isInNextSession(zk, error)
      isInDoubt ||= isNext || mayHaveBeenApplied(error)
      const isParentMissing = codeOf(error) === 'NoNode' && parent !== '/'
      if (limit.isOver || !(isParentMissing || isNext || (isInDoubt && isTransient(error)))) {
        if (isInDoubt) void removeProtected(zk, parent, prefix, onRefused)
        throw limit.errorOf(error)
      }
      if (isParentMissing) await ensureContainer(zk, parent, limit)
      // If the deadline or signal ends the pause, the next attempt reports it and cleans up.
      else await limit.join(pauseBeforeRetry(zk)).catch(() => {})
    }
  }
}

const ephemeralSequential = { ephemeral: true, sequential: true }

/** The prefix of a protected node's name in Curator. */
export function curatorPrefix(uuid: string): string {
  return `_c_${uuid}-`
}

/** Finds the node with this prefix, after a sync. */
async function findProtected(
  zk: BytesClient,
  parent: string,
  prefix: string,
  limit: Limit,
): Promise<CreatedNode | undefined> {
  await zk.sync(parent, limit.call)
  const children = await limit.ifExists(zk.children(parent, limit.call))
  const name = children?.find((child) => child.startsWith(prefix))
  if (name === undefined) return undefined
  const path = childPath(parent, name)
  const stat = await zk.exists(path, limit.call)
  return stat === null ? undefined : createdNode({ path, stat })
}

export function createdNode({ path, stat }: { path: string; stat: Stat }): CreatedNode {
  return { path, name: nameOf(path), czxid: stat.czxid, owner: ownerOf(stat) }
}
