/** Faults that aim at one group of a partitioned ensemble. */
import type { Fault, FaultTargets } from '../faults/fault.ts'
import { isolate } from '../faults/link-faults.ts'
import type { Prng } from '../prng.ts'
import type { Machine } from '../server/machine.ts'

function pickLeader({ groupLeaders }: FaultTargets, random: Prng): Machine | undefined {
  const leaders = groupLeaders?.() ?? []
  return leaders.length === 0 ? undefined : random.pick(leaders)
}

const killLeader: Fault = {
  name: 'group.kill-leader',
  weight: 4,
  durationMostMs: 0,
  begin(targets, random) {
    const leader = pickLeader(targets, random)
    if (leader !== undefined) targets.world.faults.hit('process.kill-leader')
    leader?.end(random.chance(0.5))
    return undefined
  },
}

const isolateLeader: Fault = {
  name: 'group.isolate-leader',
  weight: 4,
  durationMostMs: 2_500,
  begin(targets, random) {
    const leader = pickLeader(targets, random)
    return leader && isolate(targets, leader, 'network.isolate-leader', random, true)
  },
}

/** Breaks one connection between servers. Each connection carries a single group's traffic, so only that group is affected. */
const cutConnection: Fault = {
  name: 'group.cut-connection',
  weight: 10,
  durationMostMs: 0,
  begin({ network }, random) {
    const connections = network.connections.filter(({ port }) => port === 'quorum')
    if (connections.length === 0) return undefined
    const near = random.pick(connections)
    near.resetAtByte = near.receivedBytes + random.below(300)
    return undefined
  },
}

export const groupFaults: readonly Fault[] = [killLeader, isolateLeader, cutConnection]
