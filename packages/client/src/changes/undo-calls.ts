/** The requests that only `quorate undo` and `quorate history` send. Their paths are those of the client's chroot. */
import { ChangeStatus } from '@quorate/protocol/client/change-records'
import type { MultiOp, MultiResult } from '@quorate/protocol/client/multi-records'
import {
  type ForgetReply,
  type SubtreeHistoryRequest,
  type SubtreePage,
  subtreePage,
  type SubtreePageHead,
  subtreePageHead,
} from '@quorate/protocol/client/subtree-records'
import { type Codec, decode } from '@quorate/protocol/jute/codec'
import { backOffMs, CallBudget } from '../calls/call-budget.ts'
import { callerOf } from '../calls/caller.ts'
import * as operations from '../calls/operations.ts'
import { multiFailure } from '../nodes/transaction.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

export interface PageHooks {
  /** With it, each answer with the status `later` renews the deadline. It may throw. */
  readonly waiting?: (() => void) | undefined
  /** The records are decoded when it has ended, so it can ask for the next page first. */
  readonly arrived?: ((head: SubtreePageHead) => Promise<void>) | undefined
}

/** Repeats the request while its status is `later`. */
export async function readSubtreePage(
  client: object,
  request: SubtreeHistoryRequest,
  { waiting, arrived }: PageHooks = {},
): Promise<SubtreePage> {
  const caller = callerOf(client)
  const { chroot, shared } = caller
  const node = chroot.resolve(request.path)
  const wanted = request.wanted?.map(({ zxid, path }) => ({
    zxid,
    path: chroot.resolve(path).server,
  }))
  let budget = new CallBudget(shared.world.clock, caller.limited({}))
  const call = { op: 'getSubtreeHistory', path: request.path }
  for (let count = 1; ; count++) {
    const bytes = await caller.call(budget.limits, () =>
      operations.getSubtreeHistory(node, { ...request, wanted }),
    )
    const read = <T>(codec: Codec<T>): T => {
      try {
        return decode(codec, bytes)
      } catch (cause) {
        throw new ZooKeeperError('MarshallingError', { ...call, cause })
      }
    }
    await arrived?.(read(subtreePageHead))
    const page = read(subtreePage)
    for (const record of page.records as readonly { path: string }[])
      record.path = chroot.toClient(record.path)
    if (page.status !== ChangeStatus.later) return page
    waiting?.()
    if (waiting) budget = new CallBudget(shared.world.clock, caller.limited({}))
    await budget.pause(backOffMs(shared.world.random, count), call)
  }
}

export function askToForget(client: object, path: string): Promise<ForgetReply> {
  const caller = callerOf(client)
  return caller.call({}, () => operations.forgetHistory(caller.chroot.resolve(path)))
}

/** Sends a multi that may check Stats. @throws ZooKeeperError, with an `index` if an operation has failed */
export async function commitMulti(
  client: object,
  ops: readonly MultiOp[],
): Promise<readonly MultiResult[]> {
  const caller = callerOf(client)
  const resolved = ops.map((op) => ({ ...op, path: caller.chroot.resolve(op.path).server }))
  const results = await caller.multi(resolved, {})
  const failure = multiFailure(
    results,
    resolved.map((op, at) => ({ op, path: ops[at]!.path })),
  )
  if (failure !== undefined) throw failure
  return results
}
