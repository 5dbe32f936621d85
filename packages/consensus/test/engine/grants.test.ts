/** The last server of a Zab ensemble cannot enforce grants. The replica's tests cover how a server knows the mode. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { Ensemble, type EnsembleOptions } from '../replication/ensemble.ts'
import { membershipOf } from '../world/memberships.ts'

function mixed(options?: EnsembleOptions) {
  const ensemble = new Ensemble('zab', options)
  const mode = { isEnforced: false }
  const able = ensemble.servers.slice(0, -1)
  for (const server of able) server.enforcesGrants = () => mode.isEnforced
  return { ensemble, world: ensemble.world, mode, able, old: ensemble.servers.at(-1)! }
}

const roles: Record<string, EnsembleOptions> = {
  follower: {},
  observer: { observers: [4] },
  'observer of a master': { observers: [4], hasObserverMasters: true },
}
for (const [role, options] of Object.entries(roles))
  test(`the ${role} that cannot enforce grants is dropped, and gets nothing until the mode is off`, () => {
    const { ensemble, world, mode, able, old } = mixed(options)
    ensemble.serve(able).serve()
    const { term } = ensemble.leader
    mode.isEnforced = true
    ensemble.write(able)
    const zxid = ensemble.write(able)
    world.run(3_000)
    assert.equal(old.term, undefined)
    assert.ok(old.ledger.lastZxid < zxid)
    assert.equal(ensemble.leader.term, term)
    const { length } = world.reports.filter(({ code }) => code === 'PEER_CANNOT_ENFORCE')
    assert.ok(length >= 1 && length <= able.length)
    mode.isEnforced = false
    ensemble.serve().write()
  })

test('a leader that cannot enforce grants is replaced, although it has the highest ID and an equal log', () => {
  const { ensemble, world, mode, able, old } = mixed()
  ensemble.serve().write()
  world.runUntil(() => world.leader === old || ensemble.leader.member!.transferLeadership(old.id))
  world.runUntil(() => world.leader === old)
  ensemble.serve().write()
  mode.isEnforced = true
  world.run(1_500)
  assert.equal(old.term, undefined)
  ensemble.write(able)
})

test('a voter that has missed the change does not stall the election', () => {
  const { ensemble, world, mode, able, old } = mixed({ voters: [1, 2, 3, 4, 5] })
  ensemble.serve(able.slice(1)).serve().write()
  able[0].crash()
  able[0].enforcesGrants = () => false
  ensemble.write(ensemble.servers.slice(1))
  world.run(50)
  for (const server of ensemble.servers.slice(1)) server.crash()
  mode.isEnforced = true
  for (const server of [old, able[0]]) server.start()
  world.run(500)
  world.serve(able.slice(0, 3), 2_000)
  assert.equal(old.term, undefined)
})

test('an unlisted observer is served, and can be added, only if it can enforce grants', () => {
  const { ensemble, world, mode, able } = mixed({ reconfigEnabled: true })
  mode.isEnforced = true
  ensemble.serve(able).write(able)
  const [old, current] = world.addAll(
    [8, 9],
    membershipOf({ voters: [1, 2, 3], observers: [8, 9] }),
  )
  current.enforcesGrants = () => false
  old.start()
  world.serve([current])
  world.run(1_000)
  assert.deepEqual([old.term, old.ledger.applied], [undefined, []])
  const add = (id: number) =>
    ensemble.leader.reconfigure({ joining: `server.${id}=new${id}:1:2:observer;3` })
  assert.equal(add(8), ErrorCode.NewConfigNoQuorum)
  assert.ok(add(9) > 0)
})
