import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LightClients } from '../../src/admission/light-clients.ts'

/** Whether a light client counts as active after each period, if one client has these costs beside a heavy one. */
function activityOf(costs: readonly number[]): readonly boolean[] {
  const clients = new LightClients()
  return costs.map((cost, period) => {
    clients.add(1, 50_000)
    clients.add(2, cost)
    clients.advance(250 * period)
    return clients.isActive
  })
}

test('a light client is remembered, unless it turns out to be heavy', () => {
  assert.deepEqual(activityOf([0, 10, 0, 0]), [false, true, true, true])
  assert.deepEqual(activityOf([0, 10, 50_000]), [false, true, false])
})

test('the last requests of a heavy client do not make it light, unless it goes on at that rate', () => {
  assert.deepEqual(activityOf([50_000, 10, 0]), [false, false, false])
  assert.deepEqual(activityOf([50_000, 10, 10]), [false, false, true])
})
