/** A leader does not rely on a follower whose missing ledger is still in flight. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ConsensusName, consensusNames } from '../../src/engine/engine.ts'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { Ensemble } from '../replication/ensemble.ts'

/** The leader has sent `late` the writes that it missed, and the link holds them back. */
function catchingUp(engine: ConsensusName) {
  const ensemble = new Ensemble(engine, { reconfigEnabled: true }).serve()
  const { world, leader } = ensemble
  const [late, current] = ensemble.followers
  ensemble.write()
  world.run(50)
  late.crash()
  const zxid = ensemble.write([leader, current])
  const { length } = world.reports
  late.start()
  world.runUntil(() => world.reports.slice(length).some(({ code }) => code === 'LEARNER_SYNC'))
  world.hold(leader.id, late.id)
  world.run(20)
  assert.ok(late.ledger.lastZxid < zxid)
  const catchUp = (): void => {
    world.release(leader.id, late.id)
    ensemble.serve().write()
  }
  return { ensemble, leader, current, catchUp }
}

for (const engine of consensusNames) {
  test(`${engine}: a reconfiguration is refused until the follower that its quorum needs has caught up`, () => {
    const { ensemble, leader, current, catchUp } = catchingUp(engine)
    const request = { leaving: `${current.id}` }
    assert.equal(leader.reconfigure(request), ErrorCode.NewConfigNoQuorum)
    ensemble.write([leader, current])
    catchUp()
    assert.ok(leader.reconfigure(request) > 0)
  })

  test(`${engine}: a stopping leader hands over only when a quorum of the others has caught up`, () => {
    const { leader, catchUp } = catchingUp(engine)
    assert.equal(leader.member!.transferLeadership(undefined, true), false)
    catchUp()
    assert.equal(leader.member!.transferLeadership(undefined, true), true)
  })
}
