/** Faults that bring a session to its expiry while its client is alive. */
import { ApplicationProcess } from '../client/application-process.ts'
import { SimulatedClient } from '../client/simulated-client.ts'
import type { Host } from '../host.ts'
import type { Endpoint } from '../network/endpoint.ts'
import { usPerMs } from '../world.ts'
import type { Fault, FaultTargets } from './fault.ts'
import { later } from './leader-changes.ts'
import { split } from './link-faults.ts'
import { slowDown } from './withhold.ts'

/**
 * Partitions a server and its clients from the other servers. It prefers the server of a lock's holder, and holders keep working meanwhile.
 * The server still hears its leader for a moment, and so serves for longer.
 */
const strand: Fault = {
  name: 'network.strand',
  weight: 2,
  durationLeastMs: 3_000,
  durationMostMs: 3_500,
  isHarsh: true,
  isDelicate: true,
  preempts: (targets, random) => holderConnections(targets).length > 0 && random.chance(0.6),
  begin(targets, random) {
    const { network } = targets
    const all = clientConnections(targets)
    if (all.length === 0) return undefined
    const preferred = holderConnections(targets)
    const { host } = random.pick(preferred.length > 0 ? preferred : all).peer!
    const clients = all.filter(({ peer }) => peer!.host === host).map((near) => near.host.name)
    const holders = applications(targets).filter((it) => clients.includes(it.host.name))
    const others = otherServers(targets, host)
    for (const holder of holders) holder.keepsWorking = true
    for (const other of others) network.block(host.name, other, 'network.strand')
    let heal: (() => void) | undefined
    const next = later(targets, random.between(200, 250), 'strands a server', () => {
      heal = split(targets, [host.name, ...clients], others, 'network.strand')
    })
    return () => {
      next.cancel()
      heal?.()
      for (const other of others) network.unblock(host.name, other, 'network.strand')
      for (const holder of holders) holder.keepsWorking = false
    }
  },
}

/** A partitioned leader pauses and is replaced. It resumes without knowing that, and some clients can reach no other server. */
const strandLeader: Fault = {
  name: 'network.strand-leader',
  weight: 6,
  durationLeastMs: 1_400,
  durationMostMs: 2_000,
  isHarsh: true,
  isDelicate: true,
  begin(targets, random) {
    const { ensemble, network } = targets
    const host = ensemble?.leader?.host
    if (ensemble === undefined || host === undefined || host.isPaused) return undefined
    const others = otherServers(targets, host)
    const clients = targets.clients.filter(() => random.chance(0.5)).map((it) => it.host.name)
    const links = clients.flatMap((client) =>
      others.flatMap((other) => [network.link(client, other), network.link(other, client)]),
    )
    const admit = network.cut(links, 'refuse')
    const heal = split(targets, [host.name], others, 'network.strand-leader')
    for (const near of network.connections)
      if (near.port === 'quorum' && near.peer!.host === host) near.fail('the connection was reset')
    host.pause()
    const next = later(targets, random.between(500, 950), 'resumes a leader', () => host.resume())
    return () => {
      next.cancel()
      host.resume()
      heal()
      admit()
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

/** Clients pause for a little more than their timeouts. Slow disks delay the commits of their expiries until they are back. */
const returnLate: Fault = {
  name: 'client.return-late',
  weight: 6,
  durationLeastMs: 2_200,
  durationMostMs: 2_400,
  isDelicate: true,
  begin(targets, random) {
    const clients = targets.clients
      .filter((it) => it instanceof ApplicationProcess || it instanceof SimulatedClient)
      .filter((it) => !it.host.isPaused && it.timeoutMs <= 2_000)
    if (clients.length === 0) return undefined
    const dueMs = Math.max(...clients.map(({ timeoutMs }) => timeoutMs))
    let hasten: (() => void) | undefined
    const steps = clients.flatMap((client) => [
      later(targets, dueMs - client.timeoutMs, 'pauses a client', () => client.host.pause()),
      later(targets, dueMs + random.between(50, 250), 'resumes a client', () => {
        if (!client.host.isPaused) return
        targets.world.faults.hit('client.return-late')
        if (client instanceof SimulatedClient) client.overlookPause()
        client.host.resume()
      }),
    ])
    steps.push(
      later(targets, dueMs - 200, 'slows all disks', () => (hasten = slowDown(targets.servers))),
      later(targets, dueMs + 250, 'restores all disks', () => hasten?.()),
    )
    return () => {
      for (const step of steps) step.cancel()
      for (const { host } of clients) host.resume()
      hasten?.()
    }
  },
}

export const sessionFaults: readonly Fault[] = [strand, strandLeader, abandonHandshake, returnLate]

function otherServers({ servers }: FaultTargets, one: Host): readonly string[] {
  return servers.filter(({ host }) => host !== one).map(({ host }) => host.name)
}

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
