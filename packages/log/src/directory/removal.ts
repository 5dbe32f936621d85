/**
 * The one rule for giving up a retained file (ADR 79).
 *
 * 1. A removal leaves a snapshot or checkpoint that loads, and every log after it. Logs go oldest first, so a crash leaves no gap.
 * 2. Damaged data loses nothing until a leader repairs it, except derived files after a write has failed.
 * 3. What the configuration retains goes only for a shortage that this can end, and the least valuable goes first.
 * 4. While purging is off, no log or snapshot goes, under any name.
 * 5. The files that Apache ZooKeeper has left, and the logs that a backup has yet to archive, count as retained.
 *
 * Compatibility: Apache ZooKeeper keeps its schedule and `autopurge.snapRetainCount` until the disk is full.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { logsBefore, snapshotRetainCountMin } from '../recovery/purge.ts'
import { fileKinds, type Volume } from './file-kinds.ts'
import { bytesOf, indexAt, type Inventory, ofKind, type StoredFile } from './inventory.ts'
import { isForUndo, type JournalSpan, neededBases, undoSourcesOf } from './undo-files.ts'

export interface Retention {
  readonly snapRetainCount: number
  readonly purgeIntervalMs: number
  readonly purgeSizeBytes?: number | undefined
  /** Whether the operator has asked for purging, which then includes the files that Apache ZooKeeper has left. */
  readonly isPurgeRequested?: boolean | undefined
}

export interface Situation {
  /** `changing`: a truncation or an installation may have outdated the inventory. `repairing`: a leader is replacing the data. */
  readonly data: 'sound' | 'changing' | 'disputed' | 'damaged' | 'repairing'
  /** `stopped`: a write has failed for lack of space. */
  readonly activity: 'idle' | 'saving' | 'stopped'
  readonly retention: Retention
  readonly isStored: boolean
  readonly isPurgeDue: boolean
  /** Whether the background check has found damage that it has not repaired. */
  readonly hasOpenFinding: boolean
  /** The paths of snapshots that failed to load or to verify. */
  readonly unloadable: ReadonlySet<string>
  /** The journal has values in the log from this transaction on. */
  readonly lentZxid: Zxid
  /** The archive of the backups needs the log from this transaction on. */
  readonly archivedZxid: Zxid
  readonly journal: JournalSpan | 'off' | 'unknown'
  /** Whether the files for an undo exceed their share of the space, or their logs the limit of their size. */
  readonly undoExcess: 'share' | 'logs' | undefined
  /** A file for an undo that is ahead of this zxid shows that all belong to a history which has been replaced. */
  readonly ownZxidMax: Zxid
  /** Removals that have failed a moment ago. They must not hold up the others. */
  readonly postponed: readonly Reason[]
  readonly nowMs: number
  readonly shortages: readonly Shortage[]
}

export interface Shortage {
  readonly volume: Volume
  /** It does not end unless this replica can free so much. */
  readonly bytesMin: number
  /** `shared`: another replica has more to give. `critical`: the next snapshot or checkpoint would come too late. */
  readonly urgency: 'shared' | 'own' | 'critical'
}

/** In the order in which files go. From `expired` on, they go only for a shortage. */
// prettier-ignore
export const reasons = ['foreign', 'needless', 'oldExport', 'purge', 'oldRepair', 'undoLimit', 'expired', 'undo', 'inherited', 'unarchived', 'retained', 'leftover', 'fallback', 'lent', 'journal'] as const
export type Reason = (typeof reasons)[number]

export interface Removal {
  readonly reason: Reason
  /** To be removed one at a time, in this order. */
  readonly files: Inventory
  /** Those of the files that move to `undo-1` instead. */
  readonly moved?: Inventory
  /** The snapshots that stay. Each must look complete first. */
  readonly remaining?: Inventory
  /** It must be read back and found intact first. */
  readonly verified?: StoredFile | undefined
}

/** A removal for a shortage, and all that it and its repetitions would remove. */
type Offer = Removal & { readonly total: Inventory }

/** Time for a download or a backup to open an exported snapshot. */
const exportGraceMs = 10_000

/** An operator who has turned off purges, or early ones, relies on the files. */
export function mayPurgeEarly({ purgeIntervalMs, purgeSizeBytes = 0 }: Retention): boolean {
  return purgeIntervalMs > 0 && purgeSizeBytes > 0
}

export function nextRemoval(files: Inventory, situation: Situation): Removal | undefined {
  if (situation.data === 'damaged' && situation.activity !== 'stopped') return undefined
  const offered = situation.shortages.length === 0 ? [] : offers(files, situation)
  const surplus = totalOf(offered)
  const helps = ({ reason, total }: Offer, { volume, bytesMin, urgency }: Shortage): boolean =>
    bytesOf(surplus, volume) >= bytesMin &&
    bytesOf(total, volume) > 0 &&
    (urgency !== 'shared' || reasons.indexOf(reason) < reasons.indexOf('retained')) &&
    (urgency === 'critical' || reasons.indexOf(reason) < reasons.indexOf('fallback'))
  const removal = [
    ...routineRemovals(files, situation),
    ...offered.filter((it) => situation.shortages.some((one) => helps(it, one))),
  ].find((it) => it.files.length > 0 && !situation.postponed.includes(it.reason))
  const newest = loadable(files, situation)[0]
  for (const file of removal?.files ?? []) {
    assertInvariant(fileKinds[file.kind].removedBy === 'rule', 'only retained files are given up')
    assertInvariant(file !== newest, 'the newest snapshot stays')
  }
  return removal
}

/** Everything that the worst shortage could take. */
export function surplusOf(files: Inventory, situation: Situation): Inventory {
  return totalOf(offers(files, situation))
}

function totalOf(offered: readonly Offer[]): Inventory {
  return [...new Set(offered.flatMap(({ total }) => total))]
}

function* routineRemovals(files: Inventory, situation: Situation): Generator<Removal> {
  const { data, activity, retention, journal, undoExcess } = situation
  const kept = files.filter(isForUndo)
  if (kept.some(({ zxid, lastZxid }) => Math.min(zxid, lastZxid) > situation.ownZxidMax))
    yield { reason: 'foreign', files: kept }
  if (activity === 'stopped')
    yield { reason: 'needless', files: ofKind(files, 'unfinished', 'unfinishedExport', 'trash') }
  if (data === 'changing' || journal === 'unknown') return
  const needed = journal === 'off' ? [] : neededBases(undoSourcesOf(files, situation), journal)
  const exports = ofKind(files, 'export').toSorted((a, b) => a.writtenAtMs - b.writtenAtMs)
  const needless = [
    ...undoFilesBeside(needed, files, situation),
    ...(journal === 'off' ? ofKind(files, 'journal') : []),
    ...ofKind(files, 'repairCounter').slice(0, -1),
  ]
  yield { reason: 'needless', files: needless }
  yield { reason: 'oldExport', files: exports.slice(0, -1) }
  if (activity === 'idle') yield { reason: 'oldExport', files: ofKind(files, 'unfinishedExport') }
  if (data === 'sound' && retention.purgeIntervalMs > 0) {
    const purge = keeping(retainCountOf(retention), 'purge', files, situation)
    const isLarge = bytesOf(purge.files) >= (retention.purgeSizeBytes || Infinity)
    if (situation.isPurgeDue || isLarge) yield purge
    if (retention.isPurgeRequested === true) yield { reason: 'purge', files: inheritedOf(files) }
    yield { reason: 'oldRepair', files: beforeRepairs(2, ofKind(files, 'damagedLog')) }
    yield { reason: 'oldRepair', files: beforeRepairs(2, ofKind(files, 'damagedSnapshot')) }
  }
  // A store is no archive: its checkpoints are replaced whether or not purging is on.
  if (data === 'sound')
    yield { reason: 'oldRepair', files: beforeRepairs(1, ofKind(files, 'damagedStore')) }
  if (undoExcess !== undefined)
    yield {
      reason: undoExcess === 'logs' ? 'undoLimit' : 'undo',
      files: undoStep(files, situation),
    }
}

function offers(files: Inventory, situation: Situation): Offer[] {
  const { data, activity, retention, isStored } = situation
  if (data === 'changing') return []
  const count = loadable(files, situation).length
  const retainCount = retainCountOf(retention)
  const isStopped = activity === 'stopped'
  // A log with values of the journal can go once its snapshots have gone.
  const unlent = { ...situation, lentZxid: Infinity }
  const all: Offer[] = []
  const offer = (reason: Reason, total: Inventory, next = total): void =>
    void all.push({ reason, total, files: next })
  const offerOldest = (reason: Reason, countMin: number, nextCount = count - 1): void => {
    const { files: total } = keeping(countMin, reason, files, unlent)
    const next = keeping(Math.max(nextCount, countMin), reason, files, situation)
    // Two snapshots with one zxid go together.
    if (next.files.length === 0 && nextCount > countMin && total.length > 0)
      offerOldest(reason, countMin, nextCount - 1)
    else all.push({ ...next, total })
  }
  // The restart of a stopped server would purge anyway, and a dispute has put off the scheduled purges.
  const isOverdue = retention.purgeIntervalMs > 0 && (isStopped || data === 'disputed')
  // Half at a time, because backups and lagging members may still want the rest.
  if (data !== 'damaged' && (mayPurgeEarly(retention) || isOverdue))
    offerOldest('expired', retainCount, Math.floor((count + retainCount) / 2))
  offer('undo', files.filter(isForUndo), undoStep(files, situation))
  // These stay beyond what the settings retain, so they must not fill the volume even if early purges are off.
  if (data !== 'damaged' && retention.purgeIntervalMs > 0) {
    offer('inherited', inheritedOf(files), inheritedStep(files))
    const logs = unarchivedLogs(files, situation)
    offer('unarchived', logs, logs.slice(0, Math.ceil(logs.length / 2)))
  }
  if ((data === 'sound' || data === 'repairing') && mayPurgeEarly(retention)) {
    offerOldest('retained', 2)
    for (const file of leftovers(files, situation)) offer('leftover', [file])
    // Only a running replica knows that its newest snapshot loads. A store and its checkpoint count as two.
    const isOneEnough = !situation.hasOpenFinding && (!isStopped || isStored)
    if (isOneEnough || data === 'repairing') offerOldest('fallback', 1)
    offer('lent', ofKind(keeping(count, 'lent', files, unlent).files, 'log'))
  }
  // A running journal shrinks to its share by itself.
  if (isStopped) offer('journal', ofKind(files, 'journal'))
  return all
}

/** Removes what no recovery from the newest `count` snapshots or checkpoints would read. */
function keeping(count: number, reason: Reason, files: Inventory, situation: Situation): Removal {
  const { isStored, journal, unloadable } = situation
  const snapshots = loadable(files, situation)
  const isPurge = reason === 'purge' || reason === 'expired'
  // A marker may have no checkpoint, because a store keeps only two.
  const checkpoints = ofKind(files, 'checkpoint')
  const marked = snapshots.filter(({ zxid }) => checkpoints.some((it) => it.zxid === zxid))
  const zxidMax = isStored && !isPurge ? (marked.slice(0, count).at(-1)?.zxid ?? -1) : Infinity
  const base = snapshots
    .slice(Math.min(count, snapshots.length) - 1)
    .find((it) => it.zxid <= zxidMax)
  if (base === undefined) return { reason, files: [] }
  const isOlder = ({ zxid }: StoredFile): boolean => zxid < base.zxid
  const keptZxid = Math.min(situation.lentZxid, isPurge ? situation.archivedZxid : Infinity)
  const oldLogs = logsBefore(ofKind(files, 'log'), base, keptZxid)
  const oldSnapshots = ofKind(files, 'snapshot').filter(isOlder)
  const useful = isStored ? [] : oldSnapshots.filter(({ path }) => !unloadable.has(path))
  return {
    reason,
    files: [...oldSnapshots, ...oldLogs, ...(isPurge ? [] : checkpoints.filter(isOlder))],
    moved: isPurge && journal !== 'off' ? [...useful, ...oldLogs] : [],
    remaining: snapshots.filter((file) => !isOlder(file)),
    verified: isPurge && situation.activity !== 'stopped' ? undefined : base,
  }
}

/** The logs before the oldest snapshot, if a backup has yet to archive any of them. */
export function unarchivedLogs(files: Inventory, situation: Situation): Inventory {
  const purgedLogs = (archivedZxid: Zxid): Inventory => {
    const count = loadable(files, situation).length
    return ofKind(keeping(count, 'purge', files, { ...situation, archivedZxid }).files, 'log')
  }
  if (situation.archivedZxid === Infinity) return []
  const logs = purgedLogs(Infinity)
  return logs.length > purgedLogs(situation.archivedZxid).length ? logs : []
}

function inheritedOf(files: Inventory): Inventory {
  return [...ofKind(files, 'inheritedSnapshot'), ...ofKind(files, 'inheritedLog')]
}

/** Gives up the older half of the inherited snapshots, with the logs that only they need. */
function inheritedStep(files: Inventory): Inventory {
  const snapshots = ofKind(files, 'inheritedSnapshot')
  const count = Math.ceil(snapshots.length / 2)
  const base = snapshots[count]
  if (base === undefined) return inheritedOf(files)
  return [...snapshots.slice(0, count), ...logsBefore(ofKind(files, 'inheritedLog'), base)]
}

/** Newest first. */
function loadable(files: Inventory, { unloadable }: Situation): Inventory {
  return ofKind(files, 'snapshot')
    .filter(({ path }) => !unloadable.has(path))
    .toReversed()
}

function retainCountOf({ snapRetainCount }: Retention): number {
  return Math.max(snapRetainCount, snapshotRetainCountMin)
}

/** The files that no recovery reads: the export, stores without markers, and then the files of the earliest repair. */
function leftovers(files: Inventory, { nowMs }: Situation): Inventory {
  return ofKind(files, 'export', 'damagedLog', 'damagedSnapshot', 'damagedStore', 'unmarkedStore')
    .filter((it) => it.kind !== 'export' || Math.abs(nowMs - it.writtenAtMs) >= exportGraceMs)
    .toSorted((a, b) => a.repair - b.repair)
}

/** All but the files of the last `count` repairs that have any. */
function beforeRepairs(count: number, files: Inventory): Inventory {
  const oldest = [...new Set(files.map(({ repair }) => repair))].at(-count) ?? 0
  return files.filter(({ repair }) => repair < oldest)
}

/** Gives up one base. Where bases take more space than logs, that is the newest, which does not shorten the reach. */
function undoStep(files: Inventory, situation: Situation): Inventory {
  const { bases } = undoSourcesOf(files, situation)
  const kept = bases.filter(isForUndo)
  const areLogsLarge =
    situation.undoExcess === 'logs' || bytesOf(ofKind(files, 'undoLog')) >= bytesOf(kept)
  const dropped = kept.at(areLogsLarge ? 0 : -1)
  const others = dropped === undefined ? [] : bases.filter((base) => base !== dropped)
  return undoFilesBeside(others, files, situation)
}

/** The files in `undo-1` that are neither one of these bases nor a log after the first. */
function undoFilesBeside(bases: Inventory, files: Inventory, situation: Situation): Inventory {
  const { logs } = undoSourcesOf(files, situation)
  const firstZxid = bases[0] && logs[indexAt(logs, bases[0].zxid + 1)]?.zxid
  const zxids = new Set(bases.map(({ zxid }) => zxid))
  return files
    .filter(isForUndo)
    .filter(({ kind, zxid }) =>
      kind === 'undoLog' ? zxid < (firstZxid ?? Infinity) : !zxids.has(zxid),
    )
}
