/** Keeps a write away from a node that was deleted and created again. Such a node starts at version 0, so only its czxid shows that. */
import { type Stat, ZooKeeperError } from '@quorate/client'
import { commitMulti } from '@quorate/client/changes/undo-calls'
import { hasCode, unless } from '@quorate/client/zookeeper-error'
import { checkOf } from '@quorate/data-tools/undo/undo-batches'
import type { MultiOp, MultiResult } from '@quorate/protocol/client/multi-records'
import type { UserClient } from '../users/user-client.ts'
import { statJson } from './node-json.ts'
import { treeError } from './tree-error.ts'

export interface NodeIdentity {
  readonly path: string
  readonly czxid: string
}

/** @throws HttpError or ZooKeeperError unless the user can see that the node still has the czxid */
export async function requireSameNode(zk: UserClient, node: NodeIdentity): Promise<void> {
  const { path } = node
  // A follower may not have applied the latest changes yet.
  await zk.sync(path)
  // A user with only the ADMIN permission gets the Stat with the ACL.
  const stat =
    (await unless(zk.exists(path), 'NoAuth')) ?? (await unless(zk.getAcl(path), 'NoAuth'))?.stat
  if (stat === undefined) {
    const message = `The czxid of ${path} cannot be checked without the READ or ADMIN permission on it.`
    throw treeError('NO_AUTH', message, { path })
  }
  if (isSameNode(stat, node)) return
  const message = `${path} was deleted and created again. Read it again before retrying.`
  throw treeError('BAD_VERSION', message, { path, stat: statJson(stat) })
}

/**
 * Sends the operations in one multi with a check of the czxid.
 * @returns their results, or undefined if no multi can hold both. The czxid has then been checked alone, and the caller must write.
 */
export async function commitIfSameNode(
  zk: UserClient,
  node: NodeIdentity,
  ops: readonly MultiOp[],
): Promise<readonly MultiResult[] | undefined> {
  const check = checkOf(node.path, { czxid: Number(node.czxid), version: -1, aversion: -1 })
  try {
    return (await commitMulti(zk, [check, ...ops])).slice(1)
  } catch (error) {
    if (!isCheckRefused(error)) throw error
  }
  await requireSameNode(zk, node)
  return undefined
}

/** For a write that was not atomic with its check. @throws HttpError if the write has changed another node */
export function requireWroteSameNode(stat: Stat, node: NodeIdentity): void {
  if (isSameNode(stat, node)) return
  const message = `${node.path} was deleted and created again during the request, and the new node has received the change. Check that node.`
  throw treeError('OUTCOME_UNKNOWN', message, { path: node.path })
}

function isSameNode(stat: Stat, { czxid }: NodeIdentity): boolean {
  return BigInt(stat.czxid) === BigInt(czxid)
}

/** The leader is Apache ZooKeeper, the paths span partition units, the value nearly fills a request, or the user lacks READ. */
function isCheckRefused(error: unknown): boolean {
  if (hasCode(error, 'NoAuth') && error.index === 0) return true
  const codes = ['Unimplemented', 'BadArguments', 'RequestTooLarge']
  return error instanceof ZooKeeperError && codes.includes(error.code)
}
