/** Elections while some servers cannot reach each other, and their innocent neighbours. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames } from '../../src/engine/engine.ts'
import { Ensemble } from '../replication/ensemble.ts'
import { delayDials, outageMsOf, type Placement } from './cut-links.ts'

const tickTimeMs = 2_000
const usual = { failure: 'drops', behindIds: [], isSilent: true, pauseMs: 0 } as const
const cases: Record<string, Partial<Placement> & Pick<Placement, 'sites' | 'leaderId'>> = {
  'the best server reaches no quorum': { sites: 'aaccb', leaderId: 4 },
  'a proxy accepts the connections of a cut link': {
    sites: 'aaccb',
    leaderId: 4,
    failure: 'hangs',
  },
  'the best vote is relayed late': {
    sites: 'cabca',
    leaderId: 4,
    behindIds: [5],
    failure: 'refuses',
  },
  'the winner votes for another': {
    sites: 'aabbc',
    leaderId: 4,
    behindIds: [2, 5],
    failure: 'refuses',
  },
  'one server follows a winner alone': {
    sites: 'accab',
    leaderId: 2,
    behindIds: [1, 3, 4],
    failure: 'refuses',
  },
  'the best of five has a blocked port': { sites: 'cccci', leaderId: 1, behindIds: [2, 3] },
  'the only copy of a write is behind a blocked port': {
    sites: 'icc',
    leaderId: 3,
    behindIds: [2],
  },
  'a proxy forwards nothing to the quorum port of the only server with a write': {
    sites: 'icc',
    leaderId: 3,
    behindIds: [2],
    failure: 'hangs',
  },
  'a needed server can dial no quorum port': {
    sites: 'coc',
    leaderId: 3,
    behindIds: [2],
    failure: 'refuses',
  },
}

for (const engine of consensusNames) {
  for (const [name, placement] of Object.entries(cases))
    test(`${engine}: writes resume within 4 s if ${name}`, () => {
      const outageMs = outageMsOf(engine, { ...usual, ...placement })
      assert.ok(outageMs > 0 && outageMs < 4_000, `${outageMs} ms`)
    })

  for (const [where, delayMs] of [
    ['handshake', 3_500],
    ['network', 1_200],
    ['name', 3_000],
  ] as const)
    test(`${engine}: followers wait ${delayMs} ms for a slow ${where}`, () => {
      const ensemble = new Ensemble(engine, { tickTimeMs, voters: [1, 2, 3, 4, 5] })
      for (const server of ensemble.servers) delayDials(server, delayMs, where)
      const { world, leader, followers } = ensemble.serve()
      world.run(3_000)
      leader.crash()
      world.runUntilServing(followers, delayMs + 500)
    })

  test(`${engine}: an election ends soon after all quorum ports answer again`, () => {
    const { world, leader, followers } = new Ensemble(engine, { tickTimeMs }).serve()
    world.run(3_000)
    for (const { id } of followers) world.brokenQuorumPorts.set(id, 'drops')
    leader.crash()
    world.run(2_500)
    world.brokenQuorumPorts.clear()
    world.runUntilServing(followers, 1_000)
  })

  test(`${engine}: no follower leaves the winner at round trips of 1.5 s`, () => {
    const ensemble = new Ensemble(engine, { tickTimeMs, delayMs: () => 750 })
    for (const server of ensemble.servers) delayDials(server, 1_500, 'network')
    const { world, leader, followers } = ensemble.serve()
    leader.crash()
    world.runUntil(() => world.leader !== undefined)
    ensemble.serve(followers)
    assert.ok(!world.reports.some(({ message }) => /(does|has) not answer/.test(message)))
  })

  for (const cause of ['disk', 'pause'])
    test(`${engine}: followers wait for a winner whose ${cause} takes 2.5 s`, () => {
      const ensemble = new Ensemble(engine, { tickTimeMs }).serve()
      const { world, leader, followers } = ensemble
      const findWinner = () => followers.find(({ member }) => member!.state === 'leading')
      leader.crash()
      world.runUntil(() => findWinner() !== undefined)
      const winner = findWinner()!
      const other = followers.find((it) => it !== winner)!
      if (cause === 'disk') winner.isDiskHeld = true
      world.run(1)
      if (cause === 'pause') world.hold(winner.id, other.id)
      world.run(2_500)
      assert.equal(other.term, undefined)
      assert.ok(!world.hasReported('LEADER_UNREACHABLE'))
    })

  test(`${engine}: a leader is elected although every connection request exceeds the first limit`, () => {
    const ensemble = new Ensemble(engine, { tickTimeMs })
    for (const server of ensemble.servers) delayDials(server, 1_600, 'network')
    ensemble.serve().write()
  })
}

test('a server joins on the election port only if both are partitioned or neither is', () => {
  for (const flags of [
    [true, true],
    [true, false],
    [false, true],
  ]) {
    const { world, servers } = new Ensemble('raft', { tickTimeMs, voters: [1, 2] })
    for (const [at, server] of servers.entries()) {
      world.brokenQuorumPorts.set(server.id, 'refuses')
      server.overrides = { isPartitioned: flags[at] }
      server.start()
    }
    world.run(5_000)
    assert.equal(world.leader !== undefined, flags[0] === flags[1])
  }
})

for (const engine of ['raft', 'paxos'] as const)
  test(`${engine}: a server rejoins on the election port of a leader that keeps its quorum`, () => {
    const ensemble = new Ensemble(engine, { tickTimeMs }).serve()
    const { world, leader, followers } = ensemble
    const late = followers[0]
    late.crash()
    world.brokenQuorumPorts.set(leader.id, 'refuses')
    late.start()
    world.runUntilServing([late], 4_000)
    assert.equal(world.leader, leader)
  })

test('a candidate does not depose a rival that its supporters have elected while it waited', () => {
  const placement = { sites: 'aacbc', leaderId: 2, behindIds: [3], failure: 'hangs' } as const
  assert.ok(outageMsOf('paxos', { ...usual, ...placement }, 1_133) < 1_000)
})
