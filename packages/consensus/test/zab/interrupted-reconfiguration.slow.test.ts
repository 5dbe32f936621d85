/** The leader was lost during a reconfiguration, and the surviving servers hold different prefixes of its log. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Proposal } from '@quorate/consensus'
import { makeZxid } from '@quorate/protocol'
import type { MemoryServer } from '../world/memory-server.ts'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
import { membershipOf } from '../world/memberships.ts'
import { inEpoch1, reconfigTxn, txnOf } from '../world/transactions.ts'
import { Prng } from '../../../simulator/src/prng.ts'

const proposedAt = makeZxid(1, 2)

interface Situation {
  readonly active: readonly number[]
  readonly proposed: readonly number[]
  /** Each running server's log ends at 1:N. The reconfiguration is 1:2. */
  readonly logLengthById: Readonly<Record<number, number>>
}

function ensembleOf({ active, proposed, logLengthById }: Situation, world = new MemoryEnsemble()) {
  const next = membershipOf({ voters: proposed, version: proposedAt })
  const entryAt = (zxid: number): Proposal =>
    zxid === proposedAt ? { zxid, bytes: reconfigTxn(zxid, next.text) } : txnOf(zxid)
  const servers = Object.entries(logLengthById).map(([id, length]) => {
    const options = { reconfigEnabled: true, standaloneEnabled: false }
    const server = world.add(Number(id), membershipOf({ voters: active }), options)
    const log = Array.from({ length }, (_, at) => entryAt(makeZxid(1, at + 1)))
    server.history.plant({ ...inEpoch1, log })
    return server
  })
  return { world, servers }
}

function settle(world: MemoryEnsemble, servers: readonly MemoryServer[]): void {
  world.runUntilServing(servers, 30_000)
  // The first leader may hand over to a voter of the new configuration.
  world.run(1_000)
  world.runUntilServing(servers, 30_000)
}

/** The end of the longest prefix that may have been committed, given that a server that is down may hold anything. */
function possiblyCommitted({ active, proposed, logLengthById }: Situation): number {
  const isHeld = (voters: readonly number[], length: number): boolean =>
    2 * voters.filter((id) => (logLengthById[id] ?? Infinity) >= length).length > voters.length
  if (!isHeld(active, 2) || !isHeld(proposed, 2)) return 1
  let length = 2
  while (isHeld(proposed, length + 1)) length++
  return length
}

const staggered: Situation = { active: [1, 2], proposed: [3], logLengthById: { 1: 2, 2: 1, 3: 3 } }

test('a leader is elected when each log is behind the next', () => {
  const { world, servers } = ensembleOf(staggered)
  for (const server of servers) server.start()
  settle(world, servers)
  assert.equal(world.leader?.id, 3)
  for (const { history, committed } of servers) {
    assert.equal(history.lastZxid, makeZxid(1, 3))
    assert.equal(committed.version, proposedAt)
  }
})

test('what the new configuration may have committed alone is kept', () => {
  // Servers 1, 3 and 4 committed the reconfiguration, server 4 committed 1:3, and server 3 is down.
  const { world, servers } = ensembleOf({
    active: [1, 2, 3],
    proposed: [4],
    logLengthById: { 1: 2, 2: 1, 4: 3 },
  })
  for (const server of servers) server.start()
  settle(world, servers)
  for (const { history } of servers) assert.equal(history.lastZxid, makeZxid(1, 3))
})

test('no server leads without a quorum of a configuration that may be active', () => {
  const { world, servers } = ensembleOf({
    active: [1, 2, 3],
    proposed: [4, 5, 6],
    logLengthById: { 1: 2, 2: 1, 4: 3 },
  })
  for (const server of servers) server.start()
  assert.throws(() => world.runUntil(() => world.leader !== undefined, 60_000), /timed out/)
})

test('a reconfiguration that a later epoch has discarded is abandoned', () => {
  // Server 3 began epoch 2 without 1:2, synchronised only server 4, and is down.
  const { world, servers } = ensembleOf({
    active: [1, 2, 3],
    proposed: [4],
    logLengthById: { 1: 2, 2: 1, 4: 1 },
  })
  world.server(2).history.plant({ acceptedEpoch: 2 })
  world.server(4).history.plant({ acceptedEpoch: 2, currentEpoch: 2 })
  for (const server of servers) server.start()
  settle(world, servers)
  for (const { history, committed } of servers) {
    assert.equal(history.lastZxid, makeZxid(1, 1))
    assert.deepEqual(committed.quorums.voterIds, [1, 2, 3])
  }
})

test('the old configuration continues when only its preferred server knows of a proposed one that is down', () => {
  const { world, servers } = ensembleOf({
    active: [1, 2, 3],
    proposed: [4],
    logLengthById: { 1: 2, 2: 1, 3: 1 },
  })
  for (const server of servers) server.start()
  settle(world, servers)
  for (const { history } of servers) assert.equal(history.lastZxid, makeZxid(1, 1))
})

test('either end of a history transfer may crash at any point', () => {
  const situation = { active: [1, 2, 3], proposed: [4], logLengthById: { 1: 2, 2: 1, 4: 3 } }
  for (const victimId of [1, 4]) {
    let isOver = false
    for (let stepCount = 0; !isOver; stepCount++) {
      const { world, servers } = ensembleOf(situation)
      for (const server of servers) server.start()
      world.runUntil(() => world.hasReported('HISTORY_FETCHING'))
      for (let step = 0; step < stepCount; step++) world.step()
      isOver = world.hasReported('HISTORY_FETCHED')
      world.server(victimId).crash()
      world.server(victimId).start()
      settle(world, servers)
      for (const { history } of servers) assert.equal(history.lastZxid, makeZxid(1, 3))
    }
  }
})

test('quorums of both configurations elect a leader, whatever their logs and start order', () => {
  const seedCount = Number(process.env['RECONFIG_SEEDS'] ?? 150)
  for (let seed = 1; seed <= seedCount; seed++) {
    const prng = new Prng(`${seed}`)
    const below = (count: number): number => prng.below(count)
    const situation = drawSituation(below)
    const { world, servers } = ensembleOf(
      situation,
      new MemoryEnsemble({ delayMs: () => 1 + below(8) }),
    )
    for (const server of servers) world.after(below(2) * below(8_000), () => server.start())
    assert.doesNotThrow(() => settle(world, servers), `seed ${seed}: ${JSON.stringify(situation)}`)
    for (const { history } of servers)
      assert.ok(history.lastZxid >= makeZxid(1, possiblyCommitted(situation)), `seed ${seed}`)
  }
})

/** Two configurations among six servers, and logs for servers that form a majority of both. */
function drawSituation(below: (count: number) => number): Situation {
  const ids = [1, 2, 3, 4, 5, 6]
  for (;;) {
    const [active, proposed] = [0, 1].map(() => ids.filter(() => below(2) === 0))
    const running = [...new Set([...active, ...proposed])].filter(() => below(5) > 0)
    const hasMajority = (voters: readonly number[]): boolean =>
      2 * voters.filter((id) => running.includes(id)).length > voters.length
    const logLengthById = Object.fromEntries(running.map((id) => [id, 1 + below(4)]))
    if (hasMajority(active) && hasMajority(proposed)) return { active, proposed, logLengthById }
  }
}
