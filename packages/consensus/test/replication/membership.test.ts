import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseMembership } from '../../src/quorum/parse-membership.ts'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { engines, Ensemble } from './ensemble.ts'
import { membershipOf, serverLine } from '../world/memberships.ts'

const reconfigurable = { reconfigEnabled: true, standaloneEnabled: false }

for (const engine of engines) {
  test(`${engine}: an ensemble grows from one voter to three, and its leader leaves`, () => {
    const ensemble = new Ensemble(engine, { voters: [1], ...reconfigurable }).serve()
    const { world, servers } = ensemble
    for (const id of [2, 3]) {
      // A new server starts with server lines that already include it.
      const joiner = world.add(id, membershipOf({ voters: [1, 2, 3].slice(0, id) }), reconfigurable)
      servers.push(joiner)
      ensemble.serve()
      assert.equal(joiner.committed.quorums.isVoter(id), false)
      assert.ok(ensemble.leader.reconfigure({ joining: serverLine(id) }) > 0)
      ensemble.write()
    }
    world.server(1).reconfigure({ leaving: '1' })
    world.runUntil(() => (world.leader?.id ?? 1) !== 1)
    ensemble.serve().write()
    for (const { committed } of servers) assert.deepEqual(committed.quorums.voterIds, [2, 3])
  })

  test(`${engine}: one voter changes at a time`, () => {
    const ensemble = new Ensemble(engine, { voters: [1, 2, 3, 4, 5], ...reconfigurable }).serve()
    const { leader } = ensemble
    const [a, b] = ensemble.followers
    assert.equal(leader.reconfigure({ leaving: `${a.id},${b.id}` }), ErrorCode.BadArguments)
    assert.equal(
      leader.reconfigure({ leaving: `${a.id}`, joining: serverLine(6) }),
      ErrorCode.BadArguments,
    )
    assert.match(ensemble.reported(leader.id, 'RECONFIG_REFUSED')!, /changes 2 voters/)
    assert.ok(leader.reconfigure({ joining: serverLine(a.id, 'observer') }) > 0)
    assert.equal(leader.reconfigure({ leaving: `${b.id}` }), ErrorCode.ReconfigInProgress)
    ensemble.world.runUntil(() => a.term?.role === 'observing')
  })

  test(`${engine}: a configuration that is truncated from the log reverts`, () => {
    const ensemble = new Ensemble(engine, reconfigurable).serve()
    const { world, leader: proposer, followers: others } = ensemble
    const version = proposer.reconfigure({ leaving: `${others[0].id}` })
    for (const { id } of others) world.cut(proposer.id, id)
    assert.equal(proposer.lastSeen.version, version)
    world.runUntil(() => proposer.term === undefined)
    ensemble.serve(others)
    for (const { id } of others) world.heal(proposer.id, id)
    ensemble.serve()
    assert.deepEqual(proposer.lastSeen.quorums.voterIds, [1, 2, 3])
  })

  test(`${engine}: weighted quorums and observer masters are refused at the start`, () => {
    const { world, servers } = new Ensemble(engine, { hasObserverMasters: true })
    assert.throws(() => servers[0].start(), {
      code: 'ENGINE_UNSUPPORTED',
      message: /observerMasterPort/,
    })
    const weighted = parseMembership(
      [1, 2, 3].map((id) => serverLine(id)).join('\n') + '\ngroup.1=1:2:3',
    )
    assert.throws(() => world.add(1, weighted).start(), {
      code: 'ENGINE_UNSUPPORTED',
      message: /group\.N/,
    })
  })
}
