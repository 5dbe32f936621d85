/** Single-step faults that hit a given host, its peer or their link. Steering combines them at random. */
import { SimulatedClient } from '../client/simulated-client.ts'
import { superCredentials } from '../client/super-user.ts'
import { loseData, lossKinds } from '../faults/disk-faults.ts'
import type { FaultTargets } from '../faults/fault.ts'
import { deposeLeader, later } from '../faults/leader-changes.ts'
import { isolate } from '../faults/link-faults.ts'
import type { Host } from '../host.ts'
import type { Prng } from '../prng.ts'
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
  | 'pause'
  | 'cut'
  | 'delay'
  | 'isolation'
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

/** A server that returns quickly meets the proposals that were in flight when it left. */
function restartSoon(aim: Aim): void {
  const { random, server } = aim
  if (random.chance(0.7))
    later(aim, random.between(20, 80), 'restarts a server', () => server.start())
}
