/**
 * Crashes a learner during synchronisation, with part of the leader's history on its disk, and often isolates the leader too. The next
 * election is then decided by the servers that were not yet in sync and by the crashed learner, which has only what it had made durable.
 */
import type { Prng } from '../prng.ts'
import type { EnsembleServer } from '../server/ensemble-server.ts'
import { usPerMs } from '../world.ts'
import type { Fault, FaultTargets } from './fault.ts'
import { isolate } from './link-faults.ts'

/** The maximum number of disk operations in the synchronisation before the crash. */
const completedMax = 8
/** The maximum time for which the learner falls behind before an election is forced. */
const lagMsMax = 250

export const crashInSync: Fault = {
  name: 'process.crash-in-sync',
  weight: 8,
  durationMostMs: 8_000,
  isHarsh: true,
  begin(targets, random) {
    const { ensemble, world } = targets
    if (ensemble === undefined || ensemble.servers.length < 2) return undefined
    const leader = random.chance(0.7) ? ensemble.leader : undefined
    const learner = random.pick(ensemble.servers.filter((it) => it !== leader))
    const away = new Away(targets, random)
    const takesLeaderAlong = random.chance(0.85)
    // Stopping the learner makes it miss commits, which it must then get from the next leader.
    if (leader !== undefined) learner.end(random.chance(0.5))
    learner.crashInSyncAfter(random.between(1, completedMax), () => {
      away.endTurn()
      if (takesLeaderAlong) away.begin(ensemble.servers.find((it) => it.isLeading && it !== leader))
    })
    if (leader === undefined) return () => away.end()
    const delayUs = random.below(lagMsMax) * usPerMs
    const election = world.scheduler.after(delayUs, 'nemesis', 'forces an election', () =>
      away.begin(leader),
    )
    return () => {
      election.cancel()
      away.end()
    }
  },
}

/** Isolates one server at a time. After `end` it isolates none, because the learner may crash after the fault is over. */
class Away {
  readonly #targets: FaultTargets
  readonly #random: Prng
  #reconnect: (() => void) | undefined
  #isOver = false

  constructor(targets: FaultTargets, random: Prng) {
    this.#targets = targets
    this.#random = random
  }

  begin(server: EnsembleServer | undefined): void {
    if (server === undefined || this.#isOver) return
    this.endTurn()
    this.#reconnect = isolate(this.#targets, server, 'network.isolate-leader', this.#random)
  }

  endTurn(): void {
    this.#reconnect?.()
    this.#reconnect = undefined
  }

  end(): void {
    this.#isOver = true
    this.endTurn()
  }
}
