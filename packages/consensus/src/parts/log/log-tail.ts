/**
 * The tail of the log: the transactions that were not delivered when the last role ended. It stays unapplied until this server leads or a
 * leader has compared their logs, so that truncating it leaves the state, and the clients that depend on it, untouched (ADR 56).
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { LogStore } from '../../engine/engine-ports.ts'
import type { ProposalWindow } from './proposal-window.ts'

/**
 * Call this only while this server has no term.
 * @throws Error that ends the server. A JuteError would be mistaken for a malformed packet, and the transaction would be skipped.
 */
export function applyTail(window: ProposalWindow, log: LogStore, upTo: Zxid = Infinity): void {
  try {
    while (window.head !== undefined && window.head.zxid <= upTo) log.apply(window.deliverNext())
  } catch (cause) {
    throw new Error(`cannot apply transaction 0x${formatZxid(window.lastDelivered)}`, { cause })
  }
}

/** Like `LogStore.truncate`, and keeps the window equal to the log. */
export function truncateTail(
  window: ProposalWindow,
  log: LogStore,
  ...[zxid, done, progressed]: Parameters<LogStore['truncate']>
): void {
  applyTail(window, log, zxid)
  const isStateKept = window.lastDelivered === zxid
  if (isStateKept) codeProbe('consensus.unapplied-tail-truncated')
  if (!isStateKept) codeProbe('consensus.applied-tail-truncated')
  // A store may reload its whole log even if it then refuses the truncation.
  if (!isStateKept) applyTail(window, log)
  const truncated = (isDone: boolean): void => {
    if (isDone && isStateKept) window.dropOutstanding()
    else if (isDone) window.reset(log.recent, log.lastZxid)
    assertInvariant(!isDone || window.head === undefined, 'a truncation leaves no tail', zxid)
    done(isDone)
  }
  log.truncate(zxid, truncated, progressed)
}
