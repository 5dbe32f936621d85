/** Changes that depend on the version of a node. */
import { openAcl, type Stat } from '@quorate/client'
import { hasCode } from '@quorate/client/zookeeper-error'
import type { z } from 'zod'
import {
  type createNodeBodySchema,
  deletedDescendantsMax,
  type DeleteNodeQuery,
} from '../contract/nodes.ts'
import type { UserClient } from '../users/user-client.ts'
import { aclOf, readState, valueBytes } from './node-json.ts'
import { treeError } from './tree-error.ts'

export interface Expectation {
  readonly path: string
  readonly field: 'version' | 'aversion'
  readonly version: number
  readonly czxid?: string | undefined
}

/** Runs `write`, which passes the version to the server. A conflict reports the current Stat, if the user may read it. */
export async function writeExpecting<T>(
  zk: UserClient,
  { path, field, version, czxid }: Expectation,
  write: () => Promise<T>,
): Promise<T> {
  if (czxid !== undefined) {
    // A follower may not have applied the latest changes yet.
    await zk.sync(path)
    const { stat } = await readState(zk, path)
    if (stat !== null && BigInt(stat.czxid) !== BigInt(czxid)) {
      const message = `${path} was deleted and created again. Read it again before retrying.`
      throw treeError('BAD_VERSION', message, { path, stat })
    }
  }
  try {
    return await write()
  } catch (error) {
    if (!hasCode(error, 'BadVersion') || error.applied !== 'no') throw error
    const { stat } = await readState(zk, path)
    const found = stat === null ? `another ${field}` : `${field} ${stat[field]}`
    const message = `${path} has ${found}, but ${version} was expected. Nothing was changed. Read it again before retrying.`
    throw treeError('BAD_VERSION', message, { path, stat })
  }
}

export async function createNode(
  zk: UserClient,
  path: string,
  body: z.output<typeof createNodeBodySchema>,
  requestBytesMax: number,
): Promise<{ readonly path: string; readonly stat: Stat }> {
  const { value: json, acl: entries, ttlMs: ttl, version, ...options } = body
  const value = valueBytes(json)
  const acl = entries === undefined ? openAcl : aclOf(entries)
  if (!version)
    return await zk.createWithStat(path, value, { ...options, acl, ...(ttl && { ttl }) })
  if (ttl !== undefined || Object.values(options).includes(true))
    throw treeError('BAD_ARGUMENTS', '"version" goes only with "value" and "acl".', { path })
  const { createAtVersion, apacheLeader, withApacheLeader } =
    await import('@quorate/data-tools/undo/node-versions')
  const limits = { chroot: '', requestBytesMax }
  if ((await withApacheLeader(zk, [path], limits)).length > 0) {
    const message = `${path} cannot get version ${version}, because ${apacheLeader}. Nothing was written. Make a Quorate server the leader, or restore the node with version 0.`
    throw treeError('UNIMPLEMENTED', message, { path })
  }
  const node = { path, value, acl, kind: undefined, version }
  return { path, stat: await createAtVersion(zk, node, limits) }
}

/** @returns the number of nodes that were deleted */
export async function deleteNode(zk: UserClient, query: DeleteNodeQuery): Promise<number> {
  const { path, version, recursive = false, descendantsMax = deletedDescendantsMax } = query
  if (path === '/' || path === '/zookeeper')
    throw treeError('BAD_ARGUMENTS', `${path} is a system node and cannot be deleted.`, { path })
  if (!recursive) {
    await zk.delete(path, { version })
    return 1
  }
  let deletedCount = 0
  const requireBounded = (descendantCount: number): void => {
    if (descendantCount <= descendantsMax) return
    const message = `${path} has ${descendantCount} descendants, and the limit is ${descendantsMax}. Delete its subtrees separately, or use deleteall in the shell.`
    throw treeError('SUBTREE_TOO_LARGE', message, { path, descendantCount, deletedCount })
  }
  requireBounded(await zk.allChildrenNumber(path))
  await zk.delete(path, {
    version,
    recursive,
    onProgress: ({ found, deleted }) => {
      deletedCount = deleted
      requireBounded(found - 1)
    },
  })
  return deletedCount
}
