import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decide } from '../../src/autopilot/decide.ts'
import { planLeave } from '../../src/autopilot/plan-leave.ts'
import type { Policy } from '../../src/autopilot/policy.ts'
import type { ClusterView } from '../../src/autopilot/view.ts'
import { course, describe, policy, viewOf } from './views.ts'

type Case = [name: string, view: string, steps: string, Partial<Policy>?, Partial<ClusterView>?]

// prettier-ignore
const cases: Case[] = [
  ['leaves a complete ensemble alone', 'V V V O', 'steady'],
  ['does nothing when it is off', 'V V V:dead O', 'disabled', { enabled: false }],
  ['grows from one voter to three', 'V O O O', 'promote 2, promote 3, steady'],
  ['does not grow to an even number', 'V O', 'no-spare'],
  ['grows to an even target', 'V O', 'promote 2, steady', { voters: 2 }],
  ['waits until a spare has stayed caught up', 'V V O:new', 'stabilizing'],
  ['does not promote an observer that lags', 'V V O:lagging', 'no-spare'],
  ['does not promote a server that may only observe', 'V V O:only', 'no-spare'],
  ['does not grow the quorum while a voter is down', 'V V V:down O O', 'unsafe', { voters: 5 }],
  ['promotes while a voter is down if the quorum stays', 'V V V V:down O', 'promote 5, voter-unhealthy', { voters: 5 }],
  ['gives a voter time to return', 'V V V:down O', 'voter-unhealthy'],
  ['demotes a dead voter before it promotes the spare', 'V V V:dead O', 'demote 3, promote 4, steady'],
  ['keeps a dead voter until a spare is ready', 'V V V:dead O:new', 'no-spare'],
  ['replaces one dead voter for each spare', 'V V V V:dead V:dead O', 'demote 4, promote 6, no-spare', { voters: 5 }],
  ['drops a dead voter that is not needed', 'V V:dead V V', 'demote 2, steady'],
  ['keeps an extra voter while another is down', 'V V V V:down', 'voter-unhealthy'],
  ['shrinks to the target and keeps the leader', 'V V V V V', 'demote 4, demote 3, steady', {}, { leaderId: 5 }],
  ['keeps the fewest voters that the servers accept', 'V V V', 'demote 3, steady', { voters: 1 }, { votersMin: 2 }],
  ['removes an observer that has long been silent', 'V V V O:dead O:gone O:lagging', 'remove 5, steady'],
  ['keeps observers that the leader cannot see', 'V V V O:gone', 'steady', {}, { hasHiddenObservers: true }],
  ['prefers a spare in a zone without voters', 'V@a V@b O@a O O@c', 'promote 5, steady'],
  ['replaces a voter with a spare in its zone', 'V@a V@b V@c:dead O@a O@c', 'demote 3, promote 5, steady'],
  ['spreads the voters over the zones', 'V@a V@a V@a O@b O@c', 'promote 4, demote 3, promote 5, demote 2, steady'],
  ['does not move a voter for no gain', 'V@a V@a V@b O@b O', 'steady'],
  ['does not move voters while one is down', 'V@a V@a V@b:down O@c', 'voter-unhealthy'],
  ['changes nothing without a quorum', 'V V:dead V:dead O O', 'no-quorum'],
  ['waits for a reconfiguration', 'V O O', 'reconfiguring', {}, { isReconfiguring: true }],
  ['changes nothing with an Apache member', 'V V V:dead O O:apache', 'unsupported'],
  ['changes nothing with weights', 'V V V:dead O', 'unsupported', {}, { isWeighted: true }],
]

for (const [name, text, steps, settings, rest] of cases) {
  test(`autopilot ${name}`, () => {
    assert.equal(course(viewOf(text, rest), settings), steps)
  })
}

test('a step names its reason and the version that it depends on', () => {
  assert.deepEqual(decide(viewOf('V V V:dead O'), policy), {
    action: 'demote',
    serverId: 3,
    version: 7,
    reason: 'Voter 3 has been unhealthy for 5 min, and a spare is ready.',
  })
})

// Server 2 asks to leave.
// prettier-ignore
const departures: Case[] = [
  ['an observer is removed', 'V O', 'remove 2'],
  ['a spare takes over from a healthy voter first', 'V V V O', 'promote 4, demote 2, remove 2'],
  ['a voter that is down goes first', 'V V:down V O', 'demote 2, remove 2'],
  ['a voter needs no spare', 'V V V', 'demote 2, remove 2'],
  ['nothing is promoted while autopilot is off', 'V V V O', 'demote 2, remove 2', { enabled: false }],
  ['the leader hands over first', 'V V V', 'transfer 1, demote 2, remove 2', {}, { leaderId: 2 }],
  ['the leader is demoted if it cannot transfer', 'V V V', 'demote 2, remove 2', {}, { leaderId: 2, canTransfer: false }],
  ['the only voter hands over to a spare', 'O V', 'promote 1, transfer 1, demote 2, remove 2', {}, { leaderId: 2 }],
  ['two voters can leave together', 'V V V:leaving', 'demote 2, remove 2, demote 3, remove 3'],
  ['the last voter stays', 'O:new V', 'refused: unsafe', {}, { leaderId: 2 }],
  ['a voter that the quorum needs stays', 'V V V:down O', 'refused: unsafe'],
  ['an earlier request keeps its turn', 'V:leaving V', 'refused: unsafe'],
  ['a request that is stuck does not block an observer', 'V:leaving O:only', 'remove 2'],
  ['a reconfiguration in flight is no obstacle', 'V O', 'remove 2', {}, { isReconfiguring: true }],
  ['partition groups only delay the removal', 'V O:host', 'remove 2'],
  ['an unknown server is not a member', 'V', 'refused: not-member'],
  ['a member without an agent needs a manual change', 'V:apache O', 'refused: unsupported'],
  ['a member gets time to register its agent', 'V:apache:new O', 'refused: stabilizing'],
  ['weights need a manual change', 'V V V', 'refused: unsupported', { enabled: false }, { isWeighted: true }],
]

for (const [name, text, expected, settings, rest] of departures) {
  test(`leaving: ${name}`, () => {
    const plan = planLeave(viewOf(text, rest), { ...policy, ...settings }, 2)
    assert.equal(
      plan.isSafe ? plan.steps.map(describe).join(', ') : `refused: ${plan.code}`,
      expected,
    )
  })
}

test('a server is not removed while it hosts partition groups', () => {
  assert.equal(course(viewOf('V V V O:leaving:host')), 'unsafe')
  assert.equal(course(viewOf('V V V O:gone:host O:gone')), 'remove 5, unsafe')
})

const courseOf = (text: string, id: number, isLeaving = false): string => {
  const view = viewOf(text)
  const members = view.members.map((it) =>
    it.id === id ? { ...it, isDiverged: true, isLeaving } : it,
  )
  return course({ ...view, members })
}

test('autopilot neither demotes nor removes a member with another history, unless it is leaving', () => {
  assert.equal(courseOf('V V V:dead O', 3), 'unsafe')
  assert.equal(courseOf('V V V O:gone O:gone', 4), 'remove 5, unsafe')
  assert.equal(courseOf('V V V O:gone', 4, true), 'remove 4, steady')
})
