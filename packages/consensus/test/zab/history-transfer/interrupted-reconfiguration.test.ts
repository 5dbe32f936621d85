import assert from 'node:assert/strict'
import { test } from 'node:test'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { ensembleOf, proposedAt, settle, type Situation } from './interrupted-reconfiguration.ts'

const staggered: Situation = { active: [1, 2], proposed: [3], logLengthById: { 1: 2, 2: 1, 3: 3 } }

test('a leader is elected when each log is behind the next', () => {
  const { world, servers } = ensembleOf(staggered)
  for (const server of servers) server.start()
  settle(world, servers)
  assert.equal(world.leader?.id, 3)
  for (const { ledger, committed } of servers) {
    assert.equal(ledger.lastZxid, makeZxid(1, 3))
    assert.equal(committed.version, proposedAt)
  }
})

test('what the new configuration may have committed alone is kept', () => {
  // Servers 1, 3 and 4 committed the reconfiguration, server 4 committed 1:3, and server 3 is down.
  const { world, servers } = ensembleOf({
    active: [1, 2, 3],
    proposed: [4],
    logLengthById: { 1: 2, 2: 1, 4: 3 },
  })
  for (const server of servers) server.start()
  settle(world, servers)
  for (const { ledger } of servers) assert.equal(ledger.lastZxid, makeZxid(1, 3))
})

test('no server leads without a quorum of a configuration that may be active', () => {
  const { world, servers } = ensembleOf({
    active: [1, 2, 3],
    proposed: [4, 5, 6],
    logLengthById: { 1: 2, 2: 1, 4: 3 },
  })
  for (const server of servers) server.start()
  assert.throws(() => world.runUntil(() => world.leader !== undefined, 60_000), /timed out/)
})

test('a reconfiguration that a later epoch has discarded is abandoned', () => {
  // Server 3 began epoch 2 without 1:2, synchronised only server 4, and is down.
  const { world, servers } = ensembleOf({
    active: [1, 2, 3],
    proposed: [4],
    logLengthById: { 1: 2, 2: 1, 4: 1 },
  })
  world.server(2).ledger.plant({ acceptedEpoch: 2 })
  world.server(4).ledger.plant({ acceptedEpoch: 2, currentEpoch: 2 })
  for (const server of servers) server.start()
  settle(world, servers)
  for (const { ledger, committed } of servers) {
    assert.equal(ledger.lastZxid, makeZxid(1, 1))
    assert.deepEqual(committed.quorums.voterIds, [1, 2, 3])
  }
})

test('the old configuration continues when only its preferred server knows of a proposed one that is down', () => {
  const { world, servers } = ensembleOf({
    active: [1, 2, 3],
    proposed: [4],
    logLengthById: { 1: 2, 2: 1, 3: 1 },
  })
  for (const server of servers) server.start()
  settle(world, servers)
  for (const { ledger } of servers) assert.equal(ledger.lastZxid, makeZxid(1, 1))
})

test('either end of a history transfer may crash at any point', () => {
  const situation = { active: [1, 2, 3], proposed: [4], logLengthById: { 1: 2, 2: 1, 4: 3 } }
  for (const victimId of [1, 4]) {
    let isOver = false
    for (let stepCount = 0; !isOver; stepCount++) {
      const { world, servers } = ensembleOf(situation)
      for (const server of servers) server.start()
      world.runUntil(() => world.hasReported('HISTORY_FETCHING'))
      for (let step = 0; step < stepCount; step++) world.step()
      isOver = world.hasReported('HISTORY_FETCHED')
      world.server(victimId).crash()
      world.server(victimId).start()
      settle(world, servers)
      for (const { ledger } of servers) assert.equal(ledger.lastZxid, makeZxid(1, 3))
    }
  }
})
