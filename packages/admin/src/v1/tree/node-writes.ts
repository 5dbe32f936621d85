/** Changes that depend on the version of a node. */
import { type Acl, type DeleteProgress, openAcl, type Stat } from '@quorate/client'
import { commitMulti } from '@quorate/client/changes/undo-calls'
import { crossesUnits, deleteSubtree, type SubtreeAccess } from '@quorate/client/nodes/subtree'
import { hasCode } from '@quorate/client/zookeeper-error'
import type { MultiOp } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { z } from 'zod'
import {
  type createNodeBodySchema,
  deletedDescendantsMax,
  type DeleteNodeQuery,
} from '../contract/nodes.ts'
import type { UserClient } from '../users/user-client.ts'
import {
  commitIfSameNode,
  type NodeIdentity,
  requireSameNode,
  requireWroteSameNode,
} from './node-identity.ts'
import { aclOf, readState, valueBytes } from './node-json.ts'
import { treeError } from './tree-error.ts'

export interface Expectation {
  readonly path: string
  readonly version: number
  readonly czxid?: string | undefined
}

/** The most nodes that one transaction deletes. */
const batchSize = 1_000

/** Runs `write`, which passes the version to the server. A conflict reports the current Stat, if the user may read it. */
async function writeExpecting<T>(
  zk: UserClient,
  { path, version, czxid }: Expectation,
  field: 'version' | 'aversion',
  write: () => Promise<T>,
): Promise<T> {
  if (czxid !== undefined) await requireSameNode(zk, { path, czxid })
  try {
    return await write()
  } catch (error) {
    if (!hasCode(error, 'BadVersion') || error.applied !== 'no') throw error
    if (czxid !== undefined) await requireSameNode(zk, { path, czxid })
    const { stat } = await readState(zk, path)
    const found = stat === null ? `another ${field}` : `${field} ${stat[field]}`
    const message = `${path} has ${found}, but ${version} was expected. Nothing was changed. Read it again before retrying.`
    throw treeError('BAD_VERSION', message, { path, stat })
  }
}

export function setValue(
  zk: UserClient,
  node: Expectation,
  data: Uint8Array | null,
): Promise<Stat> {
  const { path, version, czxid } = node
  return writeExpecting(zk, node, 'version', async () => {
    if (czxid === undefined) return await zk.set(path, data, { version })
    const set = { type: OpCode.setData, path, data, version }
    const results = await commitIfSameNode(zk, { path, czxid }, [set])
    if (results !== undefined) return (results[0] as { readonly stat: Stat }).stat
    const stat = await zk.set(path, data, { version })
    requireWroteSameNode(stat, { path, czxid })
    return stat
  })
}

/** No multi can set an ACL, so the czxid is checked just before and after. */
export function setAcl(zk: UserClient, node: Expectation, acl: readonly Acl[]): Promise<Stat> {
  const { path, version, czxid } = node
  return writeExpecting(zk, node, 'aversion', async () => {
    const stat = await zk.setAcl(path, acl, { version })
    if (czxid !== undefined) requireWroteSameNode(stat, { path, czxid })
    return stat
  })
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
export function deleteNode(zk: UserClient, query: DeleteNodeQuery): Promise<number> {
  return writeExpecting(zk, query, 'version', () => remove(zk, query))
}

async function remove(zk: UserClient, query: DeleteNodeQuery): Promise<number> {
  const { path, version, czxid, recursive = false, descendantsMax = deletedDescendantsMax } = query
  if (path === '/' || path === '/zookeeper')
    throw treeError('BAD_ARGUMENTS', `${path} is a system node and cannot be deleted.`, { path })
  if (!recursive) {
    const ops = [{ type: OpCode.delete, path, version }]
    const results = czxid && (await commitIfSameNode(zk, { path, czxid }, ops))
    if (!results) await zk.delete(path, { version })
    return 1
  }
  let deletedCount = 0
  const requireBounded = (descendantCount: number): void => {
    if (descendantCount <= descendantsMax) return
    const message = `${path} has ${descendantCount} descendants, and the limit is ${descendantsMax}. Delete its subtrees separately, or use deleteall in the shell.`
    throw treeError('SUBTREE_TOO_LARGE', message, { path, descendantCount, deletedCount })
  }
  requireBounded(await zk.allChildrenNumber(path))
  const onProgress = ({ found, deleted }: DeleteProgress): void => {
    deletedCount = deleted
    requireBounded(found - 1)
  }
  if (czxid === undefined) await zk.delete(path, { version, recursive, batchSize, onProgress })
  else {
    const deletion = { root: path, version, batchSize, onProgress, deleted: 0 }
    await deleteSubtree(guardedAccess(zk, { path, version, czxid }), deletion)
  }
  return deletedCount
}

/** Each transaction checks the version and the czxid of the subtree's root, which is deleted last. */
function guardedAccess(zk: UserClient, root: Expectation & NodeIdentity): SubtreeAccess {
  return {
    children: (path) => zk.children(path),
    async deleteTogether(paths) {
      const deletes = paths.map((path): MultiOp => {
        return { type: OpCode.delete, path, version: path === root.path ? root.version : -1 }
      })
      const check = { type: OpCode.check, path: root.path, version: root.version }
      const guards = paths.includes(root.path) ? [] : [check]
      if (await commitIfSameNode(zk, root, [...guards, ...deletes])) return
      try {
        await commitMulti(zk, [...guards, ...deletes])
      } catch (error) {
        if (guards.length === 0 || !crossesUnits(error, paths)) throw error
        await commitMulti(zk, guards)
        await commitMulti(zk, deletes)
      }
    },
  }
}
