/** Faults of server and client processes, and of their clocks. */
import { driftPpmMax, type Host } from '../host.ts'
import { usPerMs } from '../world.ts'
import type { Fault, FaultTargets } from './fault.ts'
import type { FaultKind } from './fault-counts.ts'

function crash(name: 'process.kill' | 'process.power-failure', weight: number): Fault {
  return {
    name,
    weight,
    durationMostMs: 0,
    isHarsh: true,
    begin({ servers, world }, random) {
      const server = random.pick(servers)
      if (server.isDown) return undefined
      world.faults.hit(name)
      server.end(name === 'process.power-failure')
      return undefined
    },
  }
}

const killLeader: Fault = {
  name: 'process.kill-leader',
  weight: 3,
  durationMostMs: 0,
  isHarsh: true,
  begin({ ensemble, world }, random) {
    const leader = ensemble?.leader
    if (leader === undefined) return undefined
    world.faults.hit('process.kill-leader')
    leader.end(random.chance(0.5))
    return undefined
  },
}

/** All machines lose power, at once or a few milliseconds apart. */
const ensemblePowerFailure: Fault = {
  name: 'process.ensemble-power-failure',
  weight: 2,
  durationMostMs: 0,
  isHarsh: true,
  begin({ ensemble, world }, random) {
    if (ensemble === undefined) return undefined
    world.faults.hit('process.ensemble-power-failure')
    const apartMsMax = random.chance(0.5) ? 0 : 20
    for (const server of ensemble.servers) {
      const delayUs = random.below(apartMsMax + 1) * usPerMs
      world.scheduler.after(delayUs, server.host.name, 'loses power with all other servers', () =>
        server.end(true),
      )
    }
    return undefined
  },
}

const crashInRecovery: Fault = {
  isHarsh: true,
  name: 'process.crash-in-recovery',
  weight: 2,
  durationMostMs: 0,
  begin({ servers }, random) {
    const server = random.pick(servers)
    server.crashInRecoveryAfter(1)
    server.end(random.chance(0.5))
    return undefined
  },
}

const crashInSnapshot: Fault = {
  name: 'process.crash-in-snapshot',
  weight: 5,
  durationMostMs: 0,
  begin({ servers }, random) {
    random.pick(servers).crashInSnapshotAfter(random.between(1, 20))
    return undefined
  },
}

const pause: Fault = {
  name: 'process.pause',
  weight: 3,
  durationMostMs: 2_500,
  begin({ servers, world }, random) {
    const { host } = random.pick(servers)
    if (host.isPaused) return undefined
    world.faults.hit('process.pause')
    return pauseHost(host)
  },
}

/** In half of the pauses, the leader's last proposals are logged but delayed on their way to the followers. */
const pauseLeader: Fault = {
  name: 'process.pause-leader',
  weight: 2,
  durationMostMs: 5_000,
  isHarsh: true,
  begin({ ensemble, groupLeaders, network, world }, random) {
    const leaders = groupLeaders?.() ?? []
    const host = (leaders.length > 0 ? random.pick(leaders) : ensemble?.leader)?.host
    if (host === undefined || host.isPaused) return undefined
    world.faults.hit('process.pause-leader')
    if (random.chance(0.5)) return pauseHost(host)
    const busyUs = random.between(1, 50) * usPerMs
    for (const near of network.connections)
      if (near.port === 'quorum' && near.peer?.host === host) near.stall(1_000 * usPerMs)
    const pausing = world.scheduler.after(busyUs, 'nemesis', 'pauses the leader', () =>
      host.pause(),
    )
    return () => {
      pausing.cancel()
      host.resume()
    }
  },
}

/** A marker only. If it is among a run's faults, `letClocksDrift` gives each host its own clock rate at the start. */
const drift: Fault = {
  name: 'clock.drift',
  weight: 0,
  durationMostMs: 0,
  begin: () => undefined,
}

export function letClocksDrift({ world, servers, ensemble, clients }: FaultTargets): void {
  const random = world.random.fork('drift')
  for (const { host } of [...(ensemble?.servers ?? servers), ...clients]) {
    host.driftPpm = random.between(-driftPpmMax, driftPpmMax)
    host.onDrifted = () => world.faults.hit('clock.drift')
  }
}

function clockJump(name: FaultKind, direction: 1 | -1): Fault {
  return {
    name,
    weight: 1,
    durationMostMs: 0,
    begin({ servers, world }, random) {
      world.faults.hit(name)
      random.pick(servers).host.wallOffsetMs += direction * random.between(1, 100_000)
      return undefined
    },
  }
}

/** The client process dies without closing its session, and a new one starts with no state. */
const clientVanishes: Fault = {
  name: 'client.vanish',
  weight: 3,
  durationMostMs: 0,
  begin({ clients, world }, random) {
    const client = random.pick(clients)
    if (!client.host.isUp) return undefined
    world.faults.hit('client.vanish')
    client.kill(random.chance(0.5))
    const { life } = client.host
    // If its machine is still up, the client can be killed again before it restarts. Only the latest restart then applies.
    world.scheduler.after(
      random.between(10, 1_500) * usPerMs,
      client.host.name,
      'starts over',
      () => {
        if (client.host.life === life) client.start()
      },
    )
    return undefined
  },
}

const clientPause: Fault = {
  name: 'client.pause',
  weight: 2,
  durationMostMs: 4_000,
  begin({ clients, world }, random) {
    const { host } = random.pick(clients)
    if (host.isPaused) return undefined
    world.faults.hit('client.pause')
    return pauseHost(host)
  },
}

function pauseHost(host: Host): () => void {
  host.pause()
  return () => host.resume()
}

export const processFaults: readonly Fault[] = [
  crash('process.kill', 3),
  killLeader,
  ensemblePowerFailure,
  pauseLeader,
  drift,
  crash('process.power-failure', 4),
  crashInRecovery,
  crashInSnapshot,
  pause,
  clockJump('clock.jump-forward', 1),
  clockJump('clock.jump-back', -1),
  clientVanishes,
  clientPause,
]
