import assert from 'node:assert/strict'
import { test } from 'node:test'
import { engines, Ensemble } from './ensemble.ts'

for (const engine of engines) {
  test(`${engine}: a killed leader is replaced within 300 ms at the default tick`, () => {
    for (let seed = 1; seed <= 100; seed++) {
      const ensemble = new Ensemble(engine, { seed, tickTimeMs: 2_000 }).serve()
      const { world, leader, followers } = ensemble
      leader.submit('in flight')
      world.run(seed % 5)
      const sinceMs = world.nowMs
      leader.crash()
      ensemble.serve(followers).write(followers)
      assert.ok(world.nowMs - sinceMs <= 300, `seed ${seed}: ${world.nowMs - sinceMs} ms`)
    }
  })

  test(`${engine}: an isolated server uses up no epochs, and does not depose the leader when it returns`, () => {
    const ensemble = new Ensemble(engine).serve()
    const { world, leader } = ensemble
    const { term } = leader
    const [isolated, other] = ensemble.followers
    world.cut(isolated.id, leader.id)
    world.run(10_000)
    world.cut(isolated.id, other.id)
    world.run(10_000)
    assert.equal(isolated.ledger.hardState?.epoch, term?.epoch)
    world.heal(isolated.id, leader.id)
    ensemble.serve()
    assert.equal(leader.term, term)
  })

  test(`${engine}: a candidate applies its whole log for read-only clients`, () => {
    const ensemble = new Ensemble(engine).serve()
    const { leader, followers, world } = ensemble
    const { epoch } = leader.term!
    for (const { id } of followers) world.hold(id, leader.id)
    const zxid = leader.submit('write')
    world.run(50)
    leader.crash()
    const findCandidate = () => followers.find(({ member }) => member!.status().epoch > epoch)
    world.runUntil(() => findCandidate() !== undefined)
    const { member, ledger } = findCandidate()!
    assert.notEqual(ledger.applied.at(-1)?.zxid, zxid)
    member!.applyLog()
    assert.equal(ledger.applied.at(-1)?.zxid, zxid)
    ensemble.serve(followers).write(followers)
  })

  test(`${engine}: a leader whose disk lags hands over`, () => {
    const ensemble = new Ensemble(engine, { leaderDiskLagMs: 300 }).serve()
    const { leader, followers, world } = ensemble
    leader.isDiskHeld = true
    ensemble.write()
    world.runUntil(() => followers.some(({ term }) => term?.role === 'leading'), 1_000)
    assert.ok(ensemble.reported(leader.id, 'LEADER_DISK_SLOW'))
  })

  test(`${engine}: an epoch that runs out of zxids is followed by another`, () => {
    const ensemble = new Ensemble(engine, { zxidCounterMax: 5 }).serve()
    const { leader, world } = ensemble
    const { epoch } = leader.term!
    for (let count = 0; count < 8; count++) leader.submit('write')
    world.runUntil(() => (world.leader?.term?.epoch ?? 0) > epoch)
    assert.ok(ensemble.reported(leader.id, 'ZXID_ROLLOVER'))
    assert.equal(leader.delivered.at(-1)?.zxid, epoch * 2 ** 32 + 5)
  })

  for (const failure of ['refuses', 'drops', 'hangs', 'closes'] as const)
    test(`${engine}: another server leads if the quorum port of the elected one ${failure}`, () => {
      const ensemble = new Ensemble(engine).serve()
      const { leader, world } = ensemble
      const [broken] = ensemble.followers
      ensemble.write()
      world.brokenQuorumPorts.set(broken.id, failure)
      leader.member?.transferLeadership(broken.id)
      world.runUntil(() => broken.member?.state === 'leading')
      const sinceMs = world.nowMs
      ensemble.serve().write()
      assert.notEqual(ensemble.leader, broken)
      assert.ok(world.nowMs - sinceMs < 2_000)
    })

  test(`${engine}: a server with a full disk observes, writes nothing and is not counted`, () => {
    const ensemble = new Ensemble(engine).serve()
    const { leader, world } = ensemble
    const [full, other] = ensemble.followers
    const { hardState } = full.ledger
    full.crash()
    full.overrides = { isDiskless: true }
    ensemble.serve().write()
    assert.equal(full.term?.role, 'observing')
    other.crash()
    const zxid = leader.submit('without a quorum')
    world.run(5_000)
    assert.ok(leader.delivered.every((proposal) => proposal.zxid !== zxid))
    assert.equal(world.leader, undefined)
    assert.equal(full.ledger.hardState, hardState)
  })

  test(`${engine}: a stopped server has made its log durable and closed its connections`, () => {
    const ensemble = new Ensemble(engine).serve()
    const { leader, followers, world } = ensemble
    const zxid = leader.submit('last')
    let isStopped = false
    leader.member?.stop(() => (isStopped = true))
    world.runUntil(() => isStopped)
    assert.equal(leader.ledger.durableZxid, zxid)
    ensemble.serve(followers)
    assert.equal(leader.term, undefined)
  })
}

for (const engine of ['zab', ...engines] as const) {
  test(`${engine}: the status shows the leader and each learner's progress`, () => {
    const ensemble = new Ensemble(engine).serve()
    const { leader, followers, world } = ensemble
    const zxid = ensemble.write()
    world.run(20)
    const { name, state, learners } = leader.member!.status()
    assert.deepEqual([name, state, learners.length], [engine, 'leading', 2])
    for (const { ackedZxid, lastContactMs } of learners)
      assert.ok(ackedZxid === zxid && world.nowMs - lastContactMs < 100)
    for (const { member } of followers) assert.equal(member?.status().leaderId, leader.id)
  })
}
