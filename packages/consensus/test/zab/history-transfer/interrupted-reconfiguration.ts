/** The leader was lost during a reconfiguration, and the surviving servers hold different prefixes of its log. */
import type { Proposal } from '../../../src/engine/terms.ts'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import type { MemoryServer } from '../../world/memory-server.ts'
import { MemoryEnsemble } from '../../world/memory-ensemble.ts'
import { membershipOf } from '../../world/memberships.ts'
import { inEpoch1, reconfigTxn, txnOf } from '../../world/transactions.ts'

export const proposedAt = makeZxid(1, 2)

export interface Situation {
  readonly active: readonly number[]
  readonly proposed: readonly number[]
  /** Each running server's log ends at 1:N. The reconfiguration is 1:2. */
  readonly logLengthById: Readonly<Record<number, number>>
}

export function ensembleOf(
  { active, proposed, logLengthById }: Situation,
  world = new MemoryEnsemble(),
) {
  const next = membershipOf({ voters: proposed, version: proposedAt })
  const entryAt = (zxid: number): Proposal =>
    zxid === proposedAt ? { zxid, bytes: reconfigTxn(zxid, next.text) } : txnOf(zxid)
  const servers = Object.entries(logLengthById).map(([id, length]) => {
    const options = { reconfigEnabled: true, standaloneEnabled: false }
    const server = world.add(Number(id), membershipOf({ voters: active }), options)
    const log = Array.from({ length }, (_, at) => entryAt(makeZxid(1, at + 1)))
    server.ledger.plant({ ...inEpoch1, log })
    return server
  })
  return { world, servers }
}

export function settle(world: MemoryEnsemble, servers: readonly MemoryServer[]): void {
  world.runUntilServing(servers, 30_000)
  // The first leader may hand over to a voter of the new configuration.
  world.run(1_000)
  world.runUntilServing(servers, 30_000)
}
