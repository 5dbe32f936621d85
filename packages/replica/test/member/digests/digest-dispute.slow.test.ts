import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { sendCreate } from '../../replica-fixture.ts'
import { type MemberMachine, MemberWorld, type MemberWorldOptions } from '../member-world.ts'
import { corrupt } from './corrupt.ts'

function ensemble(count = 3, options: MemberWorldOptions = {}) {
  const world = new MemberWorld(count, options)
  const leader = world.establish()
  write(leader)
  return { world, leader, followers: world.machines.filter((each) => each !== leader) }
}

function write(machine: MemberMachine): void {
  sendCreate(machine.connectedClient({ timeOut: 20_000 }), `/n${machine.world.nowMs}`)
  machine.world.run(20)
}

function assertRepaired(world: MemberWorld, ...wrong: readonly MemberMachine[]): void {
  world.runUntil(() => wrong.every(({ member }) => member.repairCount === 1))
  const leader = world.establish()
  world.run(8_000)
  for (const machine of world.machines) {
    const { tree, repairCount, inspection } = machine.member
    assert.deepEqual(tree.digest, leader.member.tree.digest)
    assert.equal(repairCount, Number(wrong.includes(machine)))
    assert.equal(inspection.disputeState, undefined)
  }
}

function assertDisputed(...machines: readonly MemberMachine[]): void {
  for (const { member } of machines)
    assert.deepEqual(
      [member.inspection.disputeState, member.isServing, member.repairCount],
      ['disputed', true, 0],
    )
}

function makeLeader(machine: MemberMachine): void {
  const { world, serverId, member } = machine
  const leader = world.establish()
  world.runUntil(() => leader.member.transferLeadership(serverId))
  world.runUntil(() => member.state === 'leading')
  world.establish()
}

/** Makes the member behave like an earlier release. */
function silence({ member }: MemberMachine): void {
  Object.assign(member['terms'], { digests: undefined })
}

/** Gives the member a wrong node, which its snapshots contain. */
function misapply(machine: MemberMachine): void {
  const { tree } = machine.member
  const apply = tree.apply.bind(tree)
  tree.apply = (bytes, start, end) => {
    const text = Buffer.from(bytes).toString('latin1').replace('/right', '/wrong')
    apply(Buffer.from(text, 'latin1'), start, end)
  }
}

/** One follower is down, and the other has a wrong node. */
function tiedEnsemble(options: MemberWorldOptions) {
  const { world, leader, followers } = ensemble(3, options)
  const [odd, absent] = followers
  absent.crash()
  misapply(odd)
  sendCreate(leader.connectedClient(), '/right')
  world.run(8_000)
  return { world, leader, odd, absent }
}

function startWithoutTree(machine: MemberMachine): void {
  machine.start()
  machine.world.runUntil(() => machine.member.repair('it needs a snapshot'))
}

describe('a digest dispute', () => {
  for (const consensus of ['zab', 'raft', 'paxos'] as const) {
    it(`lets a replaced voter rejoin, but not decide, with ${consensus}`, () => {
      const { world, leader, odd, absent } = tiedEnsemble({ consensus })
      startWithoutTree(absent)
      world.runUntil(() => absent.member.isServing)
      assert.deepEqual(absent.member.tree.digest, leader.member.tree.digest)
      // To its peers, the odd server looks the same as the only good copy beside a wrong leader.
      for (const machine of [leader, absent, leader]) {
        world.run(10_000)
        machine.crash()
        machine.start()
        write(world.establish())
      }
      world.run(10_000)
      assertDisputed(odd)

      odd.crash()
      startWithoutTree(odd)
      world.run(20_000)
      for (const { member } of world.machines)
        assert.deepEqual([member.isServing, member.inspection.disputeState], [true, undefined])
    })

    it(`lets a late voter settle it beside a copy, with ${consensus}`, () => {
      const { world, leader, followers } = ensemble(5, { consensus })
      const [odd, replaced, late] = followers
      for (const machine of [replaced, late]) machine.crash()
      misapply(odd)
      sendCreate(leader.connectedClient(), '/right')
      world.run(8_000)
      startWithoutTree(replaced)
      world.run(20_000)
      assertDisputed(odd)
      late.start()
      world.runUntil(() => odd.member.repairCount === 1 && odd.member.isServing)
      assert.deepEqual(odd.member.tree.digest, leader.member.tree.digest)
    })

    it(`copies only the tree that matched the log for longer, with ${consensus}`, () => {
      const { world, leader, odd, absent } = tiedEnsemble({ consensus })
      makeLeader(odd)
      write(leader)
      startWithoutTree(absent)
      world.run(12_000)
      assert.ok(!absent.member.isServing)
      world.runUntil(() => odd.member.transferLeadership(leader.serverId))
      world.runUntil(() => absent.member.isServing)
      assert.deepEqual(absent.member.tree.digest, leader.member.tree.digest)
    })

    it(`repairs a wrong follower, with ${consensus}`, () => {
      const { world, leader, followers } = ensemble(3, { consensus, storedIds: [1, 2, 3] })
      corrupt(followers[0].member)
      write(leader)
      assertRepaired(world, followers[0])
    })

    it(`repairs a wrong leader, which sees no mismatch, with ${consensus}`, () => {
      const { world, leader, followers } = ensemble(3, { consensus })
      corrupt(followers[0].member)
      makeLeader(followers[0])
      leader.connectedClient()
      assertRepaired(world, followers[0])
    })
  }

  it('repairs two wrong servers of five one after the other', () => {
    const { world, leader, followers } = ensemble(5)
    const wrong = followers.slice(-2)
    for (const { member } of wrong) corrupt(member)
    makeLeader(wrong[1])
    leader.connectedClient()
    world.runUntil(() => {
      assert.ok(wrong.some(({ member }) => member.damage === undefined))
      return wrong.every(({ member }) => member.repairCount === 1)
    })
    assertRepaired(world, ...wrong)
  })

  it('keeps all servers serving if all trees differ', () => {
    const { world, leader, followers } = ensemble()
    for (const { member, serverId } of followers) corrupt(member, serverId)
    write(leader)
    world.run(10_000)
    assertDisputed(...world.machines)
  })

  it('raises the alarm if a wrong leader cannot take part, and ends it under another leader', () => {
    const { world, leader, followers } = ensemble()
    silence(followers[0])
    corrupt(followers[0].member)
    makeLeader(followers[0])
    write(leader)
    world.run(10_000)
    assertDisputed(leader, followers[1])
    makeLeader(leader)
    world.runUntil(() => world.machines.every((each) => !each.member.inspection.disputeState))
  })

  it('raises the alarm if no peer can answer, until the digests match again', () => {
    const { world, leader, followers } = ensemble()
    for (const machine of [leader, followers[1]]) silence(machine)
    const undo = corrupt(followers[0].member)
    write(leader)
    world.run(10_000)
    assertDisputed(followers[0])
    undo()
    write(leader)
    world.runUntil(() => followers[0].member.inspection.disputeState === undefined)
  })

  it('does not repeat a repair that has not helped, and does not serve the tree', () => {
    const { world, leader, followers } = ensemble()
    const { member } = followers[0]
    corrupt(member)
    write(leader)
    assertRepaired(world, followers[0])
    const { connection } = followers[0].connectedClient({ timeOut: 20_000 })
    corrupt(member)
    write(leader)
    assert.ok(connection.isClosed)
    world.run(10_000)
    assert.deepEqual([member.inspection.disputeState, member.repairCount], ['outvoted', 1])
    assert.throws(() => followers[0].connectedClient(), /nobody serves/)
  })

  it('does not let a leader make a majority from a copy of its tree', () => {
    const { world, leader: good, followers } = ensemble()
    const [wrong, absent] = followers
    absent.crash()
    misapply(wrong)
    sendCreate(good.connectedClient(), '/right')
    makeLeader(wrong)
    absent.start()
    world.runUntil(() => absent.member.repair('it needs a snapshot'))
    world.run(12_000)
    assertDisputed(good, wrong)
    assert.ok(!absent.member.isServing)

    // Without the contradicting voter, the leader sends its tree. Only the questions are cut off, so that it keeps its quorum.
    const { digests } = good.member['terms']
    silence(good)
    world.runUntil(() => absent.member.isServing)
    Object.assign(good.member['terms'], { digests })
    write(good)
    assert.deepEqual(absent.member.tree.digest, wrong.member.tree.digest)
    world.run(10_000)
    assertDisputed(good)
  })
})
