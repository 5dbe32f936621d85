import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decideLeaders } from '../../../src/balancer/decisions/decide-leaders.ts'
import { HostingModel } from './hosting-model.ts'

function fiveGroups(): HostingModel {
  return new HostingModel(
    3,
    Array.from({ length: 5 }, () => [1, 2, 3]),
  )
}

test('leaders are spread with the fewest elections, and the root leader counts', () => {
  const model = fiveGroups()
  model.settle()
  assert.deepEqual(
    model.groups.map(({ leaderId }) => leaderId).toSorted((a, b) => a - b),
    [1, 2, 2, 3, 3],
  )
  assert.equal(model.steps.length, 3)
})

test('no leadership moves while a voter is down', () => {
  const model = fiveGroups()
  model.set(1, { health: 'unsettled' })
  assert.equal(decideLeaders(model.view), undefined)
})

test('a leader in its cooldown stays', () => {
  const { view } = fiveGroups()
  const groups = view.groups.map((group) => ({
    ...group,
    isLeaderCoolingDown: group.record.id !== 4,
  }))
  assert.deepEqual(decideLeaders({ ...view, groups }), {
    action: 'move-leader',
    group: 4,
    to: 2,
    reason:
      'Moving the leadership of group 4 from server 3 to server 2. Server 3 leads 5 groups, and server 2 leads 0.',
  })
})
