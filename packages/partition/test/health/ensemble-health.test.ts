import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toleranceOf } from '@quorate/consensus/quorum/health'
import {
  dataGroupHealthOf,
  degradedGroups,
  type EnsembleHealth,
  whyLessDurable,
} from '../../src/health/ensemble-health.ts'

/** `'123'` is a group on servers 1 to 3, and `'123/12'` one in which only 1 and 2 are in sync. The root group comes first. */
function healthOf(texts: readonly string[], replicas = 3): EnsembleHealth {
  const groups = texts.map((text, id) => {
    const [voters, inSync = voters] = text.split('/').map((ids) => Array.from(ids, Number))
    return { id, voters, inSync }
  })
  const members = [...new Set([...groups[0].voters, ...groups[0].inSync])]
  return { groups, members, excluded: [], replicas }
}

function obstacle(texts: readonly string[], from: number, to: number, replicas = 3): string {
  return whyLessDurable(healthOf(texts, replicas), { from, to }) ?? 'none'
}

test('a unit does not move to a group with fewer voters', () => {
  assert.match(obstacle(['123', '1'], 0, 1), /it has 1 of 3 replicas/)
  assert.match(obstacle(['123', '123', '12'], 1, 2), /it has 2 of 3 replicas/)
  assert.match(obstacle(['12', '1'], 0, 1), /it has 1 of 2 replicas/)
  assert.equal(obstacle(['123', '12', '123'], 1, 2), 'none')
})

test('a unit does not move to a group that survives fewer failures', () => {
  assert.match(obstacle(['12345/1234', '123', '345/34'], 1, 2), /server 5 is not in sync/)
  assert.match(obstacle(['123', '123/'], 0, 1), /Group 1 has no quorum/)
  assert.equal(obstacle(['123/12', '123/12'], 0, 1), 'none')
})

test('the number of replicas limits what a move needs, and the root group takes any unit', () => {
  assert.equal(obstacle(['12345', '123'], 0, 1), 'none')
  assert.equal(obstacle(['123', '2'], 0, 1, 1), 'none')
  assert.equal(obstacle(['1/123', '123'], 1, 0), 'none')
})

test('units stay in the root group of a new cluster while servers can give the target replicas', () => {
  assert.match(obstacle(['1/123', '1'], 0, 1), /still getting its replicas/)
  assert.equal(obstacle(['1', '1'], 0, 1), 'none')
  assert.equal(obstacle(['1/12', '1'], 0, 1), 'none')
})

test('a group is degraded if it lacks a replica that it could have, or has one out of sync', () => {
  const health = healthOf(['123', '123', '12', '123/12', '1239/123', '123/'])
  assert.deepEqual(
    degradedGroups(health).map(({ id }) => id),
    [2, 3, 4],
  )
})

test('a removal counts as soon as it is recorded, although the last status is older', () => {
  const status = { voters: [1, 2, 3], caughtUp: [1, 2, 3] }
  const tolerance = (rest: object): number =>
    toleranceOf(
      dataGroupHealthOf({ id: 1, founders: [], hosts: [1, 2, 3], ...rest }, status, () => true),
    )
  assert.equal(tolerance({}), 1)
  assert.equal(tolerance({ change: { remove: 3 } }), 0)
  assert.equal(tolerance({ hosts: [1, 2] }), 0)
  assert.equal(tolerance({ hosts: [1, 2, 3, 4], change: { add: 4, remove: 3 } }), 1)
  // A group of two has three voters in the middle of a replacement.
  assert.equal(tolerance({ change: { add: 1, remove: 2 } }), 0)
})
