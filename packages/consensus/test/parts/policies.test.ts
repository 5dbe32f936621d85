/** The policies that all engines share, each at its boundaries. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { engineDefaults } from '../../src/engine/engine-options.ts'
import type { LogStore } from '../../src/engine/engine-ports.ts'
import type { LeaderTerm } from '../../src/engine/terms.ts'
import { directlyFollows, isNoOp, noOpTxn, zxidIn } from '../../src/parts/log/txn-bytes.ts'
import { disklessIdOf, serverOfLearner } from '../../src/parts/peers/diskless-id.ts'
import { OpCode } from '@quorate/protocol/client/op-code'
import { PeerCapability } from '@quorate/protocol/peer/learner-records'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import { txnHeaderLength } from '@quorate/protocol/txn/txn-records'
import { maySendLog } from '../../src/parts/catch-up/log-or-snapshot.ts'
import { QueueLimit } from '../../src/parts/catch-up/queue-limit.ts'
import { isCommittedEarly } from '../../src/parts/leading/commit-offers.ts'
import { Handover } from '../../src/parts/leading/handover.ts'
import { LearnerWatch } from '../../src/parts/leading/learner-watch.ts'
import { LinkDistance } from '../../src/parts/leading/link-distance.ts'
import { BacklogExchange, shareBacklogWith } from '../../src/parts/liveness/backlogs.ts'
import { LogSync } from '../../src/parts/log/log-sync.ts'
import { truncateTail } from '../../src/parts/log/log-tail.ts'
import { ProposalMemory } from '../../src/parts/log/proposal-memory.ts'
import { ProposalWindow } from '../../src/parts/log/proposal-window.ts'
import { isTakeoverFence, takeoverFenceCxid } from '../../src/parts/log/takeover-fence.ts'
import { engineOfGreeting, refusingOtherEngines } from '../../src/parts/peers/engine-greeting.ts'
import { GrantGate } from '../../src/parts/peers/grant-gate.ts'
import { isMember } from '../../src/parts/peers/peer-limits.ts'
import { isUnconditionalClose } from '../../src/parts/peers/unconditional-close.ts'
import { ReportLimiter } from '../../src/parts/report-limiter.ts'
import { RoleLife } from '../../src/parts/role-life.ts'
import { FakeLink } from '../world/fake-link.ts'
import { membershipOf, MemoryMemberships } from '../world/memberships.ts'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
import { textTransaction, txnOf, z11, z13, z21 } from '../world/transactions.ts'
import { VirtualTime } from '../world/virtual-time.ts'

test('the log is sent if it is durable, and short in transactions or beside the snapshot', () => {
  const window = new ProposalWindow(1)
  window.reset([], 1_000)
  const sends = (
    after: number,
    logBytes: number,
    { factor = 0.5, durable = 1_000 } = {},
  ): boolean => {
    const log = { sizesAfter: () => ({ snapshotBytes: 100, logBytes }) }
    return maySendLog(
      { options: { snapshotSizeFactor: factor, commitLogCount: 1 }, log, window, durable },
      after,
    )
  }
  assert.deepEqual(
    [sends(600, 2 ** 28), sends(599, 50), sends(1, 51, { factor: 0 })],
    [true, true, true],
  )
  assert.deepEqual([sends(600, 2 ** 28 + 1), sends(599, 51), sends(0, 0)], [false, false, false])
  assert.ok(!sends(600, 0, { durable: 999 }) && !sends(600, 0, { factor: -1 }))
})

test('a link is long after five slow round trips that span 100 times the threshold', () => {
  const verdicts = [4, 5, 1_000].map((roundTripMs) => {
    const distance = new LinkDistance(5)
    for (let count = 1; ; count++) {
      distance.pinged(count, 0)
      assert.equal(distance.answered(count - 1, 0), false)
      if (!distance.answered(count, roundTripMs)) return `${distance.isLong} after ${count}`
    }
  })
  assert.deepEqual(verdicts, ['false after 1', 'true after 100', 'true after 5'])
})

test('a learner is dismissed when the limit of its phase has passed since its last progress', () => {
  const usual = {
    phase: 'serving',
    isGone: false,
    isWaiting: false,
    acknowledges: true,
    ackedZxid: 0,
    feed: { isOverfull: false },
  }
  /** The learner is sent the zxids 2 and 3. `at100` runs after 100 ms. */
  const dismissal = (
    fields: Partial<typeof usual>,
    at100?: (watch: LearnerWatch, learner: typeof usual) => void,
  ): number => {
    const clock = { nowMs: 0 }
    const learner = { ...usual, ...fields, dismiss: (): void => void (learner.isGone = true) }
    const watch = new LearnerWatch(learner, clock)
    for (const zxid of [2, 3]) watch.sent(zxid)
    for (let nowMs = 1; !learner.isGone && nowMs <= 999; nowMs++) {
      clock.nowMs = nowMs
      if (clock.nowMs === 100) at100?.(watch, learner)
      watch.ticked({ ...engineDefaults, tickTimeMs: 40 }, 3)
    }
    return clock.nowMs
  }
  const acknowledging = (zxid: number): number =>
    dismissal({ isWaiting: true }, (watch, learner) => {
      learner.ackedZxid = zxid
      watch.acknowledged()
    })
  assert.deepEqual([1, 2, 3].map(acknowledging), [201, 301, 999])
  assert.equal(dismissal({ phase: 'syncing', ackedZxid: 3 }), 401)
  assert.equal(dismissal({ phase: 'syncing', isWaiting: true }), 201)
  assert.equal(dismissal({ isWaiting: true, acknowledges: false }), 999)
  assert.equal(dismissal({ feed: { isOverfull: true } }), 1)
  assert.equal(
    dismissal({}, (watch) => watch.progressed()),
    301,
  )
})

test('a role that has ended waits for all of its operations, and continues none', () => {
  const clock = new VirtualTime()
  const life = new RoleLife(clock)
  const pending: (() => void)[] = []
  const leftWhenIdle: number[] = []
  for (let count = 0; count < 2; count++) life.run((done) => pending.push(done), assert.fail)
  life.end(() => leftWhenIdle.push(pending.length))
  life.after(1, assert.fail)
  clock.run(1)
  while (pending.length > 0) pending.pop()!()
  assert.deepEqual(leftWhenIdle, [0])
})

test('a code logs sixteen different messages in thirty seconds', () => {
  const clock = new VirtualTime()
  let count = 0
  const limiter = new ReportLimiter({ clock, report: () => count++ })
  const counts = [0, 29_999, 1].map((durationMs) => {
    clock.run(durationMs)
    for (let at = 0; at < 40; at++)
      limiter.report({ level: 'warn', code: 'PEER_REFUSED', message: `${at >> 1}` })
    return count
  })
  assert.deepEqual(counts, [16, 16, 32])
})

test('a server that cannot enforce grants is not added or promoted while it is remembered', () => {
  const clock = new VirtualTime()
  let isEnforced = false
  const host = { enforcesGrants: () => isEnforced } as never
  const memberships = new MemoryMemberships(membershipOf({ voters: [1, 2], observers: [3] }))
  const gate = new GrantGate({ clock, host, memberships, report() {} }, new ProposalWindow(1))
  const refuses = (voters: number[], ...observers: number[]): boolean =>
    gate.refusesChange(membershipOf({ voters, observers }))
  for (const id of [2, 3, disklessIdOf(4)]) gate.refuses(id, {})
  assert.ok(!gate.isRefusingAny && !refuses([1, 3]))
  isEnforced = true
  clock.run(70_000)
  assert.ok(gate.isRefusingAny && refuses([1, 3]) && refuses([1], 4) && !refuses([1, 2], 3))
  clock.run(1)
  assert.ok(!refuses([1, 3]))
  for (const id of [2, 3, 4]) gate.refuses(id, { capabilities: PeerCapability.grants })
  assert.ok(!gate.isRefusingAny)
  for (let id = 0; id <= 1_024; id++) gate.refuses(id, {})
  assert.deepEqual([gate.isUnable(1_023), gate.isUnable(1_024)], [false, true])
})

const codesFor = (peer: { capabilities?: number }, isEnforced: boolean): string[] => {
  const codes: string[] = []
  const gate = new GrantGate(
    {
      clock: new VirtualTime(),
      host: { enforcesGrants: () => isEnforced } as never,
      memberships: new MemoryMemberships(membershipOf({ voters: [1, 2] })),
      report: ({ code }) => void codes.push(code),
    },
    new ProposalWindow(1),
  )
  assert.equal(gate.refuses(2, peer), codes.includes('PEER_CANNOT_ENFORCE'))
  return codes
}

test('a Quorate peer that cannot enforce grants is reported as too old, and Apache ZooKeeper is not', () => {
  const old = { capabilities: PeerCapability.confirmedSync }
  assert.deepEqual(codesFor(old, false), ['PEER_TOO_OLD'])
  assert.deepEqual(codesFor(old, true), ['PEER_TOO_OLD', 'PEER_CANNOT_ENFORCE'])
  for (const apache of [{}, { capabilities: 0 }]) {
    assert.deepEqual(codesFor(apache, false), [])
    assert.deepEqual(codesFor(apache, true), ['PEER_CANNOT_ENFORCE'])
  }
  assert.deepEqual(codesFor({ capabilities: PeerCapability.grants }, true), [])
})

test('a no-op is a whole header of an error transaction of session 0', () => {
  const header = noOpTxn(z11).slice(0, txnHeaderLength)
  assert.ok(isNoOp(header) && !isNoOp(header.subarray(0, -1)))
  for (const at of [0, 7, txnHeaderLength - 1]) assert.ok(!isNoOp(header.with(at, 1)))
  assert.deepEqual(
    [0, 1].map((cut) => zxidIn(header, 0, header.length - cut)),
    [z11, undefined],
  )
})

test('only a later epoch starts the counter again', () => {
  assert.ok(directlyFollows(z21, z13) && !directlyFollows(z11, z13) && !directlyFollows(z11, z21))
})

const isMarked = (type: number, length: number): boolean =>
  isUnconditionalClose({ type, body: new Uint8Array(length) } as never)

test('the marks in IDs, cxids, greetings and requests are recognised at their limits', () => {
  assert.equal(serverOfLearner(disklessIdOf(0)), 0)
  const last = takeoverFenceCxid(255, 0x1f_ffff)
  assert.ok(isTakeoverFence(last) && !isTakeoverFence(last + 1))
  const greetings = [PacketType.followerInfo, PacketType.observerInfo, -1, 0]
  assert.deepEqual(greetings.map(engineOfGreeting), ['zab', 'zab', 'zab', undefined])
  assert.ok(
    isMarked(OpCode.closeSession, 1) &&
      !isMarked(OpCode.closeSession, 0) &&
      !isMarked(OpCode.create, 1),
  )
})

test('a truncation applies the tail up to its zxid, or all of it if the state is reloaded', () => {
  const outcomes = [1, 3].flatMap((zxid) =>
    [true, false].map((isDone) => {
      const window = new ProposalWindow(9)
      window.reset([], 2)
      for (const next of [3, 4]) window.push(next, new Uint8Array(0), 0, 0)
      const applied: number[] = []
      const log: Partial<LogStore> = {
        recent: [],
        lastZxid: zxid,
        apply: (it) => applied.push(it.zxid),
        truncate: (_, done) => done(isDone),
      }
      truncateTail(window, log as LogStore, zxid, () => {})
      return `${applied.join()} in ${window.floor}-${window.lastZxid}`
    }),
  )
  assert.deepEqual(outcomes, ['3,4 in 1-1', '3,4 in 2-4', '3 in 2-3', '3 in 2-4'])
})

test('the window keeps what is not durable, and counts what it has evicted', () => {
  const window = new ProposalWindow(1, { durable: z21 + 10 })
  window.reset([z13, ...Array.from({ length: 20 }, (_, at) => z21 + at)].map(txnOf), z21 + 19)
  assert.deepEqual([window.floor, window.evictedCountAfter(z11)], [z21 + 10, 13])
})

test('a copy stays intact until an iteration after its release', () => {
  const memory = new ProposalMemory()
  const copies = Array.from({ length: 12 }, (_, zxid) => {
    memory.turnEnded(2, false)
    return memory.copy(zxid, new Uint8Array(60_000).fill(zxid), 0, 60_000)
  })
  assert.ok(copies.every((copy, zxid) => copy[0] === zxid))
})

test('a flush also waits for an fsync of later entries', () => {
  const pending: (() => void)[] = []
  const log = { lastZxid: 0, sync: (done: () => void) => pending.push(done) }
  const syncs = new LogSync(log, new VirtualTime(), () => 0)
  const flushed: number[] = []
  log.lastZxid++
  syncs.flush(() => flushed.push(syncs.durable))
  log.lastZxid++
  while (pending.length > 0) pending.pop()!()
  assert.deepEqual(flushed, [2])
})

test('a change of the partitions waits for its commit message, and a path in a value does not', () => {
  const bytes = textTransaction(1, 'a/zookeeper/')
  assert.ok(isCommittedEarly({ zxid: 1, bytes }, 1, 1))
  new DataView(bytes.buffer, bytes.byteOffset).setInt32(txnHeaderLength - 4, OpCode.partition)
  assert.ok(!isCommittedEarly({ zxid: 1, bytes }, 1, 1))
})

test('a successor is named only if it may lead, and it and a quorum follow successors', () => {
  const voters = [1, 2, 3, 4, 5, 6]
  const membership = membershipOf({ voters, groups: [voters], weights: new Map([[6, 0]]) })
  const ports = {
    clock: { nowMs: 0 },
    host: { requestTurnEnd() {} },
    memberships: new MemoryMemberships(membership),
  }
  const server = { options: { serverId: 1 }, ports, window: new ProposalWindow(1), logSync: {} }
  const outcome = (target: number | undefined, following: number[], isInSync = true): unknown => {
    const usual = { ackedZxid: 0, isInSync, isCaughtUp: true }
    const handover = new Handover(server as never, {
      followers: () =>
        voters.slice(1).map((serverId) => ({
          ...usual,
          serverId,
          followsSuccessor: following.includes(serverId),
        })),
      isQuorum: (isIn) => membership.quorums.isQuorum(isIn),
      alwaysNamesSuccessor: false,
    })
    if (!handover.transfer(target)) return 'refused'
    const end = handover.turnEnded()!
    return end.designatedLeader ?? (end.givesWay && 'election')
  }
  assert.equal(outcome(undefined, [3, 4]), 3)
  assert.deepEqual([outcome(2, [3, 4]), outcome(3, [3])], ['election', 'election'])
  assert.deepEqual([outcome(6, voters), outcome(3, [3], false)], ['refused', 'refused'])
})

test('a dismissal doubles the limit of a queue until the learner is live and within the plain limit', () => {
  const limit = new QueueLimit(() => false)
  const dismisses = (backlogBytes: number, isLive: boolean, backlogBytesMax = 10): boolean => {
    let isDismissed = false
    const feed = { backlogBytes, isLive } as never
    const dismiss = (): boolean => (isDismissed = true)
    limit.enforce(
      [{ serverId: 2, phase: 'serving', ackedZxid: 0, feed, dismiss }],
      { backlogBytesMax } as never,
      1,
    )
    return isDismissed
  }
  assert.ok(dismisses(11, true) && !dismisses(0, false) && !dismisses(20, true))
  assert.ok(!dismisses(10, true) && dismisses(11, true))
  assert.ok(!dismisses(20, true, Infinity) && dismisses(11, true))
})

test('only the first four bytes of a connection can show another engine', () => {
  const outcomes = [
    [0xff, 0],
    [0, 0xff],
  ].map((fills) => {
    const link = new FakeLink()
    let count = 0
    const listener = refusingOtherEngines(
      'raft',
      link,
      { received: () => count++ } as never,
      () => {},
    )
    for (const fill of fills) listener.received(new Uint8Array(4).fill(fill), 0, 4)
    return `${link.isClosed} ${count}`
  })
  assert.deepEqual(outcomes, ['true 0', 'false 2'])
})

test('the servers of the active and of the pending configuration are members', () => {
  const store = new MemoryMemberships(membershipOf({ voters: [1] }), membershipOf({ voters: [2] }))
  assert.ok(isMember(store, 1) && isMember(store, 2) && !isMember(store, 3))
})

for (const consensus of ['standalone', 'raft'] as const)
  test(`${consensus}: proposals must carry the next zxid, and share a few buffers`, () => {
    const world = new MemoryEnsemble({ consensus })
    const server = world.add(1, membershipOf({ voters: [1] }), { commitLogCount: 1 })
    const buffers = new Set<unknown>()
    const append = server.ledger.append.bind(server.ledger)
    server.ledger.append = (proposal) => {
      buffers.add(proposal.bytes.buffer)
      append(proposal)
    }
    world.serve()
    assert.throws(() => (server.term as LeaderTerm).submit(txnOf(z13)), /expected/)
    for (let count = 0; count < 20; count++) {
      server.submit('x'.repeat(60_000))
      server.requestTurnEnd()
      world.run(2)
    }
    assert.ok(buffers.size <= 3, `${buffers.size}`)
  })

test('writers are delayed by a catch-up that has used more than half of its limit', () => {
  const delays = [true, false].flatMap((isLive) =>
    [5, 6].map((backlogBytes) => {
      const learner = {
        phase: 'syncing',
        feed: { isLive, backlogBytes, send: () => assert.fail() },
        backlog: new BacklogExchange(),
      }
      learner.backlog.isEnabled = true
      return shareBacklogWith([learner], false, () => true, 10)
    }),
  )
  assert.deepEqual(delays, [false, false, false, true])
})
