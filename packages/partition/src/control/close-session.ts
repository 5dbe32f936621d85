/**
 * Closes a session that has written to data groups. Every step is idempotent, so several servers may run them at once.
 *
 * The session's writes are blocked in all its groups before any ephemeral is deleted. Otherwise it could lose a lock in one group
 * while a write that the lock protects still lands in another. The root group deletes last, so the next holder of a lock outside the units
 * meets none of the session's nodes (ADR 70).
 */
import { formatSessionId, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import type { SessionKey } from '../model/commands.ts'
import { type GroupId, rootGroup } from '../model/records.ts'
import type { GroupAccess } from '../ports/group-access.ts'
import type { Placement } from '../ports/placement.ts'
import { Caller, isTransient } from './caller.ts'
import type { StepObserver } from './steps.ts'

export interface CloseParts extends GroupAccess {
  readonly observer?: StepObserver | undefined
}

export interface Closing {
  readonly session: SessionKey
  readonly groups: readonly GroupId[]
  readonly closingAt: Zxid
}

const stepRetry = { timeoutMs: 2_000 }

/**
 * Closes a session at its client's request, and keeps trying while groups are unavailable.
 * @param done `moved`: the session has reconnected elsewhere and stays open
 * @returns a function that cancels the work. The controller finishes a close that has begun
 */
export function closeSession(
  parts: CloseParts,
  request: { readonly session: SessionId; readonly generation: number },
  done: (outcome: 'closed' | 'moved') => void,
): () => void {
  const caller = new Caller(parts)
  const args = { session: formatSessionId(request.session), generation: request.generation }
  let isCancelled = false
  const run = async (): Promise<'closed' | 'moved'> => {
    parts.observer?.('beginClose', args.session)
    let begun
    do begun = await caller.call(rootGroup, 'beginClose', args, stepRetry)
    while (isTransient(begun))
    if (!begun.ok) return begun.refusal === 'moved' ? 'moved' : 'closed'
    const closing = { session: args.session, ...begun.value }
    while (!(await finishClosing({ ...parts, caller }, closing))) continue
    return 'closed'
  }
  void (async () => {
    const outcome = await run()
    if (!isCancelled) done(outcome)
  })()
  return () => {
    isCancelled = true
    caller.cancel()
  }
}

/** The steps after the session was marked as closing. Resolves to false if a group kept one of them waiting. */
export async function finishClosing(
  parts: CloseParts & { readonly caller: Caller },
  { session, groups, closingAt }: Closing,
): Promise<boolean> {
  const { caller, placement, observer } = parts
  const inAllGroups = async (step: 'block' | 'cleanUp'): Promise<boolean> => {
    observer?.(step, session)
    const existing = groups.filter((group) => !isRemoved(placement, group))
    const outcomes = await Promise.all(
      existing.map((group) => caller.call(group, step, { session, closingAt }, stepRetry)),
    )
    return outcomes.every(({ ok }) => ok)
  }
  if (groups.length > 0 && !((await inAllGroups('block')) && (await inAllGroups('cleanUp'))))
    return false
  observer?.('finishClose', session)
  return (await caller.call(rootGroup, 'finishClose', { session }, stepRetry)).ok
}

/** A placement that is behind, as while the root replica reloads its tree, lacks a group that it does not know yet. */
function isRemoved({ layout, groups }: Placement, group: GroupId): boolean {
  return group < (layout?.nextGroupId ?? 0) && !groups.some(({ id }) => id === group)
}
