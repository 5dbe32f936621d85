/** Faults around the time in which a server has no term and holds its clients' connections. */
import { SimulatedClient } from '../client/simulated-client.ts'
import type { Endpoint } from '../network/endpoint.ts'
import type { Prng } from '../prng.ts'
import type { Appointment } from '../scheduler.ts'
import type { EnsembleServer } from '../server/ensemble-server.ts'
import { usPerMs } from '../world.ts'
import type { Fault, FaultTargets } from './fault.ts'
import { disconnect } from './withhold.ts'

/** The time in which the servers or clients send requests that then go unanswered. */
const busyMsMax = 150

/** Deposes several leaders in a row, each soon after it starts to serve. */
export const electionStorm: Fault = {
  name: 'network.election-storm',
  weight: 5,
  durationLeastMs: 300,
  durationMostMs: 1_200,
  isHarsh: true,
  begin(targets, random) {
    let next: Appointment | undefined
    const depose = (): void => {
      if (deposeLeader(targets, random)) targets.world.faults.hit('network.election-storm')
      next = later(targets, random.between(5, 200), 'looks for a leader to depose', depose)
    }
    depose()
    return () => next?.cancel()
  },
}

/**
 * A learner loses its link and rejoins the same leader, which has not noticed. What the learner last sent on the old link reaches the
 * leader late, maybe after the new link is open.
 */
const rejoin: Fault = {
  name: 'network.rejoin',
  weight: 6,
  durationMostMs: 0,
  begin(targets, random) {
    const links = targets.network.connections.filter(
      ({ port }) => port === 'quorum' || port === 'observers',
    )
    if (links.length === 0) return undefined
    const near = random.pick(links)
    const busyMs = random.below(busyMsMax)
    near.peer?.stall((busyMs + random.below(300)) * usPerMs)
    later(targets, busyMs, 'resets a link at the learner', () => {
      if (!near.isOver) targets.world.faults.hit('network.rejoin')
      near.fail('the connection was reset')
    })
    return undefined
  },
}

/**
 * The clients of a server move elsewhere around an election, and the server does not notice. Their last requests are delayed on the way
 * to that server, or on the way from there to the leader. In the second case, the server also misses the end of the leader's term.
 */
const moveUnnoticed: Fault = {
  name: 'client.move-unnoticed',
  weight: 10,
  durationLeastMs: 700,
  durationMostMs: 1_000,
  isHarsh: true,
  isDelicate: true,
  begin(targets, random) {
    const { ensemble, network } = targets
    const leader = ensemble?.leader
    if (ensemble === undefined || leader === undefined) return undefined
    const server = random.pick(ensemble.servers)
    const leaving = clientConnectionsOf(targets, server).filter(() => random.chance(0.7))
    const isCutOff = server !== leader && random.chance(0.5)
    const route = [server.host.name, leader.host.name, 'client.move-unnoticed'] as const
    if (isCutOff) network.block(...route)
    else for (const { peer } of leaving) peer?.stall(random.between(100, 900) * usPerMs)
    const moving = later(targets, random.below(busyMsMax), 'makes clients move', () => {
      for (const near of leaving) ends.push(moveAway(targets, near, random))
    })
    const electing = later(targets, random.below(500), 'deposes the leader', () => {
      if (random.chance(0.3)) ensemble.leader?.end(false)
      else deposeLeader(targets, random)
      network.unblock(...route)
    })
    const ends = [() => moving.cancel(), () => electing.cancel(), () => network.unblock(...route)]
    return () => {
      for (const end of ends) end()
    }
  },
  /** One client moves, and has time to write. Its half-open connection stays until another fault ends the server's term. */
  accompany({ ensemble, network, world }, random) {
    if (ensemble?.leader === undefined) return
    const open = network.connections.filter(({ port, isOver }) => port === 'client' && !isOver)
    if (open.length === 0) return
    world.faults.hit('client.move-unnoticed')
    random.pick(open).fail('the connection was reset')
  },
}

export const leaderChangeFaults: readonly Fault[] = [electionStorm, rejoin, moveUnnoticed]

/** Makes the leader hand over, or resets the links of all its learners. Returns false if there is no leader. */
export function deposeLeader(targets: FaultTargets, random: Prng): boolean {
  const { leader, servers } = targets.ensemble ?? {}
  if (leader === undefined || servers === undefined) return false
  if (random.chance(0.6) && leader.transferLeadership(random.pick(servers))) return true
  if (random.chance(0.5) && leader.transferLeadership()) return true
  for (const server of servers) disconnect(targets, server, leader.host.name)
  return true
}

/** The clients' ends of their connections to this server. */
function clientConnectionsOf(
  { network }: FaultTargets,
  { host }: EnsembleServer,
): readonly Endpoint[] {
  return network.connections.filter(({ port, peer }) => port === 'client' && peer?.host === host)
}

/**
 * Ends a connection at the client only. Some clients then send nothing but a sync, as if to find out what became of their writes.
 * @returns a function that lets the client continue
 */
function moveAway(targets: FaultTargets, near: Endpoint, random: Prng): () => void {
  if (!near.isOver) targets.world.faults.hit('client.move-unnoticed')
  near.fail('the connection was reset')
  const client = targets.clients.find(({ host }) => host === near.host)
  if (!(client instanceof SimulatedClient) || random.chance(0.5)) return () => {}
  let next: Appointment | undefined
  const sync = (): void => {
    if (client.host.isPaused || client.ask({ type: 'sync', path: '/' }) === undefined)
      next = later(targets, 10, 'waits for a client to reconnect', sync)
  }
  client.isResting = true
  if (random.chance(0.7)) sync()
  return () => {
    next?.cancel()
    client.isResting = false
  }
}

export function later(
  { world }: FaultTargets,
  delayMs: number,
  what: string,
  run: () => void,
): Appointment {
  return world.scheduler.after(delayMs * usPerMs, 'nemesis', what, run)
}
