/** Schedules that lose data if a server handles a diverged or unsynced log wrongly. Random faults rarely produce them. */
import type { FaultTargets } from '../../src/faults/fault.ts'
import { createEnsembleMember } from '../../src/server/ensemble-member-factory.ts'
import { calmDisk } from '../../src/disk/simulated-disk.ts'
import { disconnect } from '../../src/faults/withhold.ts'
import { epochOf } from '../../src/history/txn-chronicle.ts'
import type { EnsembleServer } from '../../src/server/ensemble-server.ts'
import { usPerMs } from '../../src/world.ts'
import {
  block,
  join,
  othersOf,
  play,
  type Played,
  type PlayOptions,
  type Script,
  separate,
  unblock,
} from './scenario.ts'

/** A server that lags by more transactions than this gets a snapshot. */
const commitLogCount = 40

export const logScenarios = {
  /** A follower reconnects to its leader with entries that it has acknowledged and that the leader has not committed. */
  *'acknowledged-suffix'(targets, leader) {
    const [follower, other] = othersOf(targets, leader)
    for (const server of [follower, other]) block(targets, server, leader)
    yield () => follower.durableZxid > leader.lastZxid + 1
    disconnect(targets, follower, leader.host.name)
    unblock(targets, follower, leader)
    yield () => follower.role === undefined
    yield () => follower.role !== undefined
    unblock(targets, other, leader)
  },

  /**
   * Figure 8 of the Raft paper. The first and the second leader each log entries that no other server gets. The first then leads again,
   * replicates its old entries and is lost, so the second, whose last entry has a later term, takes part in the next election.
   */
  *'figure-8'(targets, first) {
    const others = yield* strand(targets, first)
    yield () => others.some(({ isLeading }) => isLeading)
    const second = others.find(({ isLeading }) => isLeading)!
    const third = others.find((server) => server !== second)!
    yield () => epochOf(second.loggedZxid) > first.epoch
    separate(targets, second, third)
    join(targets, first, third)
    const secondEpoch = epochOf(second.loggedZxid)
    yield () => [first, third].some(({ role, epoch }) => role === 'leading' && epoch > secondEpoch)
    separate(targets, first, third)
    join(targets, second, third)
    yield () => second.epoch > secondEpoch
    for (const server of others) join(targets, first, server)
  },

  /**
   * The first leader logs several entries that no other server gets. The second puts fewer entries into the same slots and is lost. The
   * first campaigns again, and compares the two logs.
   */
  *'overlapping-slots'(targets, first) {
    const others = yield* strand(targets, first)
    yield () => others.every(({ loggedZxid }) => epochOf(loggedZxid) > first.epoch)
    const second = others.find(({ isLeading }) => isLeading)!
    const third = others.find((server) => server !== second)!
    separate(targets, second, third)
    yield () => third.role === undefined && !first.isLeading
    const allowDials = refuseDials(targets, third, first)
    join(targets, first, third)
    // Only a Paxos proposer gets the better log meanwhile. Other engines need the third server to campaign.
    const { scheduler } = targets.world
    const untilUs = scheduler.nowUs + 1_000 * usPerMs
    yield () => epochOf(first.loggedZxid) >= third.epoch || scheduler.nowUs > untilUs
    allowDials()
    yield () => first.role !== undefined && first.epoch === third.epoch
    for (const server of [first, third]) join(targets, second, server)
  },

  /** A follower loses its connection while it installs a snapshot. It catches up on a new one, and then loses power. */
  *'interrupted-snapshot'(targets, leader) {
    const [follower] = othersOf(targets, leader)
    separate(targets, follower, leader)
    yield () =>
      follower.role === undefined && leader.lastZxid > follower.loggedZxid + commitLogCount
    join(targets, follower, leader)
    const { disk } = follower
    yield () => disk.list('/data/version-2').some((name) => name.includes('.received'))
    disconnect(targets, follower, leader.host.name)
    yield () => follower.role !== undefined
    follower.end(true)
  },

  /** Two of five servers fall behind. One skips entries by installing a snapshot and becomes the leader, and the other then needs them. */
  *'leader-with-gap'(targets, leader) {
    const [successor, straggler] = othersOf(targets, leader)
    for (const server of othersOf(targets, straggler)) separate(targets, straggler, server)
    yield () => successor.durableZxid > straggler.loggedZxid + 2
    separate(targets, successor, leader)
    yield () =>
      successor.role === undefined && leader.lastZxid > successor.loggedZxid + commitLogCount
    join(targets, successor, leader)
    yield () => successor.role !== undefined && leader.transferLeadership(successor)
    yield () => successor.role === 'leading' && successor.durableZxid >= leader.lastZxid
    for (const server of othersOf(targets, straggler)) join(targets, straggler, server)
    yield () => straggler.role !== undefined
  },

  /** Each follower in turn is killed before an fsync ends. It recovers the entries from the page cache, rejoins, and then loses power. */
  *'power-loss-after-kill'(targets, leader) {
    for (const follower of othersOf(targets, leader)) {
      const { conditions } = follower.disk
      Object.assign(conditions, { syncLeastUs: 200 * usPerMs, syncMostUs: 200 * usPerMs })
      yield () => follower.loggedZxid > follower.durableZxid + 2
      Object.assign(conditions, calmDisk)
      for (const losesPower of [false, true]) {
        follower.end(losesPower)
        // After a longer absence, a snapshot would replace its log.
        follower.start()
        yield () => follower.role !== undefined
      }
    }
  },
} satisfies Record<string, Script>

export type LogScenario = keyof typeof logScenarios

export function playLogScenario(name: LogScenario, options: PlayOptions): Played {
  const zab = { commitLogCount, forceSnapshotSync: false }
  const hasGap = name === 'leader-with-gap'
  const topology = { voterCount: hasGap ? 5 : 3, observerCount: 0, spareCount: 0 }
  // With a factor of 0, the successor offers any amount of its log instead of a snapshot.
  const factorOf = (serverId: number): number => (hasGap && serverId === 1 ? 0 : -1)
  const createMember: typeof createEnsembleMember = (driver, member) =>
    createEnsembleMember(driver, {
      ...member,
      zab: { ...member.zab, ...zab, snapshotSizeFactor: factorOf(member.zab.serverId) },
      // A snapshot of the server's own would repair what a faulty synchronisation left on its disk.
      replica: { ...member.replica, snapCount: 300 },
    })
  return play(
    { topology, durationMs: 4_000, livenessBoundMs: 4_000, createMember, ...options },
    logScenarios[name],
  )
}

/** Keeps one server from asking another for its vote, until the returned function is called. */
function refuseDials(
  { network }: FaultTargets,
  from: EnsembleServer,
  to: EnsembleServer,
): () => void {
  const back = network.link(to.host.name, from.host.name)
  const heal = network.cut([network.link(back.to, back.from), back], 'refuse')
  back.refuseChance = 0
  return heal
}

/** Partitions a leader from its followers, and waits until it has logged several entries alone. Returns the followers. */
export function* strand(
  targets: FaultTargets,
  leader: EnsembleServer,
): Generator<() => boolean, readonly EnsembleServer[]> {
  const others = othersOf(targets, leader)
  // The leader's own clients may send no writes, so the followers keep forwarding theirs.
  for (const server of others) block(targets, leader, server)
  yield () => others.every(({ loggedZxid }) => leader.durableZxid > loggedZxid + 1)
  for (const server of others) block(targets, server, leader)
  return others
}
