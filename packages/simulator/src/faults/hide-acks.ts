/**
 * Lets a follower that commits early get ahead of its leader, again and again. Its traffic to the leader is delayed, while the other
 * followers have slow disks and so answer only pings. Sometimes its connection breaks, and the acknowledgements are lost.
 * Meanwhile idle clients read, sync or move, because most others are waiting for their writes. Some of that follower's sessions move to
 * the leader without naming the zxid that they have seen.
 */
import { SimulatedClient } from '../client/simulated-client.ts'
import type { Prng } from '../prng.ts'
import type { Appointment } from '../scheduler.ts'
import type { EnsembleServer } from '../server/ensemble-server.ts'
import { usPerMs } from '../world.ts'
import type { Fault, FaultTargets } from './fault.ts'
import { disconnect, slowDown } from './withhold.ts'

const name = 'network.hide-acks'
const resetChance = 0.35
const moveChance = 0.15
const lookUs = 10 * usPerMs

export const hideAcks: Fault = {
  name,
  weight: 6,
  durationLeastMs: 500,
  durationMostMs: 1_200,
  preempts: (targets, random) => followersOf(targets).length >= 2 && random.chance(0.25),
  begin(targets, random) {
    const { ensemble, network, world } = targets
    const leader = ensemble?.leader
    const followers = followersOf(targets)
    if (leader === undefined || followers.length < 2) return undefined
    const ahead = random.pick(followers)
    const link = [ahead.host.name, leader.host.name, name] as const
    const hasten = slowDown(followers.filter((it) => it !== ahead))
    let next: Appointment
    const later = (what: string, run: () => void): void => {
      next = world.scheduler.after(random.between(60, 260) * usPerMs, 'nemesis', what, run)
    }
    const hide = (): void => {
      network.block(...link)
      later('lets acknowledgements through', () => {
        if (random.chance(resetChance)) disconnect(targets, ahead, leader.host.name)
        network.unblock(...link)
        later('hides acknowledgements', hide)
      })
    }
    let looking: Appointment
    const look = (): void => {
      if (ahead.lastZxid > leader.lastZxid && leader.role === 'leading') {
        prompt(targets, random)
        if (ahead.epoch === leader.epoch) handOver(targets, random, { from: link[0], to: link[1] })
      }
      looking = world.scheduler.after(lookUs, 'nemesis', 'looks for an early commit', look)
    }
    hide()
    look()
    return () => {
      next.cancel()
      looking.cancel()
      network.unblock(...link)
      hasten()
    }
  },
}

export function followersOf({ ensemble }: FaultTargets): EnsembleServer[] {
  if (ensemble?.leader === undefined) return []
  return ensemble.servers.filter(({ role }) => role === 'following')
}

function handOver(
  { clients, groupLeaders }: FaultTargets,
  random: Prng,
  route: Readonly<Record<'from' | 'to', string>>,
): void {
  // With partitions, the zxid is the checkpoint of the client's watches. These clients keep their watches, so they cannot omit it.
  if (groupLeaders !== undefined) return
  for (const client of clients)
    if (client instanceof SimulatedClient && !client.host.isPaused && random.chance(moveChance))
      client.host.after(0, 'timer', 'is prompted', () => client.handOver(route))
}

function prompt({ clients }: FaultTargets, random: Prng): void {
  for (const client of clients) {
    if (!(client instanceof SimulatedClient) || !client.isIdle) continue
    client.host.after(0, 'timer', 'is prompted', () => {
      if (random.chance(moveChance)) client.reconnect()
      else if (random.chance(0.3)) client.ask({ type: 'sync', path: '/' })
      else client.ask({ type: 'exists', path: '/', watch: false })
    })
  }
}
