import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ClosedQuorum } from '../../../src/checkers/consensus/closed-quorum.ts'
import type { Observation } from '../../../src/history/observation.ts'

/** server1 leads three voters, and the given servers end at time 0. */
function afterEndOf(servers: readonly string[], losesPower = false) {
  const checker = new ClosedQuorum()
  const see = (atMs: number, type: Observation['type'], fields: object = {}) =>
    checker.observe({ type, server: 'server1', ...fields } as Observation, atMs * 1_000)
  see(0, 'membershipChanged', { text: 'server.1=a\nserver.2=b\nserver.3=c' })
  see(0, 'termStarted', { role: 'leading' })
  for (const server of servers) see(0, 'serverEnded', { server, losesPower })
  return see
}

const followers = ['server2', 'server3']

test('a leader that steps down long after its quorum has exited is reported', () => {
  assert.match(afterEndOf(followers)(500, 'termEnded')!, /server1 still leads 500 ms after/)
})

test('a successor that starts to lead without a quorum is reported', () => {
  const see = afterEndOf(['server1', 'server2'])
  assert.match(see(500, 'termStarted', { server: 'server3', role: 'leading' })!, /server3/)
})

test('a survivor may open only read-only sessions until a voter returns', () => {
  const see = afterEndOf(followers)
  assert.equal(see(10, 'termEnded'), undefined)
  assert.equal(see(500, 'connected', { isReadOnly: true }), undefined)
  assert.match(see(500, 'connected')!, /opens a read-write session/)
  see(600, 'loaded', { server: 'server2' })
  assert.equal(see(700, 'connected'), undefined)
})

test('a leader may stay if a quorum remains, or if its followers lost power', () => {
  assert.equal(afterEndOf(['server2'])(500, 'ticked'), undefined)
  assert.equal(afterEndOf(followers, true)(500, 'ticked'), undefined)
})
