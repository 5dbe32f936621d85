/** The calls of one view that list and delete a node with everything below it. */
import { Capability } from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { CallOptions } from '../calls/call.ts'
import { CallBudget } from '../calls/call-budget.ts'
import type { Caller } from '../calls/caller.ts'
import * as operations from '../calls/operations.ts'
import type { DeleteOptions } from '../options.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'
import { deleteOnServer } from './server-subtree.ts'
import { crossesUnits, deleteSubtree, listSubtree, type SubtreeAccess } from './subtree.ts'
import { multiFailure, type TransactionStep } from './transaction.ts'

const batchSizeDefault = 1000

export async function subtreeOf(
  caller: Caller,
  path: string,
  options: CallOptions,
): Promise<readonly string[]> {
  return caller.inSteps((steps) =>
    listSubtree(accessOf(steps, budgetOf(steps, options), { path, version: -1 }), path),
  )
}

export async function removeSubtree(
  caller: Caller,
  path: string,
  options: DeleteOptions,
): Promise<void> {
  const { batchSize = batchSizeDefault, onProgress } = options
  const version = operations.checkedVersion(
    caller.chroot.resolve(path),
    operations.versionOf(options),
  )
  // Servers refuse to delete the root. A deletion in batches would find that out only after it has deleted the rest of the tree.
  if (caller.chroot.toServer(path) === '/')
    throw new ZooKeeperError('BadArguments', {
      path,
      message: 'The root cannot be deleted. Name a node below it.',
    })
  const deletion = { root: path, version, batchSize, onProgress, deleted: 0 }
  await caller.inSteps(async (steps) => {
    const budget = budgetOf(steps, options)
    const { kept, plain, session } = caller.shared
    // If the subtree has nodes created with `keep`, the client must see their deletion, or it would recreate them in its next session.
    const needsNames = kept.mayKeepIn(caller.chroot.toServer(path))
    const triesServer = !needsNames && !session.lacks(Capability.subtreeDeletes)
    if (triesServer && (await deleteOnServer(steps, budget, deletion)))
      plain.subtreeDeleted(caller.chroot.toServer(path))
    else await deleteSubtree(accessOf(steps, budget, { path, version }), deletion)
  })
}

function budgetOf(caller: Caller, options: CallOptions): CallBudget {
  return new CallBudget(caller.shared.world.clock, caller.limited(options))
}

function accessOf(
  caller: Caller,
  budget: CallBudget,
  root: { readonly path: string; readonly version: number },
): SubtreeAccess {
  const transact = async (guards: readonly string[], paths: readonly string[]): Promise<void> => {
    const steps = [...guards, ...paths].map((path, index): TransactionStep => {
      const type = index < guards.length ? OpCode.check : OpCode.delete
      const version = path === root.path ? root.version : -1
      return { path, op: { type, path: caller.chroot.resolve(path).server, version } }
    })
    const ops = steps.map(({ op }) => op)
    const results = await caller.multi(ops, budget.limits)
    const failure = multiFailure(results, steps)
    if (failure !== undefined) throw failure
  }
  return {
    children: (path) =>
      caller.call(budget.limits, () => operations.getChildren(caller.chroot.resolve(path), false)),
    async deleteTogether(paths) {
      // The root is deleted last. Without this check, a version mismatch would be found after its descendants are gone.
      const guards = root.version === -1 || paths.includes(root.path) ? [] : [root.path]
      try {
        await transact(guards, paths)
      } catch (error) {
        if (guards.length === 0 || !crossesUnits(error, paths)) throw error
        await transact(guards, [])
        await transact([], paths)
      }
    },
  }
}
