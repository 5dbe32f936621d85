import assert from 'node:assert/strict'
import { describe, it, type TestContext } from 'node:test'
import { ChangeStatus } from '@quorate/protocol/client/change-records'
import type { MemberMachine } from '../../member/member-world.ts'
import { codesOf, PeerClient, peerWorld, valuesUpTo } from './peer-world.ts'

/** Restarts the member after the values have been written without it. */
function miss(machine: MemberMachine, values: readonly string[]): void {
  const { world } = machine
  machine.crash()
  new PeerClient(world.establish()).write(...values)
  machine.start()
}

/** The member ignores questions about changes until the returned function is called. */
function silence({ member }: MemberMachine): () => void {
  const peers = member['terms'].changePeers
  peers.accept = () => ({ received() {}, drained() {}, closed() {} })
  return () => void Reflect.deleteProperty(peers, 'accept')
}

/** The first follower misses ten values, and the other members' answers are damaged until the test's mocks are restored. */
function missWithDamagedAnswers(t: TestContext) {
  const ensemble = peerWorld()
  const { world, leader, followers } = ensemble
  for (const { member } of [leader, followers[1]])
    t.mock.method(member.changeJournal!, 'exportChunk', () => new Uint8Array(200))
  miss(followers[0], valuesUpTo(10))
  world.establish()
  return ensemble
}

function loseJournal({ disk }: MemberMachine): void {
  for (const name of disk.list('/data/changes')) disk.remove(`/data/changes/${name}`)
}

describe('a member whose journal has a gap', () => {
  for (const consensus of ['zab', 'raft', 'paxos'] as const)
    it(`keeps all changes through a rolling restart with snapshots, under ${consensus}`, () => {
      const { world, start } = peerWorld(3, { consensus, storedIds: [2] })
      const values = valuesUpTo(30)
      for (const [at, machine] of world.machines.entries()) {
        miss(machine, values.slice(10 * at, 10 * at + 10))
        world.establish()
        world.runUntil(() => codesOf(machine).includes('CHANGES_COPIED'))
      }
      for (const machine of world.machines)
        assert.deepEqual(new PeerClient(machine).valuesAfter(start), values)
    })

  it('copies the whole history onto an empty disk', () => {
    const { world, leader, followers, start } = peerWorld()
    new PeerClient(leader).write(...valuesUpTo(10))
    followers[0].crash()
    followers[0].disk.wipe()
    followers[0].start()
    world.establish()
    assert.deepEqual(new PeerClient(followers[0]).valuesAfter(start), valuesUpTo(10))
  })

  it('copies from a member that had to fill its own gap first', () => {
    const { world, followers, start } = peerWorld(5)
    const values = valuesUpTo(30)
    const [first, second] = followers
    first.crash()
    new PeerClient(world.establish()).write(...values.slice(0, 10))
    second.crash()
    new PeerClient(world.establish()).write(...values.slice(10, 20))
    const resumes = new Map(world.machines.map((machine) => [machine, silence(machine)]))
    first.start()
    second.start()
    new PeerClient(world.establish()).write(...values.slice(20))
    assert.equal(new PeerClient(first).read(start).status, ChangeStatus.later)
    // Only the second one may ask a member that has everything.
    const source = followers[2]
    resumes.get(source)!()
    world.block(first, source)
    world.runUntil(() => codesOf(first).includes('CHANGES_COPIED'))
    assert.deepEqual(new PeerClient(first).valuesAfter(start), values)
  })

  it('continues with another member when its source dies', (t) => {
    const { world, leader, followers, start } = peerWorld(5)
    const [filling, source] = followers
    const values = valuesUpTo(8).map((value) => value.repeat(40_000))
    const others = [leader, ...followers.slice(2)].map(silence)
    miss(filling, values)
    const { mock } = t.mock.method(source.member.changeJournal!, 'exportChunk')
    for (let ms = 0; mock.callCount() < 3 && ms < 10_000; ms++) world.run(1)
    source.crash()
    for (const resume of others) resume()
    assert.notEqual(filling.member.changeJournal!.gap, undefined)
    assert.deepEqual(new PeerClient(filling).valuesAfter(start), values)
  })

  it('stores nothing that was damaged on the way', () => {
    const { world, leader, followers, start } = peerWorld()
    const resume = silence(leader)
    const journal = followers[1].member.changeJournal!
    const exportChunk = journal.exportChunk.bind(journal)
    journal.exportChunk = (until) =>
      exportChunk(until)?.map((byte) => (byte === 0x37 ? 0x38 : byte))
    miss(followers[0], valuesUpTo(10))
    world.establish()
    world.run(100)
    resume()
    world.runUntil(() => followers[0].member.changeJournal!.gap === undefined)
    assert.deepEqual(new PeerClient(followers[0]).valuesAfter(start), valuesUpTo(10))
  })

  it('asks again if every answer was damaged on the way', (t) => {
    const { world, followers, start } = missWithDamagedAnswers(t)
    world.run(200)
    t.mock.restoreAll()
    assert.deepEqual(new PeerClient(followers[0]).valuesAfter(start), valuesUpTo(10))
  })

  it('lets readers wait for five seconds and no longer, wherever that falls between two attempts', (t) => {
    const { world, followers, start } = missWithDamagedAnswers(t)
    world.run(4_800)
    assert.equal(new PeerClient(followers[0]).read(start).status, ChangeStatus.later)
    world.run(300)
    assert.equal(new PeerClient(followers[0]).read(start).status, ChangeStatus.expired)
  })

  it('keeps an answer intact while it reads the chunks that the answer replaces', () => {
    const { world, leader, followers, start } = peerWorld(3, { journal: { cacheBytes: 0 } })
    const values = valuesUpTo(20)
    new PeerClient(leader).write(...values.slice(0, 10))
    world.run(1_000)
    miss(followers[0], values.slice(10))
    world.establish()
    assert.deepEqual(new PeerClient(followers[0]).valuesAfter(start), values)
    assert.deepEqual(codesOf(followers[0]), ['CHANGES_COPIED'])
  })

  it('gives up at once when the other members no longer retain the changes', () => {
    const { world, followers, start } = peerWorld(3, {
      journal: { chunkBytes: 512, bytesMax: 8_192 },
    })
    world.run(200)
    miss(followers[0], Array<string>(20).fill('x'.repeat(600)))
    world.establish()
    world.run(200)
    assert.equal(new PeerClient(followers[0]).read(start).status, ChangeStatus.expired)
  })

  it('gives up at once when the other members have their journals turned off', () => {
    const journal = { bytesMax: 65_536 }
    const { world, leader, followers, start } = peerWorld(3, { journal })
    world.run(200)
    followers[0].crash()
    journal.bytesMax = 0
    for (const machine of [leader, followers[1]]) {
      machine.crash()
      machine.start()
    }
    new PeerClient(world.establish()).write('1')
    journal.bytesMax = 65_536
    followers[0].start()
    world.establish()
    world.run(200)
    assert.deepEqual(codesOf(followers[0]), ['CHANGES_DROPPED'])
    assert.equal(new PeerClient(followers[0]).read(start).status, ChangeStatus.expired)
  })

  it('stops waiting for silent members, and copies promptly from one that returns minutes later', () => {
    const { world, leader, followers, start } = peerWorld()
    const [resume] = [leader, followers[1]].map(silence)
    world.run(200)
    miss(followers[0], valuesUpTo(10))
    world.establish()
    const client = new PeerClient(followers[0])
    assert.equal(client.read(start).status, ChangeStatus.later)
    assert.equal(client.valuesAfter(start), ChangeStatus.expired)
    world.run(120_000)
    resume()
    world.run(3_000)
    assert.deepEqual(codesOf(followers[0]), ['CHANGES_UNAVAILABLE', 'CHANGES_COPIED'])
    assert.deepEqual(new PeerClient(followers[0]).valuesAfter(start), valuesUpTo(10))
  })

  it('refuses old cursors promptly when all journals begin at a restored state, though a member is down', () => {
    const { world, leader, start } = peerWorld(3, { snapCount: 4 })
    new PeerClient(leader).write(...valuesUpTo(20))
    world.run(200)
    for (const machine of world.machines) machine.crash()
    for (const machine of world.machines) loseJournal(machine)
    const running = world.machines.slice(1)
    for (const machine of running) machine.start()
    world.establish()
    world.run(300)
    for (const machine of running)
      assert.equal(new PeerClient(machine).read(start).status, ChangeStatus.expired)
  })
})
