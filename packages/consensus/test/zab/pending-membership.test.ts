import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
import { membershipOf, serverLine } from '../world/memberships.ts'

function membershipText(...voters: readonly number[]): string {
  return voters.map((id) => serverLine(id)).join('\n')
}

test('a learner that connects while a membership is pending does not activate it before it is committed', () => {
  let diskDelayMs = 1
  const world = new MemoryEnsemble({ diskDelayMs: () => diskDelayMs })
  const membership = membershipOf({ voters: [1, 2, 3] })
  const servers = world.addAll([1, 2, 3, 4, 5], membership, { reconfigEnabled: true })
  world.serve(servers)
  assert.equal(world.leader?.id, 3)
  world.cut(3, 5)
  world.run(150)
  world.heal(3, 5)
  // The disks of all that are in sync take long, and 5 comes back meanwhile.
  diskDelayMs = 2_000
  const version = world.server(3).reconfigure({ newMembers: membershipText(3, 4, 5) })
  world.run(4)
  diskDelayMs = 1
  world.runUntil(() => world.server(5).term !== undefined)
  assert.ok(world.server(5).committed.version < version)
  assert.equal(world.server(5).lastSeen.version, version)
  world.runUntil(() => servers.every((it) => it.committed.version === version))
})

test('a learner that connects between two reconfigurations does not elect a leader with the membership before both', () => {
  // Servers 1 and 2 knew the first membership and the third, which have the same voters; the second one's elected another leader.
  let nextDelaysMs: number[] = []
  let isAckLate = false
  const world = new MemoryEnsemble({
    delayMs: () => nextDelaysMs.shift() ?? 1,
    diskDelayMs: () => 1,
    observer: {
      sent: (from, to) => {
        if (!isAckLate || from !== 2 || to !== 3) return
        isAckLate = false
        nextDelaysMs = [500]
      },
      // The end of its connection comes later than that.
      termEnded: (id) => {
        if (id === 2) nextDelaysMs = [300]
      },
    },
  })
  const membership = membershipOf({ voters: [1, 2, 3] })
  // Without heartbeats, the leader outlasts the long delays of this schedule.
  const options = { reconfigEnabled: true, silentLeaderLimit: 1.5 }
  const servers = world.addAll([1, 2, 3, 4, 5], membership, options)
  const [first, second, leader, fourth, fifth] = servers
  world.serve(servers)
  assert.equal(world.leader, leader)
  world.hold(1, 3)
  world.cut(1, 3)
  world.heal(1, 3)
  world.run(100)
  // Server 2 acknowledges the second membership, and leaves before that arrives. Both are on their way back when it is committed.
  const version = leader.reconfigure({ newMembers: membershipText(3, 4, 5) })
  world.runUntil(() => second.ledger.lastZxid === version)
  world.hold(3, 2)
  isAckLate = true
  world.runUntil(() => second.term === undefined)
  world.hold(2, 3)
  world.runUntil(() => [fourth, fifth].every((it) => it.committed.version === version))
  for (const id of [4, 5]) world.cut(3, id)
  assert.ok(leader.reconfigure({ newMembers: membershipText(1, 2, 3) }) > version)
  world.release(3, 2)
  for (const id of [1, 2]) world.release(id, 3)
  world.runUntilServing([first, second])
  leader.crash()
  world.run(5_000)
  const leaders = servers.filter(({ term }) => term?.role === 'leading')
  assert.deepEqual(
    leaders.map(({ id }) => id),
    [5],
  )
})
