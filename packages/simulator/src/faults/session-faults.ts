/** Faults that bring a session to its expiry while its client is alive. */
import { ApplicationProcess } from '../client/application-process.ts'
import type { Endpoint } from '../network/endpoint.ts'
import { usPerMs } from '../world.ts'
import type { Fault, FaultTargets } from './fault.ts'
import { later } from './leader-changes.ts'
import { split } from './link-faults.ts'
import { slowDown } from './withhold.ts'

/**
 * Partitions a server and its clients from the other servers, which replace it at once if it leads. It prefers the server of a lock's
 * holder, and holders keep working meanwhile.
 */
const strand: Fault = {
  name: 'network.strand',
  weight: 6,
  durationLeastMs: 2_500,
  durationMostMs: 3_500,
  isHarsh: true,
  isDelicate: true,
  preempts: (targets, random) => holderConnections(targets).length > 0 && random.chance(0.3),
  begin(targets, random) {
    const { network } = targets
    const all = clientConnections(targets)
    if (all.length === 0) return undefined
    const holders = applications(targets).filter(({ isWorking }) => isWorking)
    const preferred = holderConnections(targets)
    const { host } = random.pick(preferred.length > 0 ? preferred : all).peer!
    const clients = all.filter(({ peer }) => peer!.host === host).map((near) => near.host.name)
    const others = targets.servers.filter((it) => it.host !== host).map((it) => it.host.name)
    const learners = network.connections.filter(
      ({ port, peer }) => port === 'quorum' && peer!.host.process === host,
    )
    const ends: (() => void)[] = []
    const partition = (): void => {
      ends.push(split(targets, [host.name, ...clients], others, 'network.strand'))
    }
    // A learner serves for longer if it still hears its leader for a moment, and a leader if it is paused.
    for (const other of others) network.block(host.name, other, 'network.strand')
    for (const near of learners) near.fail('the connection was reset')
    const steps = [
      later(
        targets,
        learners.length > 0 ? 0 : random.between(150, 280),
        'strands a server',
        partition,
      ),
    ]
    if (learners.length > 0 && random.chance(0.7)) {
      host.pause()
      ends.push(() => host.resume())
      steps.push(
        later(targets, random.between(400, 1_500), 'resumes a leader', () => host.resume()),
      )
    }
    for (const holder of holders) holder.keepsWorking = clients.includes(holder.host.name)
    return () => {
      for (const step of steps) step.cancel()
      for (const end of ends) end()
      for (const other of others) network.unblock(host.name, other, 'network.strand')
      for (const holder of holders) holder.keepsWorking = false
    }
  },
}

/** Clients reconnect, and their handshakes reach one server only after they have moved on to the next. Meanwhile they only ping. */
const abandonHandshake: Fault = {
  name: 'client.abandon-handshake',
  weight: 5,
  durationLeastMs: 1_500,
  durationMostMs: 2_500,
  begin(targets, random) {
    const { network, servers } = targets
    const server = random.pick(servers).host.name
    const clients = targets.clients.filter(() => random.chance(0.5))
    const links = clients.map(({ host }) => network.link(host.name, server))
    for (const link of links) link.nextHandshakeDelayUs = random.between(500, 1_500) * usPerMs
    for (const client of clients) client.isResting = true
    for (const near of clientConnections(targets))
      if (clients.some(({ host }) => host === near.host)) near.fail('the connection was reset')
    return () => {
      for (const link of links) link.nextHandshakeDelayUs = 0
      for (const client of clients) client.isResting = false
    }
  },
}

/** Real clients pause for a little more than their timeouts. Slow disks delay the commits of their expiries until they are back. */
const returnLate: Fault = {
  name: 'client.return-late',
  weight: 4,
  durationLeastMs: 2_000,
  durationMostMs: 2_500,
  begin(targets, random) {
    const clients = applications(targets).filter((it) => !it.host.isPaused && it.timeoutMs < 2_000)
    if (clients.length === 0) return undefined
    const dueMs = Math.max(...clients.map(({ timeoutMs }) => timeoutMs))
    let hasten: (() => void) | undefined
    const steps = clients.flatMap(({ host, timeoutMs }) => [
      later(targets, dueMs - timeoutMs, 'pauses a client', () => host.pause()),
      later(targets, dueMs + random.between(100, 500), 'resumes a client', () => {
        if (host.isPaused) targets.world.faults.hit('client.return-late')
        host.resume()
      }),
    ])
    steps.push(
      later(targets, dueMs, 'slows all disks', () => (hasten = slowDown(targets.servers))),
      later(targets, dueMs + 500, 'restores all disks', () => hasten?.()),
    )
    return () => {
      for (const step of steps) step.cancel()
      for (const { host } of clients) host.resume()
      hasten?.()
    }
  },
}

export const sessionFaults: readonly Fault[] = [strand, abandonHandshake, returnLate]

function applications({ clients }: FaultTargets): readonly ApplicationProcess[] {
  return clients.filter((client) => client instanceof ApplicationProcess)
}

/** The connections from working holders to learners. With a short timeout, a leader's rounding to ticks would hide a late `lost`. */
function holderConnections(targets: FaultTargets): readonly Endpoint[] {
  const clients = applications(targets).filter((it) => it.isWorking && it.timeoutMs >= 1_000)
  const leader = targets.ensemble?.leader
  if (leader === undefined) return []
  return clientConnections({ ...targets, clients }).filter(({ peer }) => peer!.host !== leader.host)
}

/** The clients' ends of all open connections. */
function clientConnections({ network, clients }: FaultTargets): readonly Endpoint[] {
  return network.connections.filter((near) => clients.some(({ host }) => host === near.host))
}
