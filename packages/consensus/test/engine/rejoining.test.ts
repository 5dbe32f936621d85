/** A learner that was away briefly keeps its state, so that its clients can stay connected. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames } from '../../src/engine/engine.ts'
import type { ZabOptions } from '../../src/zab/zab-ports.ts'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { Ensemble } from '../replication/ensemble.ts'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
import { membershipOf } from '../world/memberships.ts'
import type { MemoryServer } from '../world/memory-server.ts'

/** How the server was last synchronised. */
function lastSyncOf({ world }: Ensemble, { id }: MemoryServer): unknown {
  return world.reports.findLast(({ serverId, code }) => serverId === id && code === 'SYNCHRONISING')
    ?.fields?.['kind']
}

for (const engine of consensusNames) {
  /** A follower misses `count` writes under each of two leaders, whose logs are much larger than their snapshots. */
  function syncAfterMissing(count: number, options: Partial<ZabOptions>): unknown {
    const ensemble = new Ensemble(engine, { commitLogCount: 5, ...options }).serve()
    const { world, leader, servers } = ensemble
    const [late, next] = ensemble.followers
    const writeMany = (): void => {
      for (let at = 1; at < count; at++) ensemble.leader.submit('write')
      ensemble.write([leader, next])
    }
    for (const { ledger } of servers) ledger.sizes = { snapshotBytes: 500, logBytes: 2 ** 26 }
    ensemble.write()
    for (const { id } of [leader, next]) world.cut(late.id, id)
    writeMany()
    assert.ok(leader.member?.transferLeadership(next.id))
    world.runUntil(() => next.term?.role === 'leading')
    writeMany()
    world.healAll()
    ensemble.serve()
    return lastSyncOf(ensemble, late)
  }

  test(`${engine}: a follower that is briefly behind gets the log, however small the snapshot is`, () => {
    assert.equal(syncAfterMissing(190, { commitLogCount: 1 }), 'DIFF')
  })

  test(`${engine}: it gets a snapshot if it is far behind, or if the settings say so`, () => {
    assert.equal(syncAfterMissing(210, { commitLogCount: 1 }), 'SNAP')
    assert.equal(syncAfterMissing(10, { snapshotSizeFactor: -1 }), 'SNAP')
    assert.equal(syncAfterMissing(10, { forceSnapshotSync: true }), 'SNAP')
  })

  test(`${engine}: a follower gets what is committed but not yet on the leader's disk from memory`, () => {
    const ensemble = new Ensemble(engine, { commitLogCount: 5, voters: [1, 2, 3, 4, 5] }).serve()
    const { world, leader } = ensemble
    const [late, other] = ensemble.followers
    ensemble.write()
    world.cut(late.id, leader.id)
    leader.isDiskHeld = true
    for (let at = 0; at < 50; at++) leader.submit('write')
    ensemble.write([other])
    world.healAll()
    ensemble.serve()
    assert.equal(lastSyncOf(ensemble, late), 'DIFF')
  })

  test(`${engine}: a follower keeps outstanding proposals, and serves only once they are committed`, () => {
    const ensemble = new Ensemble(engine).serve()
    const { world, leader } = ensemble
    const [follower, other] = ensemble.followers
    leader.isDiskHeld = true
    other.isDiskHeld = true
    const zxid = leader.submit('outstanding')
    world.run(20)
    world.disconnect(follower.id, leader.id)
    world.run(500)
    assert.equal(lastSyncOf(ensemble, follower), 'DIFF')
    assert.equal(follower.term, undefined)
    leader.releaseDisk()
    world.runUntilServing([follower], 10)
    assert.equal(leader.delivered.at(-1)?.zxid, zxid)
  })

  test(`${engine}: a request on a follower's old connection is dropped once the new one is served`, () => {
    const calls: string[] = []
    const world = new MemoryEnsemble({
      consensus: engine,
      observer: { hostCalled: (_id, what) => calls.push(what) },
    })
    world.serve(world.addAll([1, 2, 3], membershipOf({ voters: [1, 2, 3] })))
    const leader = world.leader!
    const follower = world.servers.find((server) => server !== leader)!
    const { term } = follower
    assert.ok(term?.role === 'following')
    world.run(10)
    const old = follower.newestLinkTo(leader.id)
    world.hold(follower.id, leader.id)
    const body = new Uint8Array(4)
    term.forward({ session: 7n as SessionId, cxid: 1, type: OpCode.create, body, identities: [] })
    world.run(1)
    // Only the follower notices that the connection has broken.
    old.end('broken')
    world.release(follower.id, leader.id)
    world.runUntilServing([follower], 100)
    old.release()
    world.run(10)
    assert.deepEqual(calls, [`server ${follower.id} left`])
  })
}
