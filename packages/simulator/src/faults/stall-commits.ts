/**
 * Stalls the disks of all followers, so that nothing is committed although every server answers. Some clients stop writing beforehand,
 * and then read or move. The fault reports the moments at which the network explains no wait, for the checker `needless-waits`.
 */
import { SimulatedClient } from '../client/simulated-client.ts'
import type { Endpoint } from '../network/endpoint.ts'
import type { Prng } from '../prng.ts'
import type { Appointment } from '../scheduler.ts'
import { usPerMs } from '../world.ts'
import type { Fault } from './fault.ts'
import { followersOf } from './hide-acks.ts'

const name = 'disk.stall-commits'
/** The longest pause between two event-loop iterations of a server that has work left. */
const lookUs = 10 * usPerMs
const moveChance = 0.05
const readChance = 0.1

export const stallCommits: Fault = {
  name,
  weight: 4,
  durationLeastMs: 600,
  durationMostMs: 800,
  preempts: (targets, random) =>
    followersOf(targets).length > 0 &&
    targets.network.learnerLinks.every(isIdle) &&
    random.chance(0.3),
  begin(targets, random) {
    const { ensemble, network, world } = targets
    const leader = ensemble?.leader
    if (leader === undefined) return undefined
    const { loggedZxid, epoch } = leader
    const links = network.learnerLinks
    const bystanders = targets.clients
      .filter((it) => it instanceof SimulatedClient)
      .filter((it) => !it.isResting && random.chance(0.6))
    for (const client of bystanders) client.isResting = client.isPatient = true
    const countHandovers = (): number | undefined =>
      world.reachedCount?.('consensus.handover-begins')
    const handoverCount = countHandovers()
    let next: Appointment
    const later = (run: () => void): void => {
      next = world.scheduler.after(lookUs, 'nemesis', 'looks at the commits', run)
    }
    const look = (): void => {
      if (leader.role !== 'leading' || leader.epoch !== epoch) return
      // A leader that hands over drops new writes, so the checker cannot see which sessions wait for one of their own.
      if (countHandovers() !== handoverCount) return
      if (network.learnerLinks.some((it) => !links.includes(it))) return
      if (leader.loggedZxid > leader.lastZxid && links.every(isIdle)) {
        const idle = network.connections.filter((it) => it.port === 'client' && isIdle(it))
        const connections = idle.map(({ connection }) => connection)
        const isStoreFull = leader.replica?.tree.storage?.isFull === true
        world.observe({ type: 'linksIdle', leader: leader.host.name, connections, isStoreFull })
        for (const client of bystanders) prompt(client, random)
      }
      later(look)
    }
    const stall = (): void => {
      // A follower that has left may have committed an earlier proposal, for which its sessions rightly wait.
      if (leader.lastZxid < loggedZxid) return later(stall)
      const durationUs = random.between(400, 600) * usPerMs
      for (const { disk } of followersOf(targets)) disk.stall(durationUs)
      world.faults.hit(name)
      look()
    }
    later(stall)
    return () => {
      next.cancel()
      for (const client of bystanders) client.isResting = client.isPatient = false
    }
  },
}

function isIdle(one: Endpoint): boolean {
  return [one, one.peer].every(
    (end) => end !== undefined && !end.isOver && end.queuedBytes === 0 && !end.host.isPaused,
  )
}

function prompt(client: SimulatedClient, random: Prng): void {
  if (!client.isIdle) return
  client.host.after(0, 'timer', 'is prompted', () => {
    if (random.chance(moveChance)) client.reconnect()
    else if (random.chance(readChance)) client.ask({ type: 'exists', path: '/', watch: false })
  })
}
