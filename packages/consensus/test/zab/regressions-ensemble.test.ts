/** What went wrong in whole ensembles of Apache ZooKeeper, by the number of the issue, and why it can't here. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ZabOptions } from '../../src/zab/zab-ports.ts'
import { PeerState } from '@quorate/protocol/peer/notification'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
import { diskAt11, inEpoch1, textOf, txnOf, z11, z12, z13 } from '../world/transactions.ts'
import { membershipOf } from '../world/memberships.ts'

function ensembleOf(voters: readonly number[], options?: Partial<ZabOptions>) {
  const world = new MemoryEnsemble()
  return { world, servers: world.addAll(voters, membershipOf({ voters }), options) }
}

test('ZOOKEEPER-2845: memory has what the log has when a server votes and is synchronised', () => {
  // A server kept its memory over an election while its log had a transaction more; the DIFF skipped that in memory only.
  const { world, servers } = ensembleOf([1, 2, 3])
  world.serve(servers)
  // The proposal reaches server 1 and is never committed in this term; then everybody loses the leader.
  world.cut(2, 3)
  world.hold(1, 3)
  const zxid = world.server(3).submit('a')
  world.runUntil(() => world.server(1).ledger.durableZxid === zxid)
  assert.deepEqual(world.server(1).ledger.appliedZxids, [])
  world.server(3).crash()
  world.runUntil(() => world.server(1).term !== undefined)
  for (const id of [1, 2]) assert.deepEqual(world.server(id).ledger.appliedZxids, [zxid])
})

test('ZOOKEEPER-4541, 4712: no role begins before the disk is done with the last one', () => {
  // The writer thread of the role before went on, and its transactions came behind those of the next.
  const { world, servers } = ensembleOf([1, 2, 3])
  world.serve(servers)
  const slow = world.server(1)
  slow.isDiskHeld = true
  world.server(3).submit('a')
  world.runUntil(() => slow.waitingOperations.length === 1)
  world.cut(1, 3)
  world.heal(1, 3)
  world.run(2_000)
  assert.equal(slow.term, undefined)
  assert.deepEqual(slow.waitingOperations, ['syncs the log to 1:1'])
  slow.completeNext()
  slow.isDiskHeld = false
  world.runUntil(() => slow.term !== undefined)
  assert.deepEqual(slow.ledger.appliedZxids, [z11])
})

test('ZOOKEEPER-1653, 4269: a server whose history is later than its epoch starts', () => {
  // It refused to, after a crash between the snapshot and the epoch.
  const { world, servers } = ensembleOf([1, 2, 3])
  const ahead = world.server(1).ledger
  ahead.plant({ ...inEpoch1, acceptedEpoch: 2, log: [txnOf(z11), txnOf(makeZxid(2, 1))] })
  world.serve(servers)
  for (const server of servers) assert.deepEqual(server.ledger.appliedZxids, [z11, makeZxid(2, 1)])
})

test('ZOOKEEPER-4643: a server with a late epoch and a short history does not truncate what was committed', () => {
  // currentEpoch was written before the transactions. Here a crash at any operation of the disk leaves no such server.
  for (let operations = 0; operations < 4; operations++) {
    const { world, servers } = ensembleOf([1, 2, 3])
    for (const id of [2, 3])
      world.server(id).ledger.plant({ ...inEpoch1, log: [z11, z12, z13].map(txnOf) })
    world.server(1).ledger.plant(diskAt11)
    for (const id of [2, 3]) world.server(id).start()
    world.runUntil(() => world.server(3).term !== undefined)
    const late = world.server(1)
    late.isDiskHeld = true
    late.start()
    for (let done = 0; done < operations; done++) {
      world.run(400)
      late.completeNext()
    }
    for (const server of servers) if (server.isUp) server.crash()
    late.isDiskHeld = false
    for (const id of [1, 2]) world.server(id).start()
    world.runUntil(() => [1, 2].every((id) => world.server(id).term !== undefined))
    for (const id of [1, 2]) assert.deepEqual(world.server(id).ledger.appliedZxids, [z11, z12, z13])
  }
})

test('ZOOKEEPER-4352, 4925: a learner that is sent a history with a gap asks for a snapshot', () => {
  // Apache's leaders may have such a gap in memory. A new server came to them again and again, and was sent the same each time.
  const { world, servers } = ensembleOf([1, 2, 3])
  const [first, second, late] = servers
  const log = [z11, z13].map(txnOf)
  for (const server of [first, second]) {
    server.ledger.plant({ ...inEpoch1, log })
    server.start()
  }
  world.runUntil(() => first.term !== undefined && second.term !== undefined)
  late.start()
  world.runUntil(() => late.term !== undefined)
  assert.deepEqual(late.ledger.appliedZxids, [z11, z13])
})

test('ZOOKEEPER-4352, 4925: a leader with a gap serves, too, when it needs the learner that was sent the gap', () => {
  // A learner that asks for a snapshot does not count towards a new epoch, so it must ask after the epoch is agreed.
  const { world, servers } = ensembleOf([1, 2, 3])
  const [first, late] = servers
  first.ledger.plant({ ...inEpoch1, log: [z11, z13].map(txnOf) })
  for (const server of [first, late]) server.start()
  world.runUntil(() => late.term !== undefined)
  assert.deepEqual(late.ledger.appliedZxids, [z11, z13])
})

test('ZOOKEEPER-1277: a counter that is used up begins another epoch, and nothing is lost', () => {
  const { world, servers } = ensembleOf([1, 2, 3], { zxidCounterMax: 3 })
  for (const server of servers) server.start()
  const texts: string[] = []
  while (texts.length < 10) {
    world.runUntilServing(servers)
    const before = world.server(1).ledger.applied.length
    const text = `${texts.length}`
    world.leader!.submit(text)
    world.run(1_000)
    if (world.server(1).ledger.applied.length > before) texts.push(text)
  }
  for (const { ledger } of servers) {
    assert.deepEqual(
      ledger.applied.map(({ bytes }) => textOf(bytes)),
      texts,
    )
    for (const { zxid } of ledger.applied) assert.ok(zxid % 2 ** 32 >= 1 && zxid % 2 ** 32 <= 3)
  }
})

test('ZOOKEEPER-1783: first memberships of equal version are told apart by the leader that uses them', () => {
  const { world, servers } = ensembleOf([1, 2, 3], { reconfigEnabled: true })
  world.serve(servers)
  for (const { committed } of servers) assert.equal(committed.version, makeZxid(1, 0))
})

test('a server that alone knows of a proposed membership joins those who do not', () => {
  // It would wait for a quorum of that membership, which no other server knows.
  const { world, servers } = ensembleOf([1, 2, 3], {
    reconfigEnabled: true,
    standaloneEnabled: false,
  })
  const alone = world.server(3)
  alone.ledger.plant(diskAt11)
  alone.lastSeen = membershipOf({ voters: [3, 4, 5], version: z11 })
  for (const id of [1, 2]) world.server(id).start()
  world.runUntil(() => world.leader !== undefined)
  alone.start()
  world.runUntilServing(servers)
  assert.equal(alone.lastSeen.text, world.leader!.committed.text)
  assert.deepEqual(alone.ledger.appliedZxids, [])
})

test('a membership whose transaction is not in the history does not count', () => {
  // It was proposed, and truncated or lost in a crash; servers that it adds would be waited for.
  const { world, servers } = ensembleOf([1], { reconfigEnabled: true, standaloneEnabled: false })
  const [server] = servers
  server.ledger.plant(diskAt11)
  server.lastSeen = membershipOf({ voters: [1, 2, 3], version: z12 })
  server.start()
  world.runUntil(() => server.term !== undefined)
  assert.deepEqual([...server.lastSeen.memberById.keys()], [1])
})

test('a leader that hands over confirms nothing after its term', () => {
  const { world, servers } = ensembleOf([1, 2, 3], { reconfigEnabled: true })
  world.serve(servers)
  world.run(10)
  const leader = world.server(3)
  let confirmedAfterTerm = 0
  // The answers to the pings come before the acknowledgement, and the delivery that the question waits for ends the term.
  assert.ok(leader.reconfigure({ leaving: '3' }) > 0)
  if (leader.term?.role === 'leading')
    leader.term.confirmLeadership(() => {
      if (leader.term === undefined) confirmedAfterTerm++
    })
  world.runUntil(() => world.leader !== undefined && world.leader !== leader)
  assert.equal(confirmedAfterTerm, 0)
})

test('a server that does not know yet that it is to vote brings its round to one that waits for it', () => {
  const { world, servers } = ensembleOf([1], { reconfigEnabled: true, standaloneEnabled: false })
  const added = world.add(2, servers[0].committed, { reconfigEnabled: true })
  const leader = servers[0]
  leader.ledger.plant({ ...inEpoch1, log: [txnOf(z11), txnOf(z12)] })
  leader.lastSeen = membershipOf({ voters: [1, 2], version: z12 })
  // It has looked for a leader for several rounds when the other one begins its first.
  added.start()
  for (let round = 0; round < 3; round++)
    added.engine?.notificationReceived(1, {
      state: PeerState.leading,
      leader: 1,
      zxid: 0,
      electionEpoch: 1,
      peerEpoch: 1,
      version: 2,
      config: undefined,
    })
  world.run(5_000)
  leader.start()
  world.runUntil(() => leader.term !== undefined && added.term !== undefined)
})

test('a leader hears of voters that leave it before it has an epoch', () => {
  const world = new MemoryEnsemble()
  const membership = membershipOf({ voters: [1, 2, 3] })
  for (const id of [1, 2]) world.add(id, membership, { initLimit: 2 })
  const leader = world.add(3, membership, { initLimit: 100, maxTimeToWaitForEpochMs: 100 })
  for (const id of [1, 2]) world.hold(id, 3)
  for (const id of [1, 2, 3]) world.server(id).start()
  world.runUntil(() => leader.engine?.state === 'leading')
  const beganMs = world.nowMs
  world.runUntil(() => leader.engine?.state !== 'leading')
  assert.ok(world.nowMs - beganMs < 2_000, `${world.nowMs - beganMs} ms`)
})

test('a leader that one of just a quorum leaves before it serves does not wait for it', () => {
  // Server 3 is away, and server 1 goes before it has accepted the epoch, or acknowledged its leader, and comes back.
  const membership = membershipOf({ voters: [1, 2, 3] })
  for (const awaited of ['writes acceptedEpoch 1', 'writes currentEpoch 1']) {
    let isAwaited = false
    const world = new MemoryEnsemble({
      observer: { completed: (id, operation) => (isAwaited ||= id === 1 && operation === awaited) },
    })
    const [first, second] = world.addAll([1, 2], membership)
    for (const server of [first, second]) server.start()
    world.runUntil(() => isAwaited)
    first.crash()
    world.run(300)
    first.start()
    // Before initLimit is over, which is 10 ticks.
    world.runUntilServing([first, second], 1_000)
  }
})
