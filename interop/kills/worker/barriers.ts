/** Jobs that wait for each other at a double barrier and at a gate (a simple barrier). */
import { Barrier, DoubleBarrier } from '@quorate/recipes'
import { ZooKeeperError } from '@quorate/client'
import { membersPerBarrier, paths, roundPath } from '../events.ts'
import { repeat, type WorkerContext } from './context.ts'

const enterMostMs = 3_000
const leaveMostMs = 12_000
const gateMostMs = 3_000
/** How often a worker closes and opens the gate instead of waiting at it. */
const keeperChance = 0.3

export function goRounds(place: WorkerContext): Promise<void> {
  const { zk, random } = place
  return repeat(place, 'round', 80, async () => {
    const { value, stat } = await zk.getWithStat(paths.round)
    const round = Number(value)
    const barrier = new DoubleBarrier(zk, roundPath(round), membersPerBarrier, { id: place.name })
    await barrier.enter({ deadlineMs: enterMostMs })
    place.record({ type: 'entered', round, zxid: zk.lastZxid })
    await place.pause(random.below(150))
    await barrier.leave({ deadlineMs: leaveMostMs })
    place.record({ type: 'left', round, zxid: zk.lastZxid })
    await zk.set(paths.round, String(round + 1), { version: stat.version }).catch(othersWereFirst)
  })
}

function othersWereFirst(error: unknown): void {
  if (!(error instanceof ZooKeeperError && error.code === 'BadVersion')) throw error
}

export function passGate(place: WorkerContext): Promise<void> {
  const { zk, random } = place
  const gate = new Barrier(zk, paths.gate)
  return repeat(place, 'gate', 200, async () => {
    if (random.chance(keeperChance)) {
      await gate.set()
      await place.pause(random.below(200))
      await gate.remove()
      return
    }
    const from = zk.lastZxid
    await gate.wait({ deadlineMs: gateMostMs })
    place.record({ type: 'passed', from, zxid: zk.lastZxid })
  })
}
