import { epochOf, type Zxid } from '@quorate/protocol'
import type { Observation } from '../../history/observation.ts'
import { formatZxid } from '../../history/txn-history.ts'
import type { Checker } from '../checker.ts'

/** A Zab voter's repair ends only when its log again has each proposal that it may have acknowledged to the current leader. */
export class RepairedLogs implements Checker {
  readonly name = 'repaired-logs'
  readonly reads: Checker['reads'] = ['synced', 'termStarted', 'voterRepaired']
  readonly #highestByServer = new Map<string, Zxid>()
  #epoch = 0

  observe(observation: Observation): string | undefined {
    if (observation.type === 'termStarted') this.#epoch = Math.max(this.#epoch, observation.epoch)
    if (observation.type !== 'synced' && observation.type !== 'voterRepaired') return undefined
    const { type, server, zxid } = observation
    const highest = Math.max(this.#highestByServer.get(server) ?? 0, zxid)
    this.#highestByServer.set(server, highest)
    if (type === 'synced' || zxid === highest || epochOf(highest) !== this.#epoch) return undefined
    return `${server} ends its repair at ${formatZxid(zxid)}, although its leader may count it as having ${formatZxid(highest)}`
  }
}
