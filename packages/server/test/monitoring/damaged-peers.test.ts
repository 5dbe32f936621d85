import assert from 'node:assert/strict'
import { it } from 'node:test'
import { setImmediate as nextIteration } from 'node:timers/promises'
import type { EngineStatus } from '@quorate/consensus/engine/engine'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { DamagedPeers } from '../../src/monitoring/damaged-peers.ts'

const lines = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888`).join('\n')

/** Server 1 leads, and server 2 follows it. */
function leader() {
  const third = { answer: { text: 'Data: diverged server=3 others=1\n' } as object | string }
  const askedIds: number[] = []
  const peers = new DamagedPeers({
    memberships: { committed: parseMembership(lines, { multiAddressEnabled: false }) },
    config: { serverId: 1 },
    questions: {
      ask: (id: number) => Promise.resolve(void askedIds.push(id)).then(() => third.answer),
    },
  } as never)
  let nowMs = 0
  const divergedAfterTick = async (...learnerIds: number[]): Promise<number[]> => {
    const learners = learnerIds.map((serverId) => ({ serverId, isCaughtUp: true }))
    peers.ticked((nowMs += 3_000), 'leader', () => learners as never as EngineStatus['learners'])
    await nextIteration()
    return peers.problems.map(({ serverId }) => serverId)
  }
  return { third, askedIds, divergedAfterTick }
}

it('a leader asks only absent members, and remembers another history until that member returns', async () => {
  const { third, askedIds, divergedAfterTick } = leader()
  assert.deepEqual(await divergedAfterTick(2), [])
  assert.deepEqual(await divergedAfterTick(2), [3])
  third.answer = 'unreachable'
  assert.deepEqual(await divergedAfterTick(2), [3])
  assert.deepEqual(await divergedAfterTick(2, 3), [])
  assert.deepEqual(askedIds, [3, 3])
})

it('a leader does not mistake a member that is down for one with another history', async () => {
  const { third, divergedAfterTick } = leader()
  third.answer = 'unreachable'
  await divergedAfterTick(2)
  assert.deepEqual(await divergedAfterTick(2), [])
})
