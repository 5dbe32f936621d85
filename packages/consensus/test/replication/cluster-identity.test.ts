import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames } from '../../src/engine/engine.ts'
import { engines, Ensemble } from './ensemble.ts'

for (const engine of engines) {
  test(`${engine}: a voter that lost its disk rejoins under its ID and votes again`, () => {
    const ensemble = new Ensemble(engine).serve()
    const { leader, followers } = ensemble
    ensemble.write()
    followers[0].crash()
    followers[0].ledger.wipe()
    ensemble.serve()
    assert.ok(ensemble.reported(leader.id, 'SERVER_ADMITTED'))
    leader.crash()
    ensemble.serve(followers).write(followers)
  })

  test(`${engine}: a voter that lost its disk does not elect a server that lacks a committed write`, () => {
    const ensemble = new Ensemble(engine).serve()
    const { leader, world } = ensemble
    const [wiped, stale] = ensemble.followers
    stale.crash()
    const zxid = ensemble.write([leader, wiped])
    for (const server of [leader, wiped]) server.crash()
    wiped.ledger.wipe()
    for (const server of [wiped, stale]) server.start()
    world.run(10_000)
    assert.equal(world.leader, undefined)
    assert.ok(ensemble.reported(wiped.id, 'WAITING_TO_JOIN'))
    ensemble.serve()
    assert.ok(stale.ledger.applied.some((proposal) => proposal.zxid === zxid))
  })

  test(`${engine}: an empty majority does not found a new ensemble beside a server that has data`, () => {
    const ensemble = new Ensemble(engine).serve()
    const { followers, world } = ensemble
    for (const server of followers) server.crash()
    for (const server of followers) server.ledger.wipe()
    for (const server of followers) server.start()
    world.run(10_000)
    assert.equal(world.leader, undefined)
  })

  test(`${engine}: with a voter down, an empty one is admitted after the longest candidacy`, () => {
    const ensemble = new Ensemble(engine, { voters: [1, 2, 3, 4, 5] }).serve()
    const { world } = ensemble
    const [wiped, down] = ensemble.followers
    for (const server of [wiped, down]) server.crash()
    wiped.ledger.wipe()
    ensemble.serve([wiped])
    world.run(900)
    assert.equal(wiped.ledger.hardState?.standing, 'joining')
    world.runUntil(() => wiped.ledger.hardState?.standing === 'member', 500)
  })

  test(`${engine}: a server of another cluster is refused, and both sides name the two IDs`, () => {
    const ensemble = new Ensemble(engine).serve()
    const { leader, world } = ensemble
    const { term } = leader
    const [foreign, other] = ensemble.followers
    foreign.crash()
    const { hardState } = foreign.ledger
    foreign.ledger.hardState = { ...hardState!, clusterId: 'ffffffffffffffff', epoch: 99 }
    foreign.start()
    world.run(2_000)
    ensemble.write([leader, other])
    assert.deepEqual([foreign.term, leader.term], [undefined, term])
    for (const { id } of [foreign, leader]) {
      const message = ensemble.reported(id, 'PEER_CLUSTER_MISMATCH')!
      assert.ok(message.includes('ffffffffffffffff') && message.includes(hardState!.clusterId))
    }
  })
}

for (const engine of consensusNames)
  for (const other of consensusNames.filter((name) => name !== engine)) {
    test(`${engine}: a peer that runs ${other} is refused by name`, () => {
      const ensemble = new Ensemble(engine)
      const [a, b, odd] = ensemble.servers
      odd.consensus = other
      odd.start()
      ensemble.serve([a, b]).world.run(2_000)
      ensemble.write([a, b])
      assert.equal(odd.term, undefined)
      assert.match(
        ensemble.reported(a.id, 'PEER_ENGINE_MISMATCH')!,
        new RegExp(`runs the ${other} engine; this server runs ${engine}`),
      )
    })

    test(`${engine}: a data directory of ${other} is refused by name`, () => {
      const ensemble = new Ensemble(other).serve()
      ensemble.write()
      const { leader } = ensemble
      ensemble.world.run(50)
      leader.crash()
      leader.consensus = engine
      assert.throws(() => leader.start(), {
        code: 'DATA_ENGINE_MISMATCH',
        message: new RegExp(`belongs to the ${other} engine`),
      })
    })
  }
