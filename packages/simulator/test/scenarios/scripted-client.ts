/** A client whose requests a scenario chooses. */
import { CreateMode } from '@quorate/protocol/client/create-mode'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { FaultTargets } from '../../src/faults/fault.ts'
import { SimulatedClient } from '../../src/client/simulated-client.ts'
import { Host } from '../../src/host.ts'
import type { Endpoint } from '../../src/network/endpoint.ts'
import type { EnsembleServer } from '../../src/server/ensemble-server.ts'
import type { World } from '../../src/world.ts'
import { othersOf } from './scenario.ts'

export interface Mover {
  readonly client: SimulatedClient
  readonly session: SessionId
  /** The client's end of its first connection. */
  readonly near: Endpoint
  /** The follower of that connection, and the one that the client tries next. */
  readonly server: EnsembleServer
  readonly other: EnsembleServer
}

export const write = {
  type: 'create',
  path: '/late',
  data: '',
  mode: CreateMode.persistent,
} as const
export const sync = { type: 'sync', path: '/' } as const

/** Connects a client that knows only the two followers, and sends only what the script asks for. */
export function* clientOfFollower(
  targets: FaultTargets,
  leader: EnsembleServer,
  { name = 'mover', usesExtensions = false } = {},
): Generator<() => boolean, Mover> {
  const { world, network } = targets
  const followers = othersOf(targets, leader)
  const host = new Host(name, world.scheduler)
  network.addHost(host)
  const settings = {
    servers: followers.map((it) => it.host.name),
    sessionTimeoutMs: 6_000,
    acceptsReadOnly: false,
    usesExtensions,
    depthMax: 1,
    burstChance: 0,
    thinkMostMs: 1_000,
  }
  const workload = { next: () => undefined, answered() {} }
  let session = 0n as SessionId
  const observe: World['observe'] = (observation) => {
    if (observation.type === 'connected') session = observation.session
    world.observe(observation)
  }
  const client = new SimulatedClient(host, {
    world: { ...world, observe },
    network,
    settings,
    workload,
  })
  client.start()
  yield () => client.ask(sync) !== undefined
  yield () => client.isIdle
  const near = network.connections.find((it) => it.host === host)!
  const [server, other] = followers[0].host === near.peer!.host ? followers : followers.toReversed()
  return { client, session, near, server, other }
}

/** The same, but the client's server then becomes the leader. */
export function* clientOfLeader(
  targets: FaultTargets,
  leader: EnsembleServer,
): Generator<() => boolean, Mover> {
  const mover = yield* clientOfFollower(targets, leader)
  const { server, other } = mover
  yield () => leader.transferLeadership(server)
  yield () => server.role === 'leading' && [leader, other].every((it) => it.role === 'following')
  return mover
}
