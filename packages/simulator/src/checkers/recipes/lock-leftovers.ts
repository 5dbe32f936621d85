import type { Zxid } from '@quorate/protocol'
import type { CommittedTree } from '../../history/committed-tree.ts'
import type { Observation } from '../../history/observation.ts'
import { formatZxid } from '../../history/txn-history.ts'
import { contendedRoot } from '../../workload/contended.ts'
import type { Checker } from '../checker.ts'
import { ExpiryTime } from '../sessions/expiry-time.ts'

/**
 * Who gives up waiting, or has given back what it held, leaves nothing behind that others would wait for: at the end no node stands
 * in a line that stood there when the last fault ended. Several locks are held together or not at all, so this goes for each of them.
 *
 * (Nobody waits or holds as long as the rest of a run is, and the sessions of those who were killed have expired, if there
 * was {@link ExpiryTime}.)
 */
export class LockLeftovers implements Checker {
  readonly name = 'lock-leftovers'
  readonly reads: Checker['reads'] = [...ExpiryTime.reads, 'settled']
  readonly #committed: CommittedTree
  readonly #expiryTime = new ExpiryTime()
  #faultsEndedAt: Zxid = 0

  constructor(committed: CommittedTree) {
    this.#committed = committed
  }

  observe(observation: Observation, nowUs: number): string | undefined {
    this.#expiryTime.observe(observation, nowUs)
    if (observation.type === 'faultsEnded') this.#faultsEndedAt = this.#committed.now.lastZxid
    if (observation.type !== 'settled' || !this.#expiryTime.isOver) return undefined
    for (const [path, { czxid }] of observation.view.nodes)
      if (isInLine(path) && czxid <= this.#faultsEndedAt)
        return `${path}, created at ${formatZxid(czxid)}, is left over on ${observation.server}`
    return undefined
  }
}

function isInLine(path: string): boolean {
  return path.startsWith(`${contendedRoot}/`) && /\d{10}$/.test(path)
}
