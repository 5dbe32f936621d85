/** Every placement of a cut link or a blocked quorum port and a dead server, in virtual time and with the default settings. */
import assert from 'node:assert/strict'
import type { ConsensusName } from '../../src/engine/engine.ts'
import type { Dialling } from '../../src/engine/peer-link.ts'
import { Prng } from '../../../simulator/src/prng.ts'
import { Ensemble } from '../replication/ensemble.ts'
import type { PortFailure } from '../world/memory-ensemble.ts'
import type { MemoryServer } from '../world/memory-server.ts'

export interface Placement {
  /** One letter for each server. The link between sites `a` and `b` is cut. `i` and `o` have quorum connections blocked, in or out. */
  readonly sites: string
  readonly failure: PortFailure
  readonly leaderId: number
  /** The servers that miss the leader's last write. */
  readonly behindIds: readonly number[]
  /** The leader's machine stops answering, instead of resetting its connections. */
  readonly isSilent: boolean
  /** The time between the network's failure and the leader's. */
  readonly pauseMs: number
  /** The constant round trip of all links, if they are long. */
  readonly roundTripMs?: number
}

export const layouts = ['aabbc', 'aabcc', 'abc', 'icc', 'occ', 'icccc', 'occcc']

function ordersOf(letters: string): string[] {
  if (letters === '') return ['']
  return [...new Set(letters)].flatMap((first) =>
    ordersOf(letters.replace(first, '')).map((rest) => first + rest),
  )
}

const idsOf = (sites: string) => Array.from(sites, (_, at) => at + 1)
const isCut = (sites: string, a: number, b: number) => /ab|ba/.test(sites[a - 1] + sites[b - 1])

export function placementsOf(layout: string): Placement[] {
  const ids = idsOf(layout)
  const subsets = ids.reduce<number[][]>((all, id) => all.flatMap((it) => [it, [...it, id]]), [[]])
  const failures: PortFailure[] = ['drops', 'refuses', 'hangs']
  const deaths = [0, 3_000].flatMap((pauseMs) =>
    [false, true].flatMap((isSilent) =>
      failures.map((failure) => ({ failure, isSilent, pauseMs })),
    ),
  )
  return ordersOf(layout).flatMap((sites) =>
    ids.flatMap((leaderId) =>
      subsets
        .filter((it) => !it.includes(leaderId) && it.length < ids.length - 1)
        .flatMap((behindIds) => deaths.map((death) => ({ sites, leaderId, behindIds, ...death }))),
    ),
  )
}

/** Each connection of the server takes this long, in its handshakes, in the network, or on dead addresses that get a second each. */
export function delayDials(
  server: MemoryServer,
  delayMs: number,
  where: 'handshake' | 'network' | 'name',
): void {
  const { dial } = server
  server.dial = (...request) => {
    const sinceMs = server.nowMs
    let step: Dialling = server.after(delayMs, () => (step = dial(...request)))
    const waitedMs = () => server.nowMs - sinceMs
    const requestMs = () => ({ handshake: 0, network: waitedMs(), name: waitedMs() % 1_000 })[where]
    const unansweredMs = () => (waitedMs() < delayMs ? requestMs() : (step.unansweredMs?.() ?? 0))
    return { cancel: () => step.cancel(), unansweredMs }
  }
}

/** Applies the network's failure, and ends the leader. */
function fail(ensemble: Ensemble, placement: Placement): void {
  const { sites, failure, leaderId, behindIds, isSilent, pauseMs } = placement
  const { world, leader, servers } = ensemble
  world.firewall = (from, to, port) => {
    if (isSilent && leader.overdue !== undefined && to === leaderId) return 'drops'
    const isBlocked = port === 'quorum' && (sites[to - 1] === 'i' || sites[from - 1] === 'o')
    if (isBlocked || isCut(sites, from, to)) return failure
    // A real Zab server keeps early learners waiting, and one without a quorum never admits them.
    return world.consensus === 'zab' &&
      port === 'quorum' &&
      !reachesQuorum(placement, to) &&
      to !== leaderId
      ? 'hangs'
      : undefined
  }
  for (const { id: a } of servers)
    for (const { id: b } of servers.filter(({ id }) => isCut(sites, a, id)))
      if (failure === 'refuses') world.disconnect(a, b)
      else world.hold(a, b)
  world.run(pauseMs)
  for (const id of behindIds) world.hold(leaderId, id)
  leader.submit('last')
  world.run(30)
  ensemble.isolate(leader)
  leader.overdue = []
}

function reachesQuorum({ sites, leaderId }: Placement, id: number): boolean {
  const reached = idsOf(sites).filter((it) => it !== leaderId && !isCut(sites, id, it))
  return id !== leaderId && 2 * reached.length > sites.length
}

/**
 * Checks that a new leader serves, stays and has every committed write, and that all servers serve once the network is repaired.
 * @returns the write outage; 0 if no server can reach a quorum
 */
export function outageMsOf(
  engine: ConsensusName,
  placement: Placement,
  seed = 1,
  delayMsMax = 1,
): number {
  const prng = new Prng(`${seed}`)
  const { roundTripMs = 0 } = placement
  const delayMs = () => (roundTripMs > 0 ? roundTripMs / 2 : prng.between(1, delayMsMax))
  const voters = idsOf(placement.sites)
  const ensemble = new Ensemble(engine, { tickTimeMs: 2_000, voters, seed, delayMs })
  const { world, servers } = ensemble
  // A dial already takes one of the two trips.
  if (roundTripMs > 0) for (const server of servers) delayDials(server, roundTripMs / 2, 'network')
  ensemble.serve()
  const dead = world.server(placement.leaderId)
  ensemble.write()
  world.run(4 * delayMsMax + 2 * roundTripMs)
  if (world.leader !== dead) ensemble.leader.member!.transferLeadership(dead.id)
  world.runUntil(() => world.leader === dead)
  ensemble.serve().write()
  fail(ensemble, placement)
  const committed = dead.delivered.at(-1)!.zxid
  const sinceMs = world.nowMs
  let outageMs = 0
  if (!placement.isSilent) dead.crash()
  if (voters.some((id) => reachesQuorum(placement, id))) {
    world.runUntil(() => (world.leader ?? dead) !== dead, 30_000)
    const { leader } = ensemble
    const { term } = leader
    ensemble.write([leader])
    outageMs = world.nowMs - sinceMs
    world.run(7_000)
    assert.ok(leader.term === term, 'the new leader stays')
  } else world.run(7_000)
  dead.crash()
  dead.overdue = undefined
  world.firewall = () => undefined
  for (const server of servers) ensemble.reconnect(server)
  // An established Zab leader sends no reminders, so a late follower waits out `initLimit` on a connection that a proxy has lost.
  const isLate = engine === 'zab' && placement.failure === 'hangs' && placement.sites.includes('o')
  world.serve(servers, isLate ? 21_000 : 10_000)
  ensemble.serve().write()
  for (const { ledger } of servers) assert.ok(ledger.applied.some((it) => it.zxid === committed))
  return outageMs
}
