import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { CommittedTree } from '../../history/committed-tree.ts'
import type { Observation } from '../../history/observation.ts'
import { formatZxid } from '../../history/txn-chronicle.ts'
import { contendedRoot } from '../../workload/contended.ts'
import type { Checker } from '../checker.ts'
import { ExpiryTime } from '../sessions/expiry-time.ts'

/**
 * A client that stops waiting or releases a lock leaves no node behind that would block others. At the end, no lock queue contains a node
 * that existed when the last fault ended. A multi-lock holds all of its locks or none, so this applies to each of them.
 *
 * (No client waits for or holds a lock for the whole remainder of the run. The sessions of killed clients have expired, provided that they
 * had time to: see {@link ExpiryTime}.)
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
