/**
 * Decides from two lineages whether one ledger lacks what the other has committed (ADR 95).
 *
 * 1. Only evidence counts. Where runs are unknown, as with Apache ZooKeeper, the ledgers are taken to agree.
 * 2. A ledger that is merely behind lacks nothing: a leader can continue it.
 * 3. Two ledgers that share a run agree up to its start, so only what follows the last shared run is compared.
 */
import { counterOf, epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import {
  type LedgerRun,
  type Lineage,
  oldestRunCount,
  runCountMax,
} from '@quorate/protocol/peer/lineage'

/** How far the clocks of two leaders may differ before the order of their runs' times is evidence. */
const clockErrorMsMax = 600_000

/** Whether the committed parts of the two ledgers have forked, so that neither server may continue the other's. */
export function haveForked(one: Lineage, other: Lineage): boolean {
  if (reuseZxids(one, other)) return true
  if (supersedes(one, other) || supersedes(other, one)) return false
  return (
    lacksCommits(one, other, one.committedZxid) || lacksCommits(other, one, other.committedZxid)
  )
}

/**
 * Whether a server would lose committed transactions by taking the source's ledger, and no operator has chosen that.
 * @param source undefined for Apache ZooKeeper and earlier releases
 * @param keptZxid where the source wants the ledger to end, if it has asked for a truncation or sent a snapshot
 */
export function wouldLoseCommits(
  own: Lineage,
  source: Lineage | undefined,
  keptZxid: Zxid = Infinity,
): boolean {
  if (source !== undefined && reuseZxids(own, source)) return true
  if (source !== undefined && supersedes(source, own)) return false
  if (keptZxid < own.committedZxid || (keptZxid === 0 && own.hasCommits)) return true
  return source !== undefined && lacksCommits(source, own, source.lastZxid)
}

/** Whether a server that is in sync in this epoch lacks what precedes `own`'s epoch of that number. They are then two different epochs. */
export function lacksStartOf(epoch: number, synced: Lineage, own: Lineage): boolean {
  return own.runs.some(
    ({ firstZxid, previousZxid }) =>
      epochOf(firstZxid) === epoch &&
      firstZxid <= own.committedZxid &&
      previousZxid > synced.lastZxid &&
      epochOf(previousZxid) < epoch &&
      counterOf(previousZxid) !== 0,
  )
}

/** Whether there is evidence that `later` continues the whole of `earlier`, or has been chosen over it. */
export function mayReplace(later: Lineage, earlier: Lineage): boolean {
  if (earlier.lastZxid === 0 || supersedes(later, earlier)) return true
  const shared = lastSharedRun(later, earlier)
  return shared !== undefined && epochOf(shared.firstZxid) === epochOf(earlier.lastZxid)
}

function supersedes(chosen: Lineage, other: Lineage): boolean {
  const epoch = epochOf(other.committedZxid || other.lastZxid)
  return chosen.chosenEpoch > other.chosenEpoch && chosen.chosenEpoch > epoch
}

/** Whether the two have different transactions under one zxid. A choice does not excuse that, since it only ever shortens a ledger. */
function reuseZxids(one: Lineage, other: Lineage): boolean {
  const sharedZxid = lastSharedRun(one, other)?.firstZxid ?? 0
  const differs = (run: LedgerRun): boolean => {
    const twin = other.runs.find(({ firstZxid }) => firstZxid === run.firstZxid)
    if (twin === undefined || run.firstZxid < sharedZxid) return false
    if (run.timeMs === 0 || twin.timeMs === 0 || run.timeMs === twin.timeMs) return false
    return !mayBeLeftOver(run, one) || !mayBeLeftOver(twin, other)
  }
  return one.runs.some(differs) || hasRunAlone(one, other) || hasRunAlone(other, one)
}

/** Whether the run may be known only from an old log file. Apache ZooKeeper keeps those when it takes another ledger from its leader. */
function mayBeLeftOver({ firstZxid, previousZxid }: LedgerRun, { lastZxid }: Lineage): boolean {
  return previousZxid < 0 && epochOf(firstZxid) < epochOf(lastZxid)
}

/** Whether `alone` has run as a standalone server, which begins no epoch, while `other` has committed the same zxids without it. */
function hasRunAlone(alone: Lineage, other: Lineage): boolean {
  const shared = lastSharedRun(alone, other)
  if (shared === undefined) return false
  const own = alone.runs.find(({ firstZxid }) => firstZxid > shared.firstZxid)
  const epoch = epochOf(shared.firstZxid)
  if (own === undefined || epochOf(alone.lastZxid) !== epoch) return false
  const at = other.runs.findIndex(({ firstZxid }) => firstZxid === shared.firstZxid)
  const mayHaveForgotten = other.runs.length === runCountMax && at < oldestRunCount
  if (mayHaveForgotten || other.runs[at]!.previousZxid < 0) return false
  const next = other.runs[at + 1]
  const end = Math.min(next?.previousZxid ?? other.lastZxid, other.committedZxid)
  return epochOf(end) === epoch && end >= own.firstZxid && end !== alone.lastZxid
}

/** Whether `history`, as far as `upTo`, has gone on without a transaction that `holder` has committed. */
function lacksCommits(ledger: Lineage, holder: Lineage, upTo: Zxid): boolean {
  if (!holder.hasCommits) return false
  const sharedZxid = lastSharedRun(ledger, holder)?.firstZxid ?? 0
  const runs = ledger.runs.filter(
    ({ firstZxid, previousZxid }) =>
      previousZxid >= 0 && firstZxid > sharedZxid && firstZxid <= upTo,
  )
  const commits = commitsOf(holder).filter((zxid) => zxid >= sharedZxid)
  return runs.some(
    (run) =>
      commits.some((zxid) => run.previousZxid < zxid && zxid < run.firstZxid) ||
      (run.previousZxid === 0 && beginsAfter(run, holder)),
  )
}

/** Whether a ledger that begins with this run is younger than the holder's, by its zxids or by its time. */
function beginsAfter(origin: LedgerRun, holder: Lineage): boolean {
  if (origin.firstZxid > holder.lastZxid) return true
  return holder.runs.some(
    ({ firstZxid, timeMs }) =>
      firstZxid > origin.firstZxid && timeMs !== 0 && timeMs < origin.timeMs - clockErrorMsMax,
  )
}

/** A run without a known predecessor may come from a log file that Apache ZooKeeper has kept after it gave those transactions up. */
function commitsOf({ runs, committedZxid }: Lineage): readonly Zxid[] {
  const zxids = runs.flatMap(({ firstZxid, previousZxid }) =>
    previousZxid < 0 || firstZxid > committedZxid ? [] : [previousZxid, firstZxid],
  )
  return [...zxids, committedZxid].filter((zxid) => counterOf(zxid) !== 0)
}

function lastSharedRun(one: Lineage, other: Lineage): LedgerRun | undefined {
  return one.runs.findLast(
    ({ firstZxid, timeMs }) =>
      timeMs !== 0 && other.runs.some((it) => it.firstZxid === firstZxid && it.timeMs === timeMs),
  )
}
