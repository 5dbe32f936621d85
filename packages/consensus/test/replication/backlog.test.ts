import assert from 'node:assert/strict'
import { test } from 'node:test'
import { engines, Ensemble } from './ensemble.ts'

for (const engine of ['zab', ...engines] as const)
  test(`${engine}: a leader that is short of memory drops the backlog of a learner once it has committed without it`, () => {
    const ensemble = new Ensemble(engine, { tickTimeMs: 2_000 }).serve()
    const { world, leader, followers } = ensemble
    const { term } = leader
    ensemble.write()
    world.run(20)
    Object.assign(leader, { backlogBytesMax: 1_000 })
    for (const { id } of followers) world.hold(leader.id, id)
    for (const { id } of followers) world.congested.add(id)
    leader.submit('write')
    world.run(20)
    assert.equal(ensemble.reported(leader.id, 'LEARNER_LEFT'), undefined)

    world.release(leader.id, followers[0].id)
    ensemble.write([leader, followers[0]])
    assert.match(ensemble.reported(leader.id, 'LEARNER_LEFT') ?? '', /no memory left/)
    world.congested.clear()
    world.release(leader.id, followers[1].id)
    ensemble.serve().write()
    assert.equal(leader.term, term)
  })
