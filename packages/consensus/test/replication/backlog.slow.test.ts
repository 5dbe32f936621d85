import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ConsensusName } from '../../src/engine/engine.ts'
import { engines, Ensemble } from './ensemble.ts'

for (const engine of ['zab', ...engines] as const) {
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

  test(`${engine}: all servers delay heavy writers while a catch-up takes half of its limit`, () => {
    const { ensemble, leader, current, write, finish, dismissals } = slowCatchUp(engine)
    const delays = () =>
      [leader, current].map(({ term }) => {
        ensemble.world.run(20)
        return term!.shareBacklog(false)
      })
    assert.deepEqual(delays(), [false, false])
    write(1)
    assert.deepEqual(delays(), [true, true])
    finish()
    assert.deepEqual([delays(), dismissals()], [[false, false], 0])
  })

  test(`${engine}: a dismissed learner gets up to four times the limit, until it has caught up`, () => {
    const { ensemble, leader, late, write, awaitTransfer, finish, dismissals } = slowCatchUp(engine)
    for (const [count, megabytes] of [1, 6, 16, 16].entries()) {
      write(megabytes)
      assert.equal(dismissals(), count)
      write(1)
      // A proposal that was outstanding when the learner reconnected may count too.
      if (dismissals() === count) write(1)
      awaitTransfer(count + 2)
      assert.equal(dismissals(), count + 1)
    }
    write(7)
    finish()
    assert.equal(dismissals(), 4)
    Object.assign(leader, { backlogBytesMax: 2_000_000 })
    ensemble.world.hold(leader.id, late.id)
    ensemble.world.congested.add(late.id)
    write(1)
    assert.equal(dismissals(), 5)
  })

  test(`${engine}: a follower with a backlog stays once the quorum needs it`, () => {
    const ensemble = new Ensemble(engine, { tickTimeMs: 2_000 }).serve()
    const { world, leader } = ensemble
    const [late, current] = ensemble.followers
    ensemble.write()
    world.run(20)
    world.hold(leader.id, late.id)
    ensemble.write([leader, current])
    current.crash()
    world.run(20)
    const { length } = world.reports
    Object.assign(leader, { backlogBytesMax: 1_000 })
    world.congested.add(late.id)
    leader.submit('write')
    world.run(20)
    assert.deepEqual(world.reports.slice(length), [])
    world.release(leader.id, late.id)
    ensemble.write([leader, late])
  })
}

/** A transfer that lasts until `finish`. Its congested link takes 2.1 MB of a limit of 5 MB. */
function slowCatchUp(engine: ConsensusName) {
  const ensemble = new Ensemble(engine, { tickTimeMs: 2_000, commitLogCount: 1 }).serve()
  const { world, leader } = ensemble
  const [late, current] = ensemble.followers
  ensemble.write()
  world.run(50)
  late.crash()
  for (let i = 0; i < 5; i++) ensemble.write([leader, current])
  const { length } = world.reports
  const reports = () => world.reports.slice(length).filter((it) => it.serverId === leader.id)
  const awaitTransfer = (count: number): void => {
    world.runUntil(() => reports().filter(({ code }) => code === 'LEARNER_SYNC').length === count)
  }
  Object.assign(leader, { backlogBytesMax: 5_000_000 })
  // Congestion would also stop the election messages, so it lasts only as long as each connection.
  Object.assign(world.observer, {
    reported(_: number, { code }: { code: string }) {
      if (code === 'LEARNER_SYNC') world.congested.add(late.id)
      if (code === 'LEARNER_LEFT') world.congested.clear()
    },
  })
  late.start()
  awaitTransfer(1)
  const write = (megabytes: number): void => {
    for (let i = 0; i < megabytes; i++) leader.submit(' '.repeat(1_000_000))
    ensemble.write([leader, current])
  }
  const finish = (): void => {
    world.congested.clear()
    world.release(leader.id, late.id)
    ensemble.serve().write()
  }
  const dismissals = () => reports().filter((it) => it.message.includes('no memory left')).length
  return { ensemble, leader, late, current, write, awaitTransfer, finish, dismissals }
}
