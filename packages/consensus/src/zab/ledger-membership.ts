/** Keeps the last seen membership consistent with the loaded ledger: it is that of the last reconfiguration, committed or not. */
import { counterOf } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import { membershipInNode } from '../quorum/parse-membership.ts'
import type { ZabPorts } from './zab-ports.ts'

/**
 * Call this after a ledger is loaded, before later transactions hide what is missing.
 *
 * 1. A membership whose transaction is not in the ledger is forgotten: it was never logged here, or has been truncated. (A version with a
 *    zero counter does not belong to a transaction.)
 * 2. A membership that came with a snapshot counts as seen, although it was never proposed to this server: its quorums alone may have
 *    committed later transactions.
 * 3. The exception is an ensemble's first membership, which no transaction created: it comes from the configuration file, which may have
 *    been rewritten while all servers were stopped.
 */
export function alignMembershipWithLedger({
  memberships,
  ledger,
}: Pick<ZabPorts, 'memberships' | 'ledger'>): void {
  const { committed, lastSeen } = memberships
  const isOfTransaction = counterOf(lastSeen.version) !== 0
  if (
    isOfTransaction &&
    lastSeen.version > committed.version &&
    lastSeen.version > ledger.lastZxid
  ) {
    codeProbe('zab.unlogged-membership-forgotten')
    memberships.setLastSeen(committed)
  }
  const membership = membershipInNode(ledger.membershipText)
  const known = Math.max(committed.version, memberships.lastSeen.version)
  if (membership === undefined || counterOf(membership.version) === 0) return
  if (membership.version > known) memberships.setLastSeen(membership)
}
