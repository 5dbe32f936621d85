/** Voters of a membership that was proposed and is not active, when the leader that proposed it is lost: both memberships are needed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseMembership } from '../../../src/quorum/parse-membership.ts'
import { MemoryEnsemble } from '../../world/memory-ensemble.ts'
import { membershipOf } from '../../world/memberships.ts'
import { inEpoch1, txnOf, z11, z12, z13 } from '../../world/transactions.ts'
import type { MemoryServer } from '../../world/memory-server.ts'

/** Servers whose logs end with these transactions; a server that has 1:2 knows the proposed membership. */
function ensembleOf(
  memberships: { readonly active: readonly number[]; readonly proposed: readonly number[] },
  lastZxidById: Readonly<Record<number, number>>,
): { readonly world: MemoryEnsemble; readonly servers: readonly MemoryServer[] } {
  const world = new MemoryEnsemble()
  const active = membershipOf({ voters: memberships.active })
  const servers = Object.entries(lastZxidById).map(([id, lastZxid]) => {
    const options = { reconfigEnabled: true, standaloneEnabled: false }
    const server = world.add(Number(id), active, options)
    const log = [z11, z12, z13].filter((zxid) => zxid <= lastZxid).map(txnOf)
    server.ledger.plant({ ...inEpoch1, log })
    if (lastZxid >= z12)
      server.lastSeen = membershipOf({ voters: memberships.proposed, version: z12 })
    return server
  })
  return { world, servers }
}

test('one of them leads when all voters of the active membership lack what it has', () => {
  // Otherwise it would never be a candidate, and every elected leader would reject it.
  for (const [memberships, lastZxidById] of [
    [
      { active: [1], proposed: [2] },
      { 1: z12, 2: z13 },
    ],
    [
      { active: [1, 2, 3], proposed: [3, 4, 5] },
      { 1: z12, 2: z12, 3: z12, 4: z13, 5: z13 },
    ],
  ] as const) {
    const { world, servers } = ensembleOf(memberships, lastZxidById)
    world.serve(servers)
    for (const { ledger } of servers) assert.equal(ledger.lastZxid, z13)
  }
})

test('none of them blocks servers that have a quorum of both memberships without it', () => {
  const memberships = { active: [1, 2], proposed: [1, 2, 4] }
  const { world, servers } = ensembleOf(memberships, { 1: z12, 2: z11, 4: z13 })
  const [first, second, fourth] = servers
  for (const server of [first, fourth]) server.start()
  // Server 2 knows nothing of server 4, and can't follow it.
  world.run(5_000)
  second.start()
  world.runUntilServing(servers)
  for (const { ledger } of servers) assert.equal(ledger.lastZxid, z12)
})

test('one without weight does not stand', () => {
  for (const waitMs of [100, 300, 500, 1_000, 2_000]) {
    const memberships = { active: [1, 4], proposed: [1, 2, 4] }
    const { world, servers } = ensembleOf(memberships, { 1: z12, 2: z13, 4: z12 })
    const [first, second, fourth] = servers
    const weighted = `${second.lastSeen.text}\ngroup.1=1:2:4\nweight.2=0`
    for (const server of servers) server.lastSeen = parseMembership(weighted)
    for (const server of [first, second]) server.start()
    world.run(waitMs)
    fourth.start()
    world.runUntil(() => world.leader !== undefined)
    assert.equal(world.leader, fourth)
  }
})

test('a server that has been looking for a long time finds a leader that has to restart its role', () => {
  // It asked once a minute, and each leader that needed it gave up before that.
  const memberships = { active: [1, 2], proposed: [3] }
  const { world, servers } = ensembleOf(memberships, { 1: z11, 2: z12, 3: z12 })
  const [first, second, third] = servers
  for (const server of [second, third]) server.start()
  world.run(120_000)
  first.start()
  world.runUntil(() => second.engine?.state === 'leading')
  world.runUntilServing(servers, 3_000)
})

test('an unsuccessful reserve candidate still finds a leader that others elect again and again', () => {
  // Each of their rounds put its next question off, by more than that leader waited for it.
  const memberships = { active: [1, 2], proposed: [3] }
  const { world, servers } = ensembleOf(memberships, { 1: z12, 2: z11, 3: z12 })
  for (const server of servers.toReversed()) {
    world.run(5_000)
    server.start()
  }
  world.runUntilServing(servers, 10_000)
})

test('a reserve candidate that has failed for a long time delays other leaders only briefly', () => {
  // Only the servers that know of it adopt its proposal, so the vote is split until it abstains.
  for (const waitMs of [10_000, 20_000, 30_000, 40_000]) {
    const memberships = { active: [2, 3], proposed: [1, 2, 3] }
    const { world, servers } = ensembleOf(memberships, { 1: z13, 2: z12, 3: z11 })
    const [first, ...others] = servers
    first.start()
    // From the first one on it has heard of a proposal that lacks what it has.
    others[0].start()
    world.run(waitMs)
    others[1].start()
    world.runUntil(() => world.leader !== undefined, 5_000)
  }
})
