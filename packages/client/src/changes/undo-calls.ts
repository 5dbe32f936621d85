/** The requests that only `quorate undo` sends. Their paths are those of the client's chroot. */
import {
  ChangeStatus,
  type MultiOp,
  type SubtreeHistoryRequest,
  type SubtreePage,
} from '@quorate/protocol'
import { backOffMs, CallBudget } from '../calls/call-budget.ts'
import { callerByClient } from '../calls/caller.ts'
import * as operations from '../calls/operations.ts'
import { multiFailure } from '../nodes/transaction.ts'
import type { ZooKeeperError } from '../zookeeper-error.ts'

/** Repeats the request while its status is `later`. With `waiting`, which may throw, each such answer renews the deadline. */
export async function readSubtreePage(
  client: object,
  request: SubtreeHistoryRequest,
  waiting?: () => void,
): Promise<SubtreePage> {
  const caller = callerByClient.get(client)!
  const { chroot, shared } = caller
  const node = chroot.resolve(request.path)
  const wanted = request.wanted?.map(({ zxid, path }) => ({
    zxid,
    path: chroot.resolve(path).server,
  }))
  let budget = new CallBudget(shared.world.clock, caller.limited({}))
  for (let count = 1; ; count++) {
    const page = await caller.call(budget.limits, () =>
      operations.getSubtreeHistory(node, { ...request, wanted }),
    )
    const records = page.records.map((it) => ({ ...it, path: chroot.toClient(it.path) }))
    if (page.status !== ChangeStatus.later) return { ...page, records }
    waiting?.()
    if (waiting) budget = new CallBudget(shared.world.clock, caller.limited({}))
    const call = { op: 'getSubtreeHistory', path: request.path }
    await budget.pause(backOffMs(shared.world.random, count), call)
  }
}

/** Sends a multi that may check Stats. @returns the error of the operation that failed, if any */
export async function tryMulti(
  client: object,
  ops: readonly MultiOp[],
): Promise<ZooKeeperError | undefined> {
  const caller = callerByClient.get(client)!
  const resolved = ops.map((op) => ({ ...op, path: caller.chroot.resolve(op.path).server }))
  return multiFailure(await caller.multi(resolved, {}), [])
}
