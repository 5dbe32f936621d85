/** Elections on long links, with cut links and without. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ConsensusName, consensusNames } from '../../src/engine/engine.ts'
import { Ensemble } from '../replication/ensemble.ts'
import { delayDials, outageMsOf, type Placement } from './cut-links.ts'

const roundTripMs = 600
const delayMs = () => roundTripMs / 2
const usual = { behindIds: [], isSilent: true, pauseMs: 0, roundTripMs }
const cases: Record<string, Placement> = {
  'the best vote is relayed a round trip late': {
    ...usual,
    sites: 'aabcc',
    leaderId: 5,
    behindIds: [4],
    failure: 'refuses',
  },
  'the quorum port of a needed winner drops packets': {
    ...usual,
    sites: 'cic',
    leaderId: 3,
    failure: 'drops',
  },
  'the quorum port of a needed winner refuses connections': {
    ...usual,
    sites: 'cic',
    leaderId: 3,
    failure: 'refuses',
  },
}

/** Five servers whose leader has just crashed. */
function withoutLeader(engine: ConsensusName) {
  const voters = [1, 2, 3, 4, 5]
  const ensemble = new Ensemble(engine, { tickTimeMs: 2_000, voters, delayMs })
  for (const server of ensemble.servers) delayDials(server, roundTripMs / 2, 'network')
  const { world, leader, followers } = ensemble.serve()
  world.run(3_000)
  world.reports.length = 0
  leader.crash()
  return { world, followers }
}

for (const engine of consensusNames) {
  for (const [name, placement] of Object.entries(cases))
    test(`${engine}: writes resume within 10 s if ${name}`, () => {
      const outageMs = outageMsOf(engine, placement)
      assert.ok(outageMs > 0 && outageMs < 10_000, `${outageMs} ms`)
    })

  test(`${engine}: no follower leaves a winner that is only far away`, () => {
    const { world, followers } = withoutLeader(engine)
    world.runUntilServing(followers, 5_000)
    assert.ok(!world.hasReported('LEADER_UNREACHABLE') && !world.hasReported('LEADER_AVOIDED'))
  })
}

test('zab: followers wait for a distant winner that opens its quorum port a second late', () => {
  const { world, followers } = withoutLeader('zab')
  world.brokenQuorumPorts.set(4, 'refuses')
  world.runUntil(() => world.server(4).member!.state === 'leading')
  world.run(1_000)
  world.brokenQuorumPorts.clear()
  world.runUntilServing(followers, 4_000)
  assert.equal(world.leader?.id, 4)
  assert.ok(!world.hasReported('LEADER_UNREACHABLE'))
})

test('raft: servers that have yielded to an unreachable rival do not always split the vote', () => {
  const placement = { ...usual, sites: 'aacbc', leaderId: 5, failure: 'drops' } as const
  const outagesMs = Array.from({ length: 20 }, (_, jitter) =>
    outageMsOf('raft', { ...placement, roundTripMs: 300 }, jitter + 1),
  )
  assert.ok(outagesMs.filter((ms) => ms < 6_000).length >= 5, outagesMs.join())
})
