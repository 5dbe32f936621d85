import assert from 'node:assert/strict'
import { test } from 'node:test'
import { engineDefaults } from '../../src/engine/engine-options.ts'
import { MajorityQuorums } from '../../src/quorum/quorum-system.ts'
import { heartbeatTiming } from '../../src/parts/liveness/heartbeats.ts'
import { QuorumContact } from '../../src/parts/liveness/quorum-contact.ts'

test('the last messages of learners count together, although they leave one by one', () => {
  const clock = { nowMs: 0 }
  const quorums = new MajorityQuorums([1, 2, 3, 4, 5])
  const learners = [2, 3, 4].map((serverId) => ({
    serverId,
    lastContactMs: 0,
    receivedBytes: 0,
    hasHeartbeats: false,
  }))
  const contact = new QuorumContact({
    serverId: 1,
    clock,
    timing: heartbeatTiming(engineDefaults),
    contacts: () => learners,
    isQuorum: (isIn) => quorums.isQuorum(isIn),
  })
  const contactsMs = [500, 510, 520].map((atMs) => {
    learners[0].lastContactMs = clock.nowMs = atMs
    const contactMs = contact.update()
    learners.shift()
    return contactMs
  })
  assert.deepEqual(contactsMs, [0, 500, 510])
})

test('a follower has the whole limit to connect, or to reconnect', () => {
  const lastBeats = [0, 20].map((leavesAt) => {
    let beat = 1
    const clock = { nowMs: 100 }
    const learner = { serverId: 2, lastContactMs: 0, receivedBytes: 0, hasHeartbeats: false }
    const contact = new QuorumContact({
      serverId: 1,
      clock,
      timing: heartbeatTiming(engineDefaults),
      contacts: () => (beat <= leavesAt ? [learner] : []),
      isQuorum: (isIn) => isIn(2),
    })
    while (contact.beat() === undefined) clock.nowMs = 100 * ++beat
    assert.ok(!contact.isSilent(2), 'its next connection starts afresh')
    return beat
  })
  assert.deepEqual(lastBeats, [10, 29])
})

test('early heartbeats do not shorten the limit', () => {
  const endsMs = [100, 95].map((intervalMs) => {
    const clock = { nowMs: 0 }
    const learner = { serverId: 2, lastContactMs: 0, receivedBytes: 0, hasHeartbeats: true }
    const contact = new QuorumContact({
      serverId: 1,
      clock,
      timing: heartbeatTiming(engineDefaults),
      contacts: () => [learner],
      isQuorum: (isIn) => isIn(2),
    })
    while (contact.beat() === undefined) clock.nowMs += intervalMs
    return clock.nowMs
  })
  assert.deepEqual(endsMs, [900, 950])
})
