/**
 * How a leader synchronises a learner with its own ledger (LearnerHandler.syncFollower). The first matching row applies:
 *
 *     | 0 | snapshots are forced, or the learner asks for one      | SNAP
 *     | 1 | it ends at the last commit or an outstanding proposal  | DIFF, nothing to send
 *     | 2 | it is ahead of the leader                              | TRUNC to the leader's last zxid
 *     | 3 | its last transaction is within the window in memory    | DIFF and the rest; TRUNC if its log has diverged
 *     | 4 | it is within the log on disk, and that is not too long | DIFF (TRUNC if it has diverged), the log, then the window
 *     | 5 | otherwise                                              | SNAP
 *
 * Nothing is ever sent across a gap (ZOOKEEPER-2418, 2846, 4352): the window knows where it begins, and the log must contain exactly the
 * last transaction that the learner keeps.
 */
import { counterOf, epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { ProposalWindow } from '../../parts/log/proposal-window.ts'

/** What the leader sends first, and what after it. */
export type SyncPlan =
  /** Followed by everything delivered after `sendAfter`, from the window. */
  | { readonly kind: 'diff' | 'trunc'; readonly zxid: Zxid; readonly sendAfter: Zxid }
  /** Sends the log on disk first, then the window. Becomes a SNAP if the log does not contain `sendAfter`. */
  | { readonly kind: 'diff-from-disk'; readonly zxid: Zxid; readonly sendAfter: Zxid }
  | { readonly kind: 'snap' }

export interface SyncSituation {
  /** The learner's last zxid; −1 when it asks for a snapshot. */
  readonly peerLastZxid: Zxid
  /** Set if the learner's log diverges before the window, and it can be truncated there: see `ProposalWindow.evictedForkOf`. */
  readonly forkZxid?: Zxid | undefined
  readonly window: Pick<
    ProposalWindow,
    'floor' | 'lastDelivered' | 'has' | 'firstAfter' | 'lastNotAfter'
  >
  readonly isSnapshotForced: boolean
  /** Whether the learner refuses to truncate its log at a transaction that it does not have. */
  readonly verifiesTruncation: boolean
  /** Whether the learner may keep proposals that are still outstanding. It then must not serve until they are committed. */
  readonly mayKeepOutstanding?: boolean
  readonly isDiskAllowed: boolean
}

const snap: SyncPlan = { kind: 'snap' }

export function planSync(situation: SyncSituation): SyncPlan {
  const { peerLastZxid: peer, forkZxid, window } = situation
  const max = window.lastDelivered
  if (situation.isSnapshotForced || peer < 0) return snap
  const isOutstanding = peer > max && situation.mayKeepOutstanding === true && window.has(peer)
  if (isOutstanding) codeProbe('zab.learner-keeps-outstanding')
  if (peer === max || isOutstanding) return { kind: 'diff', zxid: peer, sendAfter: peer }
  if (peer > max) return planTruncation(situation, max)
  if (forkZxid === window.floor) return { kind: 'trunc', zxid: forkZxid, sendAfter: forkZxid }
  if (peer >= window.floor) return planFromWindow(situation)
  const sendAfter = forkZxid ?? peer
  return situation.isDiskAllowed ? { kind: 'diff-from-disk', zxid: max, sendAfter } : snap
}

/**
 * Compatibility: an Apache leader also sends TRUNC to a learner that is an epoch ahead. Such a learner may have diverged before the
 * truncation point, and would then believe that it has a transaction that it lacks. Quorate sends a snapshot unless the learner checks the
 * truncation point.
 */
function planTruncation(
  { peerLastZxid: peer, verifiesTruncation }: SyncSituation,
  max: Zxid,
): SyncPlan {
  if (isNewEpoch(peer) || (epochOf(peer) !== epochOf(max) && !verifiesTruncation)) return snap
  return { kind: 'trunc', zxid: max, sendAfter: max }
}

function planFromWindow({
  peerLastZxid: peer,
  window,
  verifiesTruncation,
}: SyncSituation): SyncPlan {
  const max = window.lastDelivered
  // `window.floor` is the transaction just before those in memory, so a learner that has it needs nothing older.
  if (peer === window.floor || window.has(peer)) return { kind: 'diff', zxid: max, sendAfter: peer }
  // The learner was in sync at the start of an epoch and has logged nothing in it, so there is nothing to truncate.
  if (isNewEpoch(peer)) return { kind: 'diff', zxid: max, sendAfter: peer }
  // The learner's last transaction is not in this ledger, such as an old leader's last proposal that reached no other server. If the
  // ledger continues in another epoch, the learner may have diverged earlier than it seems, so TRUNC is safe only if the learner checks
  // the truncation point.
  const before = window.lastNotAfter(peer)
  const isWithinEpoch = epochOf(window.firstAfter(peer)) === epochOf(peer)
  if (before === undefined || !(isWithinEpoch || verifiesTruncation)) return snap
  return { kind: 'trunc', zxid: before, sendAfter: before }
}

/** Whether the counter is zero. No transaction has such a zxid: it is a leader's last zxid before its first proposal. */
function isNewEpoch(zxid: Zxid): boolean {
  return counterOf(zxid) === 0
}
