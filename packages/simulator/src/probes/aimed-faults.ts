/** Single-step faults that hit a given host, its peer or their link. Steering combines them at random. */
import { DiskError } from '@quorate/log/disk/memory-file'
import { SimulatedClient } from '../client/simulated-client.ts'
import { superCredentials } from '../client/super-user.ts'
import { stateDirectory } from '../disk/file-damage.ts'
import { loseData, lossKinds } from '../faults/disk-faults.ts'
import type { FaultTargets } from '../faults/fault.ts'
import { deposeLeader, later } from '../faults/leader-changes.ts'
import { isolate } from '../faults/link-faults.ts'
import type { Host } from '../host.ts'
import type { Prng } from '../prng.ts'
import type { EnsembleServer } from '../server/ensemble-server.ts'
import type { Machine } from '../server/machine.ts'
import { usPerMs } from '../world.ts'

export interface Aim extends FaultTargets {
  readonly random: Prng
  readonly host: Host
  readonly peer: Host
  /** The server on `host`, or on `peer` if `host` is a client's. */
  readonly server: Machine
  readonly durationMs: number
}

/** @returns a function that ends the fault, if there is anything to end */
type Begin = (aim: Aim) => (() => void) | void

export type AimedFault =
  | 'crash'
  | 'crash loop'
  | 'client reset'
  | 'pause'
  | 'cut'
  | 'delay'
  | 'backlog'
  | 'isolation'
  | 'full disk'
  | 'write errors'
  | 'slow disk'
  | 'slow quorum'
  | 'handover'
  | 'data loss'
  | 'reconfiguration'

export const aimedFaults: Readonly<Record<AimedFault, Begin>> = {
  crash(aim) {
    aim.server.end(aim.random.chance(0.6))
    restartSoon(aim)
  },
  /** The next few leaders crash at the same disk operation, before they serve. One that crashes twice in a row misses the next election. */
  'crash loop'(aim) {
    const { random, ensemble } = aim
    const servers = ensemble?.servers ?? []
    // Right after its file is renamed, a Zab leader's epoch is stored but not announced.
    const awaitsRename = random.chance(0.7) && acceptedEpochOf(aim.server) !== undefined
    const count = awaitsRename ? 1 : random.between(1, random.pick([3, 8]))
    let leftCount = 4
    let last: Machine | undefined
    const arm = (server: EnsembleServer): void => {
      let epoch = acceptedEpochOf(server)
      const counts = (): boolean => {
        if (leftCount <= 0 || server.isCalm || server.role !== undefined) return false
        if (!server.isLeading) epoch = acceptedEpochOf(server)
        return server.isLeading && (!awaitsRename || epoch !== acceptedEpochOf(server))
      }
      server.disk.interruptAfter('crash loop', { count, counts }, () => {
        server.end(random.chance(0.1))
        later(aim, 5, 'restarts a server', () => server.start())
        leftCount = server === last ? 0 : leftCount - 1
        if (server === last) isolateUntilLed({ ...aim, server })
        last = server
        arm(server)
      })
    }
    for (const server of servers) arm(server)
    deposeLeader(aim, random)
  },
  /** Clients lose their connections, with requests in flight on the network or the disks. */
  'client reset'({ network, servers, clients, random, durationMs }) {
    const isOnDisks = random.chance(0.5)
    if (isOnDisks) for (const { disk } of servers) disk.stall(200 * usPerMs)
    for (const near of network.connections.filter(() => random.chance(0.7))) {
      const client = clients.find(({ host }) => host === near.host && !host.isPaused)
      if (client === undefined) continue
      if (!isOnDisks) near.peer!.stall(durationMs * usPerMs)
      for (let count = 0; count < 3; count++) client.prompt?.()
      if (client instanceof SimulatedClient && random.chance(0.5)) client.stay()
      near.fail('the connection was reset')
    }
  },
  pause({ host }) {
    if (host.isPaused || !host.isUp) return undefined
    host.pause()
    return () => host.resume()
  },
  cut({ network, host, peer, random }) {
    const isNoticed = random.chance(0.7)
    for (const end of network.connections.flatMap((near) => [near, near.peer!])) {
      if (end.host !== host || end.peer!.host !== peer) continue
      end.fail('the connection was reset')
      if (isNoticed) end.peer!.fail('the connection was reset')
    }
  },
  delay({ network, host, peer }) {
    network.block(host.name, peer.name, 'steered.fault')
    return () => network.unblock(host.name, peer.name, 'steered.fault')
  },
  /** The leader hears nothing on its learners' present connections. New ones work. */
  backlog({ network, durationMs }) {
    for (const end of network.learnerLinks) end.stall(durationMs * usPerMs)
  },
  'full disk'(aim) {
    const { server, random } = aim
    const { disk } = server
    if (disk.freeBytes < Infinity) return undefined
    disk.freeBytes = 0
    // The log is preallocated, so the server would rarely notice in time.
    if (server.isServing && random.chance(0.8))
      server.failed(new DiskError('ENOSPC', 'no space is left'))
    restartSoon(aim)
    return () => (disk.freeBytes = Infinity)
  },
  'write errors'({ server: { disk } }) {
    disk.conditions.writeErrorChance = 0.8
    return () => (disk.conditions.writeErrorChance = 0)
  },
  isolation: (aim) => isolate(aim, aim.server, 'steered.fault', aim.random),
  'slow disk': ({ server, durationMs }) => server.disk.stall(durationMs * usPerMs),
  'slow quorum'({ servers, server, durationMs }) {
    for (const other of servers) if (other !== server) other.disk.stall(durationMs * usPerMs)
  },
  handover: (aim) => void deposeLeader(aim, aim.random),
  'data loss'(aim) {
    const { ensemble, server, random } = aim
    const member = ensemble?.servers.find((it) => it === server)
    if (member !== undefined && loseData(ensemble!, member, random.pick(lossKinds)))
      restartSoon(aim)
  },
  reconfiguration({ ensemble, reconfigurations, clients, random }) {
    const text = ensemble?.leader?.membership?.text
    if (reconfigurations === undefined || text === undefined) return
    // The other clients' rights and limits are under test.
    const ordinary = clients.filter(({ host }) => /^client\d/.test(host.name) && !host.isPaused)
    for (const client of random.shuffled(ordinary.filter((it) => it instanceof SimulatedClient))) {
      if (client.ask({ type: 'auth', credentials: superCredentials }) === undefined) continue
      const change = reconfigurations.changeOf(text)
      if (change !== undefined) client.ask(change)
      return
    }
  },
}

function acceptedEpochOf({ disk }: Machine): string | undefined {
  return disk.contents(`${stateDirectory}/acceptedEpoch`)?.join()
}

function isolateUntilLed(aim: Aim): void {
  const heal = isolate(aim, aim.server, 'steered.fault', aim.random)
  const look = (leftMs: number): void => {
    if (leftMs <= 0 || aim.server.isCalm || aim.ensemble?.leader !== undefined) heal()
    else later(aim, 20, 'waits for a leader', () => look(leftMs - 20))
  }
  look(1_500)
}

/** A server that returns quickly meets the proposals that were in flight when it left. */
function restartSoon(aim: Aim): void {
  const { random, server } = aim
  if (random.chance(0.8))
    later(aim, random.between(20, 80), 'restarts a server', () => server.start())
}
