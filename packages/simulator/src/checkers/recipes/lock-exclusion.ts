import { OpCode } from '@quorate/protocol'
import type { Granted, HeldOn, Observation } from '../../history/observation.ts'
import type { CommittedTree } from '../../history/committed-tree.ts'
import { formatZxid } from '../../history/txn-history.ts'
import { effectiveBodies } from '../../history/txn-steps.ts'
import { holdersMax } from '../../workload/contended.ts'
import type { Checker } from '../checker.ts'

/** More of them than can still be there are not kept. */
const grantsKept = 64

/**
 * Locks, leases and leaderships are granted to no more than may hold them together.
 *
 * Who was granted something holds it as long as its node is in the committed tree. So at the state that it had seen when
 * it was granted the lock
 *
 * 1. nobody else held it, or no more than the leases of a semaphore;
 * 2. nobody but readers held it beside a reader, who may have the place of a writer that became one.
 *
 * And who has acquired it twice and given it back once holds it on: its session has not deleted the node.
 *
 * A holder that was cut off may go on by its own account: what it can still do is the concern of {@link FencingTokens}.
 */
export class LockExclusion implements Checker {
  readonly name = 'lock-exclusion'
  readonly reads: Checker['reads'] = ['granted', 'heldOn']
  readonly #committed: CommittedTree
  readonly #grantsByLock = new Map<string, Granted[]>()

  constructor(committed: CommittedTree) {
    this.#committed = committed
  }

  observe(observation: Observation): string | undefined {
    if (observation.type === 'heldOn') return this.#heldOn(observation)
    if (observation.type !== 'granted') return undefined
    const { lock } = observation
    const grants = this.#grantsByLock.get(lock) ?? []
    this.#grantsByLock.set(lock, grants)
    grants.push(observation)
    if (grants.length > grantsKept) grants.shift()
    // Who was told later may have seen more: so earlier grants are looked at again, in the states that they had seen.
    for (const { zxid } of grants) {
      if (zxid < observation.zxid) continue
      const problem = this.#problemAt(lock, grants, zxid)
      if (problem !== undefined) return problem
    }
    return undefined
  }

  #heldOn({ client, lock, path }: HeldOn): string | undefined {
    const { now, history } = this.#committed
    const [before, last] = now.statesOf(path).slice(-2)
    if (last === undefined || last.node !== undefined) return undefined
    const txn = history.entryOf(last.zxid)?.txn
    if (txn === undefined || txn.header.clientId !== before?.node?.owner) return undefined
    return effectiveBodies(txn).some(({ type }) => type === OpCode.delete)
      ? `${client} acquired ${lock} twice and released it once, but its node was deleted at ${formatZxid(last.zxid)}`
      : undefined
  }

  #problemAt(lock: string, grants: readonly Granted[], zxid: number): string | undefined {
    const present = grants.filter(
      (grant) => grant.zxid <= zxid && this.#committed.nodeAt(grant.path, zxid) !== undefined,
    )
    const holders = present.filter((writer) => !present.some((grant) => isHeir(grant, writer)))
    const most = Math.min(...holders.map(({ path }) => holdersMax(lock, path)))
    if (holders.length <= most) return undefined
    const names = holders.map(({ client, path }) => `${client} with ${path}`).join(' and ')
    return `${lock} is held at ${formatZxid(zxid)} by more than ${most}: ${names}`
  }
}

/** The same process has the same place in the line by both: the writer's node may stay until its session has expired. */
function isHeir(reader: Granted, writer: Granted): boolean {
  const [, place] = writer.path.split('__WRIT__')
  if (place === undefined || reader.client !== writer.client) return false
  return reader.path.endsWith(`__READ__${place}`)
}
