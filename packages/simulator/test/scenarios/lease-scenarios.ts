/** Schedules in which a session could expire while its client relies on it. */
import type { ZooKeeper } from '@quorate/client/core'
import { Capability, connectRequest } from '@quorate/protocol/client/connect-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { decode, encode } from '@quorate/protocol/jute/codec'
import type { FaultTargets } from '../../src/faults/fault.ts'
import { createEnsembleMember } from '../../src/server/ensemble-member-factory.ts'
import { ApplicationProcess } from '../../src/client/application-process.ts'
import { calmDisk } from '../../src/disk/simulated-disk.ts'
import { BusyHolder } from '../../src/drills/busy-holder.ts'
import { split } from '../../src/faults/link-faults.ts'
import type { Observation } from '../../src/history/observation.ts'
import type { Host } from '../../src/host.ts'
import type { Endpoint } from '../../src/network/endpoint.ts'
import type { EnsembleServer } from '../../src/server/ensemble-server.ts'
import { usPerMs } from '../../src/world.ts'
import {
  block,
  elapsed,
  join,
  othersOf,
  playAsync,
  type Played,
  type PlayOptions,
  type Script,
} from './scenario.ts'
import { clientOfFollower, clientOfLeader } from './scripted-client.ts'

type Steps<Result = void> = Generator<() => boolean, Result>

const timeoutMs = 2_400
/** A leader has proposed a session's expiry after this much silence. */
const expiryMs = timeoutMs + 450
/** In the scenarios with unequal bounds, this server grants a shorter timeout than the others. */
const short = { serverId: 1, timeoutMs: 400 }

export const leaseScenarios = {
  /** A follower answers the holder of a lock for as long as it may without reaching its leader. The holder reaches no other server. */
  *'stranded-holder'(targets, leader) {
    const [server, other] = othersOf(targets, leader)
    const client = yield* holderAt(targets, server)
    block(targets, server, leader)
    yield elapsed(targets, 250)
    const heal = partition(targets, [server, client], [leader, other])
    yield elapsed(targets, expiryMs)
    client.keepsWorking = false
    heal()
  },

  /** The same, but only the leader's grace and its rounding to ticks separate the lease from the expiry. The holder works in the longest steps. */
  *'stranded-holder-in-steps'(targets, leader) {
    const [server, other] = othersOf(targets, leader)
    const job = startJob(targets, server)
    yield () => job.zk !== undefined
    yield* readFor(targets, job.zk!, 500)
    block(targets, server, leader)
    yield* readFor(targets, job.zk!, timeoutMs / 3)
    const heal = partition(targets, [server, job.holder], [leader, other])
    void job.holder.workInSteps(expiryMs)
    yield elapsed(targets, expiryMs)
    heal()
    yield* job.end()
  },

  /** The holder of a lock closes its client while its job is running. */
  *'closing-holder'(targets, leader) {
    const job = startJob(targets, othersOf(targets, leader)[0])
    yield () => job.zk !== undefined
    job.holder.closeAfter(100)
    yield () => job.zk!.state === 'closed'
    yield* job.end()
  },

  /** The reply to the creation of a lock's node is lost. The client finds the node among the children, and then reaches no server. */
  *'recovered-holder'(targets, leader) {
    const [server] = othersOf(targets, leader)
    let createCount = 0
    const job = startJob(targets, server, (it) => {
      if (it.type !== 'invoked' || it.operation.type !== 'create') return
      if (it.operation.mode !== CreateMode.ephemeralSequential) return
      createCount++
      connectionOf(targets, job.holder, server)!.stall(timeoutMs * usPerMs)
    })
    withoutOutcomeQueries(targets, job.holder)
    yield () => createCount > 0
    yield elapsed(targets, 200)
    connectionOf(targets, job.holder, server)!.fail('the connection was reset')
    yield () => job.zk !== undefined && createCount === 1
    const heal = partition(targets, [job.holder], targets.servers)
    yield elapsed(targets, expiryMs)
    heal()
    yield* job.end()
  },

  /** The holder of a lock is paused until its session has expired. */
  *'paused-holder'(targets, leader) {
    const client = yield* holderAt(targets, leader)
    client.host.pause()
    yield elapsed(targets, expiryMs + 100)
    client.keepsWorking = false
    client.host.resume()
  },

  /** The holder of a lock is paused for most of its lease. It then reads an old reply, and reaches no server. */
  *'reply-read-late'(targets, leader) {
    const client = yield* holderAt(targets, leader)
    const near = connectionOf(targets, client, leader)!
    yield () => near.peer!.queuedBytes > 0
    client.host.pause()
    yield elapsed(targets, timeoutMs * 0.55)
    const heal = partition(targets, [client], targets.servers)
    client.host.resume()
    yield elapsed(targets, expiryMs)
    client.keepsWorking = false
    heal()
  },

  /** A leader pauses, and its successor expires a session. The first then receives a handshake for that session. */
  *'handshake-at-deposed-leader'(targets, leader) {
    const { client, server } = yield* clientOfLeader(targets, leader)
    const heal = yield* depose(targets, [server], client)
    yield elapsed(targets, expiryMs)
    yield* nextHandshake(targets, client, server)
    server.host.resume()
    yield () => !server.isLeading
    heal()
  },

  /** A deposed leader accepts a handshake. Its follower resumes that connection under the successor, which is closing the session. */
  *'closing-session-resumed'(targets, leader) {
    const { client, server } = yield* clientOfFollower(targets, leader)
    const majority = othersOf(targets, leader).filter((it) => it !== server)
    const heal = yield* depose(targets, [leader, server], client)
    yield elapsed(targets, timeoutMs - 100)
    setSyncMs(majority, 3_000)
    yield elapsed(targets, 500)
    setSyncMs(majority)
    yield* nextHandshake(targets, client, server)
    for (const { host } of [leader, server]) host.resume()
    yield elapsed(targets, 20)
    for (const it of majority) join(targets, server, it)
    leader.end(false)
    yield () => server.epoch === majority[0].epoch
    yield elapsed(targets, 500)
    heal()
  },

  /** A paused client returns between the proposal and the commit of its expiry. */
  'late-ping-at-follower': (targets, leader) => pingLate(targets, othersOf(targets, leader)[0]),
  'late-ping-at-leader': pingLate,

  /** A handshake reaches a server with a short timeout after its client has got a long one from another server. */
  *'abandoned-handshake'(targets, leader) {
    const { client, brief, long } = yield* clientWithLongTimeout(targets, leader)
    targets.network.link(client.host.name, brief.host.name).nextHandshakeDelayUs =
      timeoutMs * usPerMs
    client.reconnect()
    const abandoned = yield* nextHandshake(targets, client, brief)
    yield* nextHandshake(targets, client, long)
    yield elapsed(targets, 100)
    abandoned.peer!.stall(0)
    yield elapsed(targets, 2 * timeoutMs)
  },

  /** A session gets a longer timeout than it was created with. Its client then falls silent, and the leader changes. */
  *'failover-after-longer-timeout'(targets, leader) {
    const { client, long } = yield* clientWithLongTimeout(targets, leader)
    const heal = partition(targets, [client], targets.servers)
    yield () => targets.ensemble!.leader!.transferLeadership(long)
    yield elapsed(targets, expiryMs)
    heal()
  },
} satisfies Record<string, Script>

export type LeaseScenario = keyof typeof leaseScenarios

const optionsByScenario: Partial<Record<LeaseScenario, Partial<PlayOptions>>> = {
  'stranded-holder': { recipeClientCount: 1 },
  'stranded-holder-in-steps': { realClientCount: 1 },
  'closing-holder': { realClientCount: 1 },
  'recovered-holder': { realClientCount: 1 },
  'paused-holder': { recipeClientCount: 1 },
  'reply-read-late': { recipeClientCount: 1 },
  'closing-session-resumed': { topology: { voterCount: 5, observerCount: 0, spareCount: 0 } },
  'late-ping-at-follower': { realClientCount: 1 },
  'late-ping-at-leader': { realClientCount: 1 },
}
const withUnequalBounds: readonly LeaseScenario[] = [
  'abandoned-handshake',
  'failover-after-longer-timeout',
]

export function isLeaseScenario(name: string): name is LeaseScenario {
  return name in leaseScenarios
}

export function playLeaseScenario(name: LeaseScenario, options: PlayOptions): Promise<Played> {
  const createMember: typeof createEnsembleMember = (driver, member) => {
    const isShort = withUnequalBounds.includes(name) && member.replica.serverId === short.serverId
    const grantedMs = isShort ? short.timeoutMs : timeoutMs
    const bounds = { minSessionTimeoutMs: grantedMs, maxSessionTimeoutMs: grantedMs }
    return createEnsembleMember(driver, {
      ...member,
      isReadOnlyModeEnabled: false,
      zab: {
        ...member.zab,
        leaderDiskLagMs: 0,
        syncLimit: 50,
        commitLogCount: 500,
        forceSnapshotSync: false,
      },
      replica: {
        ...member.replica,
        ...bounds,
        holdsConnections: true,
        localSessionsEnabled: false,
      },
    })
  }
  const clients = { clientCount: 1, realClientCount: 0, streamClientCount: 0, loadPerSecond: 10 }
  const light = { ...clients, durationMs: 9_000, livenessBoundMs: 5_000, createMember }
  return playAsync({ ...light, ...optionsByScenario[name], ...options }, leaseScenarios[name])
}

interface Party {
  readonly host: Host
}

function partition(
  targets: FaultTargets,
  here: readonly Party[],
  there: readonly Party[],
): () => void {
  const [one, other] = [here, there].map((side) => side.map(({ host }) => host.name))
  return split(targets, one, other, 'network.partition')
}

function connectionOf(
  { network }: FaultTargets,
  client: Party,
  server: Party,
): Endpoint | undefined {
  return network.connections.find(
    ({ host, peer }) => host === client.host && peer!.host === server.host,
  )
}

/** Waits until the client has opened another connection to the server, and has had time for a handshake. */
function* nextHandshake(targets: FaultTargets, client: Party, server: Party): Steps<Endpoint> {
  const last = connectionOf(targets, client, server)
  yield () => (connectionOf(targets, client, server) ?? last) !== last
  const near = connectionOf(targets, client, server)!
  yield elapsed(targets, 30)
  return near
}

/** Makes all other servers refuse the client's connections until the returned function is called. */
function confine(targets: FaultTargets, client: Party, server: EnsembleServer): () => void {
  const { network } = targets
  const links = othersOf(targets, server).flatMap(({ host }) => [
    network.link(client.host.name, host.name),
    network.link(host.name, client.host.name),
  ])
  return network.cut(links, 'refuse')
}

/** Moves the run's real client to this server. */
function* applicationAt(targets: FaultTargets, server: EnsembleServer): Steps<ApplicationProcess> {
  const client = targets.clients.find((it) => it instanceof ApplicationProcess)!
  client['movesAround'] = false
  const free = confine(targets, client, server)
  yield () => connectionOf(targets, client, server) !== undefined
  yield elapsed(targets, 100)
  free()
  return client
}

/** Also waits until it holds a lock, which it keeps. */
function* holderAt(targets: FaultTargets, server: EnsembleServer): Steps<ApplicationProcess> {
  const client = yield* applicationAt(targets, server)
  client.keepsWorking = true
  yield () => client.isWorking
  yield elapsed(targets, 500)
  return client
}

interface Job {
  readonly holder: BusyHolder
  /** The holder's client, once it has the lock. */
  zk?: ZooKeeper
  /** Ends the job, and waits until the holder has released its lock and closed its client. */
  end(): Steps
}

/** Starts a process that knows only this server, and acquires a mutex. It shares the promise queue of the run's real client. */
function startJob(
  { world, network, clients }: FaultTargets,
  server: EnsembleServer,
  observed?: (observation: Observation) => void,
): Job {
  const { turns } = clients.find((it) => it instanceof ApplicationProcess)!['parts']
  const observe = (observation: Observation): void => {
    world.observe(observation)
    observed?.(observation)
  }
  const holder = new BusyHolder(
    'holder',
    { world: { ...world, observe }, network, turns },
    { servers: [server.host.name], sessionTimeoutMs: timeoutMs, path: '/job' },
  )
  const finished = Promise.withResolvers<void>()
  let hasEnded = false
  const job: Job = {
    holder,
    *end() {
      turns.begin()
      finished.resolve()
      yield () => hasEnded
    },
  }
  const work = (zk: ZooKeeper): Promise<void> => {
    job.zk = zk
    return finished.promise
  }
  const fail = turns.guarded((error: unknown) => {
    throw error
  })
  holder.run(work, 'mutex').then(() => (hasEnded = true), fail)
  return job
}

function* readFor(targets: FaultTargets, zk: ZooKeeper, durationMs: number): Steps {
  const isOver = elapsed(targets, durationMs)
  while (!isOver()) {
    zk.exists('/').catch(() => {})
    yield elapsed(targets, 20)
  }
}

/** Removes the capability from the client's handshakes. As with Apache ZooKeeper, it then cannot ask whether a write was applied. */
function withoutOutcomeQueries({ network }: FaultTargets, client: Party): void {
  const { tap } = network
  const greeted = new Set<Endpoint>()
  network.tap = {
    sent(sender, bytes) {
      tap?.sent(sender, bytes)
      if (sender.host !== client.host || greeted.has(sender)) return
      greeted.add(sender)
      const body = bytes.subarray(4)
      const request = decode(connectRequest, body)
      const capabilities = request.capabilities! & ~Capability.outcomes
      body.set(encode(connectRequest, { ...request, capabilities }))
    },
  }
}

/** Pauses a leader, and perhaps a follower, until the others have replaced it. The client reaches only the last of them. */
function* depose(
  targets: FaultTargets,
  minority: readonly EnsembleServer[],
  client: Party,
): Steps<() => void> {
  const majority = targets.ensemble!.servers.filter((it) => !minority.includes(it))
  const ends = [partition(targets, minority, majority), confine(targets, client, minority.at(-1)!)]
  for (const { host } of minority) host.pause()
  yield () => majority.some(({ role }) => role === 'leading')
  return () => {
    for (const end of ends) end()
  }
}

function setSyncMs(servers: FaultTargets['servers'], durationMs?: number): void {
  const us = durationMs && durationMs * usPerMs
  for (const { disk } of servers)
    Object.assign(
      disk.conditions,
      us === undefined ? calmDisk : { syncLeastUs: us, syncMostUs: us },
    )
}

function* pingLate(targets: FaultTargets, server: EnsembleServer): Steps {
  const client = yield* applicationAt(targets, server)
  client.isResting = true
  yield () => client.isIdle
  const near = connectionOf(targets, client, server)!
  const { receivedBytes } = near
  yield () => near.receivedBytes > receivedBytes
  yield elapsed(targets, 10)
  client.host.pause()
  setSyncMs(targets.servers, 800)
  yield elapsed(targets, expiryMs)
  setSyncMs(targets.servers)
  client.host.resume()
  yield () => near.isOver
  client.isResting = false
}

/** Creates a session at the follower that grants the short timeout, and moves it to the other follower. */
function* clientWithLongTimeout(targets: FaultTargets, leader: EnsembleServer) {
  const brief = targets.ensemble!.servers[short.serverId - 1]
  if (leader === brief) {
    yield () => leader.transferLeadership()
    yield () => brief.role === 'following'
  }
  const current = targets.ensemble!.leader!
  const long = othersOf(targets, current).find((it) => it !== brief)!
  const link = targets.network.link('mover', long.host.name)
  link.refuseChance = 1
  const { client } = yield* clientOfFollower(targets, current, { name: link.from })
  link.refuseChance = 0
  client.reconnect()
  yield* nextHandshake(targets, client, long)
  return { client, brief, long }
}
