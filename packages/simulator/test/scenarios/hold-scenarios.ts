/** Schedules in which a server must not simply resume a held connection. Random faults rarely produce them. */
import { createEnsembleMember, type FaultTargets } from '@quorate/simulator'
import { calmDisk } from '../../src/disk/simulated-disk.ts'
import type { EnsembleServer } from '../../src/server/ensemble-server.ts'
import { usPerMs } from '../../src/world.ts'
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
    yield () => client.ask({ type: 'exists', path: '/', watch: false }) !== undefined
    for (const it of [leader, other]) join(targets, server, it)
    yield () => near.peer!.isOver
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
