/**
 * Pauses the load for a while. The leader is isolated shortly before, and may crash as the load stops. When it returns, the proposals that
 * only it had logged are truncated (TRUNC). This needs the pause: once the next leader has proposed anything, the old one is sent a
 * snapshot instead.
 */
import { usPerMs } from '../world.ts'
import type { Fault } from './fault.ts'
import { isolate } from './link-faults.ts'

/** The maximum time for which the isolated leader keeps proposing. */
const busyMsMax = 200
/** Long enough for a leader without a quorum to step down, and for a new one to be elected. */
const isolatedMsMin = 1_200
const isolatedMsMax = 3_000

export const lull: Fault = {
  name: 'client.lull',
  weight: 14,
  durationLeastMs: 1_500,
  durationMostMs: 6_000,
  isHarsh: true,
  begin(targets, random) {
    const { world, clients, ensemble } = targets
    const leader = random.chance(0.8) ? ensemble?.leader : undefined
    const reconnect =
      leader === undefined
        ? undefined
        : isolate(targets, leader, 'network.isolate-leader', random, true)
    let isReconnected = reconnect === undefined
    const end = (): void => {
      if (!isReconnected) reconnect?.()
      isReconnected = true
    }
    const crashes = random.chance(0.6)
    const appointments = [
      world.scheduler.after(random.below(busyMsMax) * usPerMs, 'nemesis', 'pauses the load', () => {
        world.faults.hit('client.lull')
        for (const client of clients) client.isResting = true
        if (!crashes) return
        leader?.end(random.chance(0.5))
        if (random.chance(0.5)) end()
      }),
    ]
    const isolatedMs = random.between(isolatedMsMin, isolatedMsMax)
    appointments.push(
      world.scheduler.after(isolatedMs * usPerMs, 'nemesis', 'reconnects the leader', end),
    )
    return () => {
      for (const appointment of appointments) appointment.cancel()
      end()
      for (const client of clients) client.isResting = false
    }
  },
}
