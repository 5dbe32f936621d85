/** Schedules in which a server must not simply resume a held connection. Random faults rarely produce them. */
import assert from 'node:assert/strict'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { FaultTargets } from '../../src/faults/fault.ts'
import { createEnsembleMember } from '../../src/server/ensemble-member-factory.ts'
import { calmDisk } from '../../src/disk/simulated-disk.ts'
import { disconnect } from '../../src/faults/withhold.ts'
import type { EnsembleServer } from '../../src/server/ensemble-server.ts'
import { usPerMs } from '../../src/world.ts'
import { bareConnection } from './bare-connection.ts'
import {
  block,
  elapsed,
  join,
  othersOf,
  play,
  type Played,
  type PlayOptions,
  type Script,
  separate,
  unblock,
} from './scenario.ts'
import { clientOfFollower, clientOfLeader, type Mover, sync, write } from './scripted-client.ts'

const read = { type: 'exists', path: '/', watch: false } as const

export const holdScenarios = {
  /** A follower misses the end of a term. Meanwhile its client moves and syncs, and concludes that its write has failed. */
  *'move-in-missed-term'(targets, leader) {
    const { client, near, server, other } = yield* clientOfFollower(targets, leader)
    const { epoch } = leader
    for (const it of [leader, other]) separate(targets, server, it)
    client.ask(write)
    yield () => near.queuedBytes === 0
    near.fail('the connection was reset')
    yield () => client.ask(sync) !== undefined
    yield () => client.isIdle
    yield () => leader.transferLeadership(other)
    yield () => other.epoch > epoch
    for (const it of [leader, other]) join(targets, server, it)
    yield () => server.epoch > epoch
  },

  /** A client moves under a new leader while its old server is cut off. That server resumes the connection, and then receives a write. */
  *'delayed-write-after-move'(targets, leader) {
    const { client, near, server, other } = yield* clientOfFollower(targets, leader)
    const { epoch } = leader
    for (const it of [leader, other]) separate(targets, server, it)
    near.peer!.stall(1_000 * usPerMs)
    client.ask(write)
    yield () => leader.transferLeadership(other)
    yield () => other.epoch > epoch
    near.fail('the connection was reset')
    yield () => client.ask(read) !== undefined
    for (const it of [leader, other]) join(targets, server, it)
    yield () => near.peer!.isOver
  },

  /** A follower sees its client's session move. A delayed write reaches it under the next leader. */
  *'move-seen-by-follower'(targets, leader) {
    yield* moveBeforeElection(yield* clientOfFollower(targets, leader), leader)
  },

  /** The same, but the client leaves the leader. */
  *'move-seen-by-leader'(targets, leader) {
    const mover = yield* clientOfLeader(targets, leader)
    yield* moveBeforeElection(mover, mover.server)
  },

  /** A client moves, and syncs only after its new connection has been resumed. Its old server misses that whole term. */
  *'sync-after-resume'(targets, leader) {
    const { client, near, server, other } = yield* clientOfFollower(targets, leader)
    for (const it of [leader, other]) separate(targets, server, it)
    client.ask(write)
    yield () => near.queuedBytes === 0
    near.fail('the connection was reset')
    yield () => client.ask(read) !== undefined
    yield* handOver({ from: leader, to: other })
    client.ask(sync)
    yield () => client.isIdle
    yield* handOver({ from: other, to: leader })
    for (const it of [leader, other]) join(targets, server, it)
    yield () => server.epoch === leader.epoch
  },

  /** Both connections of a session resume. The abandoned one claims it first, and receives a write after the other's sync. */
  *'abandoned-connection-claims'(targets, leader) {
    const { client, near, server, other } = yield* clientOfFollower(targets, leader)
    for (const it of [leader, other]) separate(targets, server, it)
    client.ask(sync)
    yield elapsed(targets, 20)
    near.peer!.stall(1_500 * usPerMs)
    client.ask(write)
    yield elapsed(targets, 20)
    near.fail('the connection was reset')
    yield () => client.ask(read) !== undefined
    yield* handOver({ from: leader, to: other })
    for (const it of [leader, other]) join(targets, server, it)
    yield () => server.role === 'following' && server.epoch === other.epoch
    yield elapsed(targets, 50)
    client.ask(sync)
    yield () => near.peer!.isOver
  },

  /** A process takes a session over, and reuses the xid of a write that is still uncommitted. It must get its own result. */
  *'takeover-reuses-xid'(targets, leader) {
    const [server, other] = othersOf(targets, leader)
    const first = yield* bareConnection(targets, server)
    const servers = [leader, server, other]
    for (const { disk } of servers) disk.conditions.syncMostUs = 300 * usPerMs
    // Some clients start at 0, the only xid that the checkers allow to repeat.
    first.send(0, { type: 'delete', path: '/missing', version: -1 })
    yield elapsed(targets, 5)
    const second = yield* bareConnection(targets, other, first.session)
    second.send(0, { type: 'delete', path: '/zookeeper', version: -1 })
    for (const { disk } of servers) disk.conditions.syncMostUs = calmDisk.syncMostUs
    yield () => second.errors.length > 0
    assert.notEqual(second.errors[0], ErrorCode.NoNode, "the reply is the previous owner's")
    second.send(1, { type: 'closeSession' })
  },

  /** A follower with a watching client is cut off, and is sent a snapshot when it returns. */
  *'snapshot-during-hold'(targets, leader) {
    const { client, server } = yield* clientOfFollower(targets, leader)
    client.ask({ type: 'addWatch', path: '/', isRecursive: true })
    yield () => client.isIdle
    separate(targets, server, leader)
    yield () => server.role === undefined && leader.lastZxid > server.loggedZxid + 2
    join(targets, server, leader)
    yield () => server.role !== undefined
  },

  /** A follower rejoins its leader, which has proposed the write of a held connection and cannot commit it until its own slow fsync ends. */
  *'rejoin-before-commit'(targets, leader) {
    const { client, server, other } = yield* clientOfFollower(targets, leader)
    block(targets, other, leader)
    block(targets, leader, server)
    leader.disk.conditions.syncMostUs = 150 * usPerMs
    client.ask(write)
    yield elapsed(targets, 20)
    leader.disk.conditions.syncMostUs = calmDisk.syncMostUs
    join(targets, server, leader)
    yield () => client.isIdle
    unblock(targets, other, leader)
  },

  /** A follower holds the connection of a local session across a leader change. The client then dies, and its session must expire. */
  *'local-session-abandoned'(targets, leader) {
    const { client, server, other } = yield* clientOfFollower(targets, leader)
    const { epoch } = leader
    yield () => leader.transferLeadership(other)
    yield () => server.epoch > epoch
    client.kill(true)
  },

  /** A leader pauses with a write that only it has logged, and is deposed. The script ends only if the connection survives. */
  *'pause-with-tail'(targets, leader) {
    const { client, near, server } = yield* leaderWithTail(targets, leader)
    server.host.pause()
    yield* replace(targets, server)
    server.host.resume()
    yield () => client.isIdle && !near.isOver
  },

  /** The leader restarts instead, and so has applied the write that it must truncate. */
  *'restart-with-tail'(targets, leader) {
    const { server } = yield* leaderWithTail(targets, leader)
    server.end(false)
    yield* replace(targets, server)
    yield () => server.role !== undefined
  },

  /** A leader is elected again and applies its tail, but is partitioned before it can commit it. The tail is then truncated. */
  *'tail-applied-while-held'(targets, leader) {
    const { server, other } = yield* leaderWithTail(targets, leader)
    const { loggedZxid } = server
    separate(targets, leader, other)
    yield () => server.role === undefined
    join(targets, server, other)
    yield () => server.lastZxid >= loggedZxid
    disconnect(targets, other, server.host.name)
    separate(targets, server, other)
    join(targets, leader, other)
    yield* replace(targets, server)
    yield () => server.role === 'following'
  },
} satisfies Record<string, Script>

export type HoldScenario = keyof typeof holdScenarios

export function isHoldScenario(name: string): name is HoldScenario {
  return name in holdScenarios
}

export function playHoldScenario(name: HoldScenario, options: PlayOptions): Played {
  const localSessionsEnabled = name === 'local-session-abandoned'
  const zab = {
    commitLogCount: 500,
    leaderDiskLagMs: 0,
    forceSnapshotSync: name === 'snapshot-during-hold',
  }
  const createMember: typeof createEnsembleMember = (driver, member) =>
    createEnsembleMember(driver, {
      ...member,
      zab: { ...member.zab, ...zab },
      replica: { ...member.replica, holdsConnections: true, localSessionsEnabled },
    })
  // The run must outlast an abandoned session.
  const livenessBoundMs = localSessionsEnabled ? 10_000 : 2_000
  const light = { clientCount: 2, loadPerSecond: 50, livenessBoundMs }
  return play({ ...light, createMember, ...options }, holdScenarios[name])
}

function* handOver({ from, to }: Record<'from' | 'to', EnsembleServer>): Generator<() => boolean> {
  yield () => from.transferLeadership(to)
  yield () => to.role === 'leading' && from.role === 'following'
}

/** The client leaves a delayed write behind and syncs on another server, which then becomes the leader. */
function* moveBeforeElection(mover: Mover, leader: EnsembleServer): Generator<() => boolean> {
  const { client, near, other } = mover
  near.peer!.stall(1_000 * usPerMs)
  client.ask(write)
  near.fail('the connection was reset')
  yield () => client.ask(sync) !== undefined
  yield () => client.isIdle
  yield* handOver({ from: leader, to: other })
  yield () => near.peer!.isOver
}

/** Makes a client's server the leader, which then logs a write that reaches no other server. */
function* leaderWithTail(
  targets: FaultTargets,
  leader: EnsembleServer,
): Generator<() => boolean, Mover> {
  const mover = yield* clientOfLeader(targets, leader)
  const { client, server, other } = mover
  for (const it of [leader, other]) separate(targets, server, it)
  client.ask(write)
  yield elapsed(targets, 30)
  return mover
}

/** Heals the partition of a leader once the other servers have elected another. */
function* replace(targets: FaultTargets, leader: EnsembleServer): Generator<() => boolean> {
  const others = othersOf(targets, leader)
  yield () => others.some(({ role }) => role === 'leading')
  for (const it of others) join(targets, leader, it)
}
