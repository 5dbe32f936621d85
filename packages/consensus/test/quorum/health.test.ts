import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type { EngineStatus } from '../../src/engine/engine.ts'
import { HierarchicalQuorums } from '../../src/quorum/hierarchical-quorums.ts'
import { parseMembership } from '../../src/quorum/parse-membership.ts'
import {
  ensembleTolerance,
  hierarchyOf,
  rootHealthOf,
  sparesNeeded,
  toleranceOf,
} from '../../src/quorum/health.ts'
import { MemoryMemberships, membershipOf } from '../world/memberships.ts'

function membership(voterCount: number, version: number, more = '') {
  const lines = Array.from({ length: voterCount }, (_, i) => `server.${i + 1}=h${i}:1:2;3\n`)
  return parseMembership(`${lines.join('')}${more}version=${version}`)
}

function leaderToleranceOf(
  learners: readonly { serverId: number; isCaughtUp?: boolean; lastContactMs?: number }[],
  committed = membership(3, 1),
  lastSeen = committed,
): number | undefined {
  const status = {
    state: 'leading',
    learners: learners.map((it) => ({ isCaughtUp: true, lastContactMs: 1_000, ...it })),
  } as unknown as EngineStatus
  const memberships = { committed, lastSeen }
  const health = rootHealthOf({ serverId: 1, status, memberships, nowMs: 1_000, tickTimeMs: 100 })
  return health && toleranceOf(health)
}

test('the tolerance is the surplus of voters in sync over a majority', () => {
  const all = [1, 2, 3, 4, 5]
  const bySize = all.map((size) => toleranceOf({ voters: all.slice(0, size), inSync: all }))
  assert.deepEqual(bySize, [0, 0, 1, 1, 2])
  const byInSync = all.map((count) => toleranceOf({ voters: all, inSync: all.slice(0, count) }))
  assert.deepEqual(byInSync, [-1, -1, 0, 1, 2])
})

test('the weakest group decides', () => {
  const root = { id: 0, voters: [1, 2, 3], inSync: [1, 2, 3] }
  assert.equal(ensembleTolerance([root]), 1)
  assert.equal(ensembleTolerance([root, { id: 1, voters: [1], inSync: [1, 2] }]), 0)
  assert.equal(ensembleTolerance([root, { id: 1, voters: [1, 2, 3], inSync: [] }]), -1)
})

test('a leader counts no voter that lags or has been silent for two ticks', () => {
  const second = { serverId: 2 }
  assert.equal(leaderToleranceOf([second, { serverId: 3, lastContactMs: 800 }]), 1)
  assert.equal(leaderToleranceOf([second, { serverId: 3, lastContactMs: 799 }]), 0)
  assert.equal(leaderToleranceOf([second, { serverId: 3, isCaughtUp: false }]), 0)
})

test('a pending configuration counts too, with its own weights', () => {
  const learners = [{ serverId: 2 }, { serverId: 3 }]
  assert.equal(leaderToleranceOf(learners, membership(3, 1), membership(2, 2)), 0)
  assert.equal(leaderToleranceOf(learners, membership(2, 1), membership(3, 2)), 0)
  const heavy = 'group.1=1:2:3\nweight.1=10\n'
  assert.equal(leaderToleranceOf(learners, membership(3, 1), membership(3, 2, heavy)), 0)
  assert.equal(leaderToleranceOf(learners, membership(3, 1, heavy), membership(3, 2)), 0)
})

function toleranceWith(voterCount: number, lines: string): number | undefined {
  const learners = Array.from({ length: voterCount - 1 }, (_, i) => ({ serverId: i + 2 }))
  return leaderToleranceOf(learners, membership(voterCount, 1, lines))
}

test('weights, zero weights and groups count', () => {
  assert.equal(toleranceWith(3, 'group.1=1:2:3\n'), 1)
  assert.equal(toleranceWith(3, 'group.1=1:2:3\nweight.1=10\n'), 0)
  assert.equal(toleranceWith(3, 'group.1=1:2:3\nweight.3=0\n'), 0)
  assert.equal(toleranceWith(4, 'group.1=1:2:3:4\nweight.1=2\n'), 1)
  assert.equal(toleranceWith(9, 'group.1=1:2:3\ngroup.2=4:5:6\ngroup.3=7:8:9\n'), 3)
})

test('the tolerance is the most failures that the quorum system survives, whichever they are', () => {
  const voter = fc.record({ group: fc.nat(3), weight: fc.nat(5), isInSync: fc.boolean() })
  fc.assert(
    fc.property(fc.array(voter, { minLength: 1, maxLength: 7 }), (servers) => {
      const voters = [...servers.keys()]
      const quorums = new HierarchicalQuorums({
        voterIds: voters,
        groups: Map.groupBy(voters, (id) => servers[id].group),
        weights: new Map(voters.map((id) => [id, servers[id].weight])),
      })
      const worstCase = (ids: readonly number[]): number =>
        quorums.isQuorum((id) => ids.includes(id))
          ? 1 + Math.min(...ids.map((_, index) => worstCase(ids.toSpliced(index, 1))))
          : -1
      const inSync = voters.filter((id) => servers[id].isInSync || id % 2 === 0)
      const hierarchy = hierarchyOf(quorums)
      assert.equal(toleranceOf({ voters, hierarchy, inSync }), worstCase(inSync))
    }),
  )
})

test('an odd number of voters grows by two, once it has reached the minimum', () => {
  const needed = [1, 2, 3, 4, 5].map((count) => sparesNeeded(count, { target: 6, votersMin: 3 }))
  assert.deepEqual(needed, [1, 1, 2, 1, 1])
})

test('only a leader or a standalone server has a figure', () => {
  const server = { serverId: 1, status: undefined, memberships: undefined, nowMs: 0, tickTimeMs: 1 }
  assert.deepEqual(rootHealthOf(server)?.inSync, [1])
  const memberships = new MemoryMemberships(membershipOf({ voters: [1] }))
  assert.equal(rootHealthOf({ ...server, memberships }), undefined)
})
