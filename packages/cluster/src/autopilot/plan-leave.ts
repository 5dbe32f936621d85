/** Predicts a departure by running autopilot on the view, so a dry run and the departure itself follow the same rules. */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { decide } from './decide.ts'
import type { Policy } from './policy.ts'
import { groupObjectionTo, viewAfter } from './safety.ts'
import type { Change, LeavePlan, Wait } from './step.ts'
import type { ClusterView } from './view.ts'

interface Forecast {
  readonly steps: readonly Change[]
  /** The leaving members that cannot be removed. */
  readonly stuckIds: readonly number[]
  readonly wait?: Wait
}

/** The time that a member's agent gets to register itself after the member has connected. */
const registrationMs = 10_000

/** A departure is safe if it can be completed with the present health, and does not block one that was requested earlier. */
export function planLeave(view: ClusterView, policy: Policy, serverId: number): LeavePlan {
  if (!view.members.some(({ id }) => id === serverId)) {
    return { isSafe: false, code: 'not-member', reason: `Server ${serverId} is not a member.` }
  }
  const unregistered = view.members.find(
    ({ isUnmanaged, forMs }) => isUnmanaged && forMs < registrationMs,
  )
  if (unregistered !== undefined) {
    const reason = `Server ${unregistered.id} has only just connected, and has not registered yet.`
    return { isSafe: false, code: 'stabilizing', reason }
  }
  const objection = groupObjectionTo(view, serverId)
  if (objection !== undefined) return { isSafe: false, code: 'unsafe', reason: objection }
  // A reconfiguration in flight only delays the departure. So do replicas of partition groups, which the balancer moves off a leaving
  // member. Each step is checked again before it is taken.
  const vacated = view.members.map((member) => ({ ...member, hostsGroups: false }))
  const now = { ...view, members: vacated, isReconfiguring: false }
  const members = vacated.map((member) =>
    member.id === serverId ? { ...member, isLeaving: true } : member,
  )
  const { steps, stuckIds, wait } = forecast({ ...now, members }, policy)
  if (wait === undefined) return { isSafe: true, steps }
  const stuckAnyway = forecast(now, policy).stuckIds
  const isSafe = stuckIds.every((id) => id !== serverId && stuckAnyway.includes(id))
  return isSafe ? { isSafe, steps } : { isSafe, code: wait.code, reason: wait.reason }
}

function forecast(start: ClusterView, policy: Policy): Forecast {
  const steps: Change[] = []
  for (let view = start; ;) {
    const stuckIds = view.members.filter(({ isLeaving }) => isLeaving).map(({ id }) => id)
    if (stuckIds.length === 0) return { steps, stuckIds }
    const step = decide(view, policy)
    if (step.action === 'wait') return { steps, stuckIds, wait: step }
    steps.push(step)
    assertInvariant(steps.length <= 8 * start.members.length, 'autopilot settles', steps.length)
    view = viewAfter(view, step)
  }
}
