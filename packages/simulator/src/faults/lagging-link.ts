/** Narrows the link between the leader and one learner in one direction. Bytes keep arriving, but they are older and older. */
import type { Fault } from './fault.ts'
import { disconnect } from './withhold.ts'

export const laggingLink: Fault = {
  name: 'network.lagging-link',
  weight: 12,
  durationLeastMs: 2_500,
  durationMostMs: 5_000,
  begin(targets, random) {
    const { ensemble, network, world } = targets
    const leader = ensemble?.leader?.host.name
    const learners = ensemble?.servers.filter(
      ({ role }) => role === 'following' || role === 'observing',
    )
    if (leader === undefined || !learners?.length) return undefined
    const learner = random.pick(learners)
    const { name } = learner.host
    const link = random.chance(0.8) ? network.link(leader, name) : network.link(name, leader)
    world.scheduler.note('nemesis', 'narrows the link from % to %', link.from, link.to)
    world.faults.hit('network.lagging-link')
    link.bytesPerMs = random.between(1, 2)
    return () => {
      link.bytesPerMs = Infinity
      // The arrival times of the backlog are fixed, so it would outlast the fault.
      disconnect(targets, learner, leader)
    }
  },
}
