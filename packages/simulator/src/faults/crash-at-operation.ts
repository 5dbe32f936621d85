/**
 * A power failure between any two disk operations. It hits only that server, that server and one other, or all servers. Disk operations
 * come in bursts during synchronisation and recovery, so most of these failures happen then.
 */
import type { Fault } from './fault.ts'

/** The maximum number of disk operations before the crash. */
const completedMax = 40

export const crashAtOperation: Fault = {
  name: 'process.crash-at-operation',
  weight: 6,
  durationMostMs: 0,
  isHarsh: true,
  begin({ ensemble, servers }, random) {
    const server = random.pick(servers)
    const how = random.below(4)
    server.crashAtOperation(random.between(1, completedMax), () => {
      const leader = ensemble?.servers.find((it) => it.isLeading)
      // A server that is already down stays down.
      if (how === 1) leader?.end(random.chance(0.5))
      else if (how === 2) random.pick(servers).end(true)
      else if (how === 3) for (const other of servers) other.end(true)
    })
    return undefined
  },
}
