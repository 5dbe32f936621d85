import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { viewAfter } from '../../src/autopilot/safety.ts'
import { decide } from '../../src/autopilot/decide.ts'
import { planLeave } from '../../src/autopilot/plan-leave.ts'
import type { Policy } from '../../src/autopilot/policy.ts'
import type { Change } from '../../src/autopilot/step.ts'
import type { ClusterView, MemberView } from '../../src/autopilot/view.ts'
import { policy as base, viewOf } from './views.ts'

const runs = { numRuns: Number(process.env['AUTOPILOT_RUNS'] ?? 1_500) }

const rarely = (oneIn: number) => fc.nat(oneIn - 1).map((n) => n === oneIn >> 1)
const duration = fc.constantFrom(
  ...[base.stableAfterMs, base.deadAfterMs, base.removeAfterMs].flatMap((ms) => [ms - 1, ms]),
)
const anyMember = fc.record({
  isVoter: fc.boolean(),
  zone: fc.constantFrom('a', 'b', 'c', undefined),
  isHealthy: rarely(4).map((isDown) => !isDown),
  forMs: duration,
  silentMs: duration,
  isLeaving: rarely(8),
  isObserverOnly: rarely(8),
  isUnmanaged: rarely(100),
})
const anyView = fc
  .record({
    members: fc.array(anyMember, { minLength: 1, maxLength: 10, size: 'max' }),
    leader: fc.nat(),
    version: fc.nat(),
    isReconfiguring: rarely(30),
    isWeighted: rarely(30),
    hasHiddenObservers: rarely(10),
    votersMin: fc.constantFrom(1, 1, 2),
    canTransfer: fc.boolean(),
  })
  .map(({ members, leader, ...rest }): ClusterView => {
    const leaderId = (leader % members.length) + 1
    const numbered = members.map((member, index) => ({
      ...member,
      id: index + 1,
      ...(index + 1 === leaderId && { isVoter: true, isHealthy: true }),
    }))
    return { ...rest, leaderId, members: numbered }
  })
const anyPolicy = fc
  .record({ voters: fc.integer({ min: 1, max: 7 }), isOff: rarely(10) })
  .map(({ voters, isOff }): Policy => ({ ...base, voters, enabled: !isOff }))

const voters = (view: ClusterView) => view.members.filter(({ isVoter }) => isVoter)
const zones = (list: MemberView[]) => new Set(list.map(({ zone }) => zone)).size
const isHealthy = (member: MemberView) => member.isHealthy
const hasQuorum = (view: ClusterView) =>
  2 * voters(view).filter(isHealthy).length > voters(view).length
const isSpare = (member: MemberView) =>
  !member.isVoter &&
  member.isHealthy &&
  member.forMs >= base.stableAfterMs &&
  !member.isLeaving &&
  !member.isObserverOnly

/** Runs autopilot until it waits, and fails if it never does. */
function settle(
  start: ClusterView,
  policy: Policy,
  onChange: (view: ClusterView, change: Change) => void = () => {},
): ClusterView {
  let view = start
  for (let count = 0; count <= 4 * start.members.length; count++) {
    const step = decide(view, policy)
    assert.match(step.reason, /^[A-Z].*\.$/)
    assert.doesNotMatch(step.reason, /undefined|NaN/)
    if (step.action === 'wait') return view
    onChange(view, step)
    view = viewAfter(view, step)
  }
  return assert.fail('autopilot does not settle')
}

function checkChange(view: ClusterView, policy: Policy, change: Change): void {
  const after = viewAfter(view, change)
  const member = view.members.find(({ id }) => id === change.serverId)!
  assert.equal(change.version, view.version)
  assert.ok(!view.isReconfiguring && !view.isWeighted)
  assert.ok(view.members.every(({ isUnmanaged }) => !isUnmanaged))
  assert.ok(hasQuorum(view) && hasQuorum(after))
  if (change.action === 'promote') {
    assert.ok(policy.enabled && isSpare(member))
    assert.ok(voters(view).length % 2 === 0 || voters(view).every(isHealthy))
  } else if (change.action === 'remove') {
    assert.ok(!member.isVoter)
    const isGone = !member.isHealthy && member.silentMs >= policy.removeAfterMs
    assert.ok(member.isLeaving || (policy.enabled && isGone && !view.hasHiddenObservers))
  } else if (change.action === 'transfer') {
    assert.ok(view.canTransfer && member.isVoter && member.isHealthy && !member.isLeaving)
  } else {
    assert.ok(member.isVoter && voters(after).length >= view.votersMin)
    if (member.isLeaving) return
    const isExtra = voters(view).filter(({ isLeaving }) => !isLeaving).length > policy.voters
    assert.ok(policy.enabled && member.id !== view.leaderId)
    assert.ok(member.isHealthy || member.forMs >= policy.deadAfterMs)
    assert.ok(isExtra || (!member.isHealthy && view.members.some(isSpare)))
  }
}

test('from any state, every change is safe and autopilot comes to rest', () => {
  const actions = new Set<string>()
  fc.assert(
    fc.property(anyView, anyPolicy, (start, policy) => {
      settle(start, policy, (view, change) => {
        actions.add(change.action)
        checkChange(view, policy, change)
      })
    }),
    runs,
  )
  assert.equal(actions.size, 4)
})

test('with a quorum and enough servers, the target is reached and spread over the zones', () => {
  let reached = 0
  fc.assert(
    fc.property(anyView, fc.constantFrom(1, 3, 5), (any, target) => {
      const long = { forMs: base.removeAfterMs, silentMs: base.removeAfterMs }
      const members = any.members.map((member) => ({
        ...member,
        ...long,
        zone: member.zone ?? 'd',
        isObserverOnly: false,
        isUnmanaged: false,
      }))
      const start = viewOf('V', { members, leaderId: any.leaderId, canTransfer: any.canTransfer })
      const staying = members.filter((member) => member.isHealthy && !member.isLeaving)
      if (!hasQuorum(start) || staying.length < target) return
      const end = settle(start, { ...base, voters: target })
      assert.deepEqual(
        end.members.map(({ id }) => id),
        staying.map(({ id }) => id),
      )
      assert.equal(voters(end).length, target)
      assert.equal(zones(voters(end)), Math.min(target, zones(staying)))
      reached++
    }),
    runs,
  )
  assert.ok(reached > runs.numRuns / 4)
})

test('a departure that is accepted takes the steps of its dry run', () => {
  fc.assert(
    fc.property(anyView, anyPolicy, fc.nat(), (any, policy, pick) => {
      const view = { ...any, isReconfiguring: false }
      const serverId = (pick % view.members.length) + 1
      const plan = planLeave(view, policy, serverId)
      if (!plan.isSafe) {
        assert.notEqual(plan.code, 'steady')
        return
      }
      const members = view.members.map((member) =>
        member.id === serverId ? { ...member, isLeaving: true } : member,
      )
      const taken: Change[] = []
      const end = settle({ ...view, members }, policy, (_, change) => taken.push(change))
      assert.deepEqual(taken.slice(0, plan.steps.length), plan.steps)
      assert.ok(end.members.every(({ id }) => id !== serverId))
    }),
    runs,
  )
})
