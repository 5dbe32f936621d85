/**
 * Makes a learner lose its leader during synchronisation, by ending the leader's process or their connection. The data received so far is
 * in the learner's memory, on its disk or being written. The learner then continues with the same leader or another.
 */
import type { Fault } from './fault.ts'
import { disconnect } from './withhold.ts'

/** The maximum number of disk operations in the synchronisation before the leader is lost. */
const completedMax = 10

export const cutInSync: Fault = {
  name: 'network.cut-in-sync',
  weight: 8,
  durationMostMs: 4_000,
  isHarsh: true,
  begin(targets, random) {
    const { ensemble, world } = targets
    if (ensemble === undefined || ensemble.servers.length < 2) return undefined
    const learner = random.pick(ensemble.servers.filter((it) => it !== ensemble.leader))
    // Stopping the learner makes it miss commits.
    learner.end(random.chance(0.5))
    learner.cutInSyncAfter(random.between(1, completedMax), () => {
      const leader = ensemble.servers.find((it) => it.isLeading && it !== learner)
      if (leader === undefined) return
      world.faults.hit('network.cut-in-sync')
      if (random.chance(0.5)) leader.end(random.chance(0.5))
      else disconnect(targets, learner, leader.host.name)
    })
    return undefined
  },
}
