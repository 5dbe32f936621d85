import type { Granted, Observation } from '../../history/observation.ts'
import type { CommittedTree } from '../../history/committed-tree.ts'
import { formatZxid } from '../../history/txn-chronicle.ts'
import { holdersMax } from '../../workload/contended.ts'
import type { Checker } from '../checker.ts'

/** How many recent grants are kept per lock. This covers all whose nodes can still exist. */
const grantsKept = 64

/**
 * Locks, leases and leaderships never have more simultaneous holders than they allow.
 *
 * A client holds a grant for as long as its node is in the committed tree. So, in the state that the client had seen when it was granted
 * the lock:
 *
 * 1. No other client held the lock. A semaphore had no more holders than leases.
 * 2. Only readers held the lock together with a reader. A writer that downgrades to a reader may keep its queue position.
 *
 * {@link OneHolder} checks that a holder knows of its loss in time, and {@link FencingTokens} what it can do if it ignores that.
 */
export class LockExclusion implements Checker {
  readonly name = 'lock-exclusion'
  readonly reads: Checker['reads'] = ['granted']
  readonly #committed: CommittedTree
  readonly #grantsByLock = new Map<string, Granted[]>()

  constructor(committed: CommittedTree) {
    this.#committed = committed
  }

  observe(observation: Observation): string | undefined {
    if (observation.type !== 'granted') return undefined
    const { lock } = observation
    const grants = this.#grantsByLock.get(lock) ?? []
    this.#grantsByLock.set(lock, grants)
    grants.push(observation)
    if (grants.length > grantsKept) grants.shift()
    // A grant that was reported earlier may have a later zxid, so recheck each such grant at its own zxid.
    for (const { zxid } of grants) {
      if (zxid < observation.zxid) continue
      const problem = this.#problemAt(lock, grants, zxid)
      if (problem !== undefined) return problem
    }
    return undefined
  }

  #problemAt(lock: string, grants: readonly Granted[], zxid: number): string | undefined {
    const standing = grants.filter(
      (grant) => grant.zxid <= zxid && this.#committed.nodeAt(grant.path, zxid) !== undefined,
    )
    // After an outage, a latch leads again with the same node.
    const present = [...new Map(standing.map((it) => [`${it.client} ${it.path}`, it])).values()]
    const holders = present.filter(
      (writer) => !present.some((grant) => isDowngradeOf(grant, writer)),
    )
    const most = Math.min(...holders.map(({ path }) => holdersMax(lock, path)))
    if (holders.length <= most) return undefined
    const names = holders.map(({ client, path }) => `${client} with ${path}`).join(' and ')
    return `${lock} is held at ${formatZxid(zxid)} by more than ${most}: ${names}`
  }
}

/**
 * Whether `reader` is the same process's downgrade of `writer`, at the same queue position. The writer's node may remain until its session
 * expires.
 */
function isDowngradeOf(reader: Granted, writer: Granted): boolean {
  const [, place] = writer.path.split('__WRIT__')
  if (place === undefined || reader.client !== writer.client) return false
  return reader.path.endsWith(`__READ__${place}`)
}
