/** Faults of the links between hosts. */
import { usPerMs } from '../world.ts'
import type { Link } from '../network/link.ts'
import type { Prng } from '../prng.ts'
import type { Machine } from '../server/machine.ts'
import type { FaultKind } from './fault-counts.ts'
import type { Fault, FaultTargets } from './fault.ts'

/** Directed links, as [from, to] pairs. */
type Routes = readonly (readonly [string, string])[]

function block({ network }: FaultTargets, routes: Routes, kind: FaultKind): () => void {
  for (const [from, to] of routes) network.block(from, to, kind)
  return () => {
    for (const [from, to] of routes) network.unblock(from, to, kind)
  }
}

function namesOf(machines: readonly { readonly host: { readonly name: string } }[]): string[] {
  return machines.map(({ host }) => host.name)
}

/** All links between the two groups, in both directions. */
function routesBetween(here: readonly string[], there: readonly string[]): Routes {
  return here.flatMap((a) =>
    there.flatMap(
      (b) =>
        [
          [a, b],
          [b, a],
        ] as const,
    ),
  )
}

/** Partitions two groups of hosts until the returned function is called. */
export function split(
  targets: FaultTargets,
  here: readonly string[],
  there: readonly string[],
  kind: FaultKind,
): () => void {
  targets.world.scheduler.note('nemesis', 'partitions % from %', here.join(' '), there.join(' '))
  return block(targets, routesBetween(here, there), kind)
}

/** Splits the servers in two, or cuts only the links between two of three sites. Each client can reach one side or both. */
const partition: Fault = {
  name: 'network.partition',
  weight: 3,
  durationMostMs: 3_000,
  isHarsh: true,
  begin(targets, random) {
    const servers = namesOf(targets.servers)
    if (servers.length < 2) return undefined
    const here = servers.filter(() => random.chance(0.5))
    if (here.length === 0 || here.length === servers.length) return undefined
    const others = random.shuffled(servers.filter((name) => !here.includes(name)))
    const there = others.slice(random.chance(0.5) ? random.below(others.length) : 0)
    for (const client of namesOf(targets.clients)) {
      const side = random.below(3)
      if (side === 0) here.push(client)
      else if (side === 1) there.push(client)
    }
    return split(targets, here, there, 'network.partition')
  },
}

const oneWay: Fault = {
  name: 'network.one-way',
  weight: 2,
  durationMostMs: 2_500,
  isHarsh: true,
  begin(targets, random) {
    const servers = namesOf(targets.servers)
    if (servers.length < 2) return undefined
    const one = random.pick(servers)
    const others = servers.filter((name) => name !== one && random.chance(0.7))
    const isDeaf = random.chance(0.5)
    targets.world.scheduler.note(
      'nemesis',
      isDeaf ? 'blocks traffic to %' : 'blocks traffic from %',
      one,
    )
    const routes = others.map((other) =>
      isDeaf ? ([other, one] as const) : ([one, other] as const),
    )
    return block(targets, routes, 'network.one-way')
  },
}

/** Isolates a server from all other servers and, unless `keepsClients` (random by default), from the clients. */
export function isolate(
  targets: FaultTargets,
  one: Machine,
  kind: FaultKind,
  random: Prng,
  keepsClients: boolean = random.chance(0.5),
): () => void {
  const others = namesOf(targets.servers).filter((name) => name !== one.host.name)
  if (!keepsClients) others.push(...namesOf(targets.clients))
  targets.world.scheduler.note('nemesis', 'isolates %', one.host.name)
  return block(targets, routesBetween([one.host.name], others), kind)
}

const isolateAny: Fault = {
  name: 'network.isolate',
  weight: 2,
  durationMostMs: 3_000,
  isHarsh: true,
  begin: (targets, random) =>
    isolate(targets, random.pick(targets.servers), 'network.isolate', random),
}

const isolateLeader: Fault = {
  name: 'network.isolate-leader',
  weight: 3,
  durationMostMs: 3_000,
  isHarsh: true,
  begin(targets, random) {
    const leader = targets.ensemble?.leader
    return leader === undefined
      ? undefined
      : isolate(targets, leader, 'network.isolate-leader', random)
  },
}

/**
 * Resets the followers' connections without the leader noticing, so a new leader is elected before the old one times out. The old leader
 * keeps its clients.
 */
const forsakeLeader: Fault = {
  name: 'network.forsake-leader',
  weight: 4,
  durationMostMs: 2_500,
  isHarsh: true,
  begin(targets, random) {
    const leader = targets.ensemble?.leader
    if (leader === undefined) return undefined
    const { name } = leader.host
    const others = namesOf(targets.servers).filter((it) => it !== name)
    targets.world.scheduler.note('nemesis', 'disconnects the followers of %', name)
    const reconnect = block(targets, routesBetween([name], others), 'network.forsake-leader')
    const { connections } = targets.network
    for (const near of connections.filter(({ port }) => port === 'quorum'))
      if (near.peer?.host === leader.host && random.chance(0.9))
        near.fail('the connection was reset')
    return reconnect
  },
}

/** Picks the links, in both directions, between a server and either one other host or all other servers. */
function pickLinks({ network, servers, clients }: FaultTargets, random: Prng): readonly Link[] {
  const one = random.pick(servers).host.name
  const notOne = (name: string): boolean => name !== one
  const others = random.chance(0.5)
    ? namesOf(servers).filter(notOne)
    : [random.pick(namesOf([...servers, ...clients]).filter(notOne))]
  return others.flatMap((other) => [network.link(one, other), network.link(other, one)])
}

const slowLink: Fault = {
  name: 'network.slow-link',
  weight: 3,
  durationMostMs: 3_000,
  begin(targets, random) {
    const links = pickLinks(targets, random)
    for (const link of links) link.bytesPerMs = random.between(1, 50)
    return () => {
      for (const link of links) link.widen()
    }
  },
}

const reorder: Fault = {
  name: 'network.reorder',
  weight: 2,
  durationMostMs: 3_000,
  begin(targets, random) {
    const { servers, network } = targets
    const mostUs = random.between(5, 80) * usPerMs
    const links =
      servers.length < 2
        ? pickLinks(targets, random)
        : namesOf(servers).flatMap((from) =>
            namesOf(servers)
              .filter((to) => to !== from)
              .map((to) => network.link(from, to)),
          )
    for (const link of links) link.unevenMostUs = mostUs
    return () => {
      for (const link of links) link.unevenMostUs = 0
    }
  },
}

/** Applies `conditions` to connection attempts to one server, until the returned function is called. */
function toOneServer(
  { network, servers, clients }: FaultTargets,
  random: Prng,
  conditions: Partial<Pick<Link, 'refuseChance' | 'duplicateChance'>>,
): () => void {
  const to = random.pick(servers).host.name
  const links = namesOf([...servers, ...clients])
    .filter((from) => from !== to)
    .map((from) => network.link(from, to))
  for (const link of links) Object.assign(link, conditions)
  return () => {
    for (const link of links) {
      link.refuseChance = 0
      link.duplicateChance = 0
    }
  }
}

const duplicateDial: Fault = {
  name: 'network.duplicate-dial',
  weight: 3,
  durationMostMs: 5_000,
  begin: (targets, random) => toOneServer(targets, random, { duplicateChance: 0.5 }),
}

const refuse: Fault = {
  name: 'network.refuse',
  weight: 2,
  durationMostMs: 2_000,
  begin: (targets, random) => toOneServer(targets, random, { refuseChance: 0.7 }),
}

export const linkFaults: readonly Fault[] = [
  partition,
  oneWay,
  isolateAny,
  isolateLeader,
  forsakeLeader,
  slowLink,
  reorder,
  duplicateDial,
  refuse,
]
