/** Deletes a subtree in batches whose nodes the server chooses, so that the client need not list the subtree. */
import { Capability } from '@quorate/protocol/client/connect-records'
import type { DeleteSubtreeResponse } from '@quorate/protocol/client/large-tree-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { CallBudget } from '../calls/call-budget.ts'
import type { Caller } from '../calls/caller.ts'
import * as operations from '../calls/operations.ts'
import { errorCodeOf, isUnimplemented, ZooKeeperError } from '../zookeeper-error.ts'
import { changedMeanwhile, failureOf, roundsMax, type SubtreeDeletion } from './subtree.ts'
import { isCulprit } from './transaction.ts'

const limitMax = 0x7fff_ffff

/**
 * Counts the nodes, and deletes that many. It counts again if other clients changed the subtree, and gives up when {@link roundsMax}
 * counts have shown no decrease.
 * @returns false if the server declines a batch or, after a reconnection, lacks the extension; the caller then deletes the rest
 */
export async function deleteOnServer(
  caller: Caller,
  budget: CallBudget,
  deletion: SubtreeDeletion,
): Promise<boolean> {
  const { root } = deletion
  let previous = Infinity
  let stalls = 1
  let conflict: ZooKeeperError | undefined
  try {
    for (;;) {
      const count = await countNodes(caller, budget, root)
      if (count >= previous && ++stalls > roundsMax) throw conflict!
      previous = count
      conflict = await deleteCounted(caller, budget, deletion, count)
      if (conflict === undefined) return true
    }
  } catch (error) {
    if (isUnimplemented(error)) return false
    if (!(error instanceof ZooKeeperError)) throw error
    // Another client has finished the job.
    if (error.code === 'NoNode' && error !== conflict && previous !== Infinity) return true
    throw failureOf(deletion, error)
  }
}

/** Errors name the operation `getChildren`, so that they match those of a recursive delete that lists the subtree. */
async function countNodes(caller: Caller, budget: CallBudget, root: string): Promise<number> {
  const descendantCount = await caller.call(budget.limits, () => ({
    ...operations.getAllChildrenNumber(caller.chroot.resolve(root)),
    name: 'getChildren',
    capability: Capability.subtreeDeletes,
  }))
  return descendantCount + 1
}

/** @returns the change by another client that kept the root from being deleted, if there was one */
async function deleteCounted(
  caller: Caller,
  budget: CallBudget,
  deletion: SubtreeDeletion,
  count: number,
): Promise<ZooKeeperError | undefined> {
  const { root, version, batchSize, onProgress } = deletion
  // Do not limit the batch to `count`: a subtree that has grown since it was counted, but fits in one batch, is still deleted atomically.
  const limit = batchSize < limitMax ? Math.max(1, Math.ceil(batchSize)) : limitMax
  const found = deletion.deleted + count
  onProgress?.({ found, deleted: deletion.deleted })
  while (deletion.deleted < found) {
    const reply = await caller.call(budget.limits, () =>
      operations.deleteSubtree(caller.chroot.resolve(root), version, limit),
    )
    const failure = stepFailure(caller, root, reply)
    if (failure !== undefined) {
      if (changedMeanwhile.has(failure.code)) return failure
      throw failure
    }
    const isLast = reply.results[0]?.type !== OpCode.check
    deletion.deleted += reply.results.length - (isLast ? 0 : 1)
    onProgress?.({ found: Math.max(found, deletion.deleted), deleted: deletion.deleted })
    if (isLast) return undefined
  }
  return new ZooKeeperError('NotEmpty', { op: 'multi', path: root })
}

function stepFailure(
  { chroot }: Caller,
  root: string,
  { results, refusal }: DeleteSubtreeResponse,
): ZooKeeperError | undefined {
  for (const result of results) {
    if (result.type !== -1 || !isCulprit(result.err)) continue
    const op = refusal?.type === OpCode.getChildren ? 'getChildren' : 'multi'
    const path = refusal === undefined ? root : chroot.toClient(refusal.path)
    return new ZooKeeperError(errorCodeOf(result.err), { op, path })
  }
  return undefined
}
