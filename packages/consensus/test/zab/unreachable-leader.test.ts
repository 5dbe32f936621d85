/** The preferred server's quorum port is unreachable while its election port works. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { MemoryEnsemble, type PortFailure } from '../world/memory-ensemble.ts'
import { membershipOf } from '../world/memberships.ts'
import { inEpoch1, txnOf } from '../world/transactions.ts'

const failures: readonly PortFailure[] = ['refuses', 'drops', 'hangs', 'closes']

/** Server N's log ends at 1:`logLengths[N - 1]`. */
function ensembleOf(logLengths: readonly number[], tickTimeMs = 200) {
  const world = new MemoryEnsemble()
  const membership = membershipOf({ voters: logLengths.map((_, at) => at + 1) })
  const servers = logLengths.map((length, at) => {
    const server = world.add(at + 1, membership, { tickTimeMs })
    const log = Array.from({ length }, (_, counter) => txnOf(makeZxid(1, counter + 1)))
    server.ledger.plant({ ...inEpoch1, log })
    return server
  })
  return { world, servers }
}

for (const failure of failures) {
  test(`another server leads when the preferred server's quorum port ${failure}`, () => {
    for (const tickTimeMs of [50, 200, 2_000])
      for (const ownLength of [2, 3]) {
        const { world, servers } = ensembleOf([2, 2, ownLength], tickTimeMs)
        world.brokenQuorumPorts.set(3, failure)
        world.serve(servers, 10 * tickTimeMs + 3_000)
        assert.equal(world.leader?.id, 2)
        assert.ok(world.hasReported('LEADER_AVOIDED'))
        assert.ok(!world.hasReported('HISTORY_FETCHED'))
        const zxid = world.leader.submit('a')
        world.run(30 * tickTimeMs)
        for (const { delivered } of servers) assert.equal(delivered.at(-1)?.zxid, zxid)
      }
  })

  test(`a quorum that needs the longest log gets it from a server whose port ${failure}`, () => {
    // Servers 2 and 3 may have committed 1:3, and server 2 is down.
    const { world, servers } = ensembleOf([1, 3, 3])
    const running = [servers[0], servers[2]]
    world.brokenQuorumPorts.set(3, failure)
    world.serve(running, 6_000)
    assert.equal(world.leader?.id, 1)
    for (const { ledger } of running) assert.equal(ledger.lastZxid, makeZxid(1, 3))
  })

  test(`the only reachable server of five leads when the port of every other ${failure}`, () => {
    const { world, servers } = ensembleOf([1, 2, 3, 4, 5])
    for (const id of [2, 3, 4, 5]) world.brokenQuorumPorts.set(id, failure)
    world.serve(servers, 20_000)
    assert.equal(world.leader?.id, 1)
    // A majority had 1:3, so it may have been committed.
    assert.ok(world.leader.ledger.lastZxid >= makeZxid(1, 3))
  })
}

test('the server leads again after its quorum port has been repaired', () => {
  const { world, servers } = ensembleOf([2, 2, 2])
  world.brokenQuorumPorts.set(3, 'refuses')
  world.serve(servers)
  world.brokenQuorumPorts.clear()
  world.server(2).crash()
  world.runUntil(() => world.leader?.id === 3, 300)
})

test('an ensemble in which no quorum port works recovers when one is repaired', () => {
  for (const repairedId of [1, 2, 3]) {
    const { world, servers } = ensembleOf([2, 2, 2])
    for (const { id } of servers) world.brokenQuorumPorts.set(id, 'refuses')
    for (const server of servers) server.start()
    world.run(30_000)
    world.brokenQuorumPorts.delete(repairedId)
    world.runUntilServing(servers, 6_000)
    assert.equal(world.leader?.ledger.currentEpoch, 2)
  }
})

test('an ordinary failover avoids no server', () => {
  const { world, servers } = ensembleOf([2, 2, 2])
  for (const server of servers) server.start()
  for (let failover = 0; failover < 5; failover++) {
    world.runUntilServing(servers)
    const lost = world.leader!
    lost.crash()
    world.runUntil(() => world.leader !== undefined, 50)
    lost.start()
  }
  assert.ok(!world.hasReported('LEADER_AVOIDED'))
})

test('a source that always pauses is waited for after three failed fetches, counted since the last term', () => {
  const { world, servers } = ensembleOf([1, 3, 3])
  const running = [servers[0], servers[2]]
  world.brokenQuorumPorts.set(3, 'refuses')
  const countOf = (code: string) => world.reports.filter((it) => it.code === code).length
  const serveWithPauses = () => {
    for (const server of running) if (!server.isUp) server.start()
    world.reports.length = 0
    while (!world.hasReported('HISTORY_FETCHED')) {
      const startedCount = countOf('HISTORY_FETCHING')
      world.runUntil(() => countOf('HISTORY_FETCHING') > startedCount, 30_000)
      assert.ok(startedCount < 4)
      world.hold(3, 1)
      world.run(1_000)
      world.release(3, 1)
      world.run(50)
    }
    world.runUntilServing(running)
  }
  serveWithPauses()
  assert.equal(countOf('HISTORY_FETCH_FAILED'), 3)

  // Server 3 comes back with a later history, while server 1 keeps running.
  const source = servers[2]
  const epoch = source.ledger.currentEpoch + 1
  source.crash()
  source.ledger.plant({ acceptedEpoch: epoch, currentEpoch: epoch })
  serveWithPauses()
  assert.equal(countOf('HISTORY_FETCH_FAILED'), 3)
})
