/** Chooses the backup to restore from the directory of scheduled backups. Each refusal names what can be restored. */
import { BackupError } from '@quorate/log/backup/backup-error'
import { restoreEpochMargin } from '@quorate/log/backup/backup-state'
import { compareZxids, type StoredBackup } from '@quorate/log/backup/stored-backups'
import { epochOf, formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { formatTime } from '@quorate/protocol/platform/message-parts'
import { parentOf } from '../paths.ts'
import { firstGapOf } from './archive-gaps.ts'
import { describeRanges, merged } from './restorable-times.ts'
import type { RestorePoint, RestorePorts } from './restore-ports.ts'

/** In the order of `findBackups`, and not empty. */
type Backups = readonly StoredBackup[]

/** @throws BackupError BACKUP_AMBIGUOUS, BACKUP_POINT_UNREACHABLE */
export async function chooseBackup(
  backups: Backups,
  { toZxid, toTimeMs }: RestorePoint,
  { files, fetch }: RestorePorts,
): Promise<StoredBackup> {
  const chains = chainsOf(backups)
  checkSuccession(chains, toTimeMs !== undefined)
  if (toZxid !== undefined) return chooseByZxid(backups, toZxid)
  if (toTimeMs === undefined) return chains.at(-1)!.toSorted(byProgress).at(-1)!
  // A backup during which the clock jumped ahead also claims the times that were skipped. The nearest start is the true one.
  const covering = backups
    .toSorted((a, b) => a.manifest.fromMs - b.manifest.fromMs)
    .filter(({ manifest }) => manifest.fromMs <= toTimeMs && toTimeMs <= manifest.untilMs)
  // Consecutive backups overlap briefly, and only one of them may be intact.
  if (covering.length > 1) for (const { path } of covering) await fetch(path, 'logs')
  const isIntact = (backup: StoredBackup): boolean =>
    covering.length === 1 || toTimeMs < (firstGapOf(files, backup)?.timeMs ?? Infinity)
  const chosen = covering.findLast(isIntact) ?? covering.at(-1)
  if (chosen !== undefined) return chosen
  throw new BackupError(
    'BACKUP_POINT_UNREACHABLE',
    `The backups do not cover ${formatTime(toTimeMs)}. They can restore ${describeRanges(backups)}. Pass such a time, or omit --to-time for the latest state. If each member has its own backup directory, copy them all into one.`,
  )
}

function chainsOf(backups: Backups): readonly Backups[] {
  return [...Map.groupBy(backups, ({ manifest }) => manifest.history).values()]
}

/**
 * A time, or the epochs that a wipe has left, can select the chain of an ensemble that has lost its data.
 * @param isEmpty whether the restored tree has only the system nodes
 * @returns a warning, unless the chain is the first or comes from a restore
 * @throws BackupError BACKUP_AMBIGUOUS
 */
export function checkOrigin(
  chosen: StoredBackup,
  all: Backups,
  isEmpty: boolean,
): string | undefined {
  const chains = chainsOf(all)
  const at = chains.findIndex((each) => each.includes(chosen))
  const folder = parentOf(chosen.path)
  if (isEmpty && chains.length > 1)
    throw ambiguous(`The tree in ${folder} is empty, and the directory has other backups`, chains)
  if (at === 0 || isRestored(chains[at]!, chains[at - 1]!)) return undefined
  return `${folder} does not continue the history before it, and may be of an ensemble that has lost its data. The histories are: ${describeChains(chains)}.`
}

/** Zxids decide, because the backups may come from members whose clocks differ. */
function byProgress(a: StoredBackup, b: StoredBackup): number {
  return compareZxids(a.manifest.ends, b.manifest.ends)
}

/** Clients may have seen any of these zxids, so the restored ones must be higher. */
export function highestZxidOf(backups: Backups): Zxid {
  const zxids = backups.flatMap(({ manifest }) => [manifest.zxid, ...Object.values(manifest.ends)])
  return zxids.reduce((a, b) => Math.max(a, b))
}

/**
 * Chains that overlap in time belong to different ensembles. So may a later one that does not continue in a later epoch, as a restored
 * one does: it may be an empty ensemble that has replaced the lost one.
 */
function checkSuccession(chains: readonly Backups[], isByTime: boolean): void {
  const follows = (later: Backups, earlier: Backups): boolean =>
    earlier.at(-1)!.manifest.untilMs < later[0]!.manifest.fromMs &&
    (isByTime || isRestored(later, earlier))
  if (chains.slice(1).every((later, at) => follows(later, chains[at]!))) return
  throw ambiguous(
    'The directory holds the backups of more than one ensemble, or of one whose data was wiped, rolled back or copied',
    chains,
  )
}

function isRestored(later: Backups, earlier: Backups): boolean {
  return epochIn(later[0]!) - epochIn(earlier.at(-1)!) >= restoreEpochMargin / 2
}

function ambiguous(problem: string, chains: readonly Backups[]): BackupError {
  const message = `${problem}. Name one of these instead: ${describeChains(chains)}.`
  return new BackupError('BACKUP_AMBIGUOUS', message)
}

function describeChains(chains: readonly Backups[]): string {
  const texts = chains.map((each) => {
    const { path, manifest } = each.at(-1)!
    return `${parentOf(path)} (${describeRanges(each)}, last snapshot ${manifest.bytes} bytes)`
  })
  return texts.join('; ')
}

function epochIn({ manifest }: StoredBackup): number {
  return epochOf(manifest.starts[0]!)
}

function chooseByZxid(backups: Backups, zxid: Zxid): StoredBackup {
  const plain = backups.filter(({ manifest }) => !manifest.isPartitioned)
  const chosen = plain.findLast(
    ({ manifest }) => manifest.zxid <= zxid && zxid <= manifest.ends[0]!,
  )
  if (chosen !== undefined) return chosen
  const ranges = merged(plain.map(({ manifest }) => [manifest.zxid, manifest.ends[0]!]))
  const covered = ranges.map(([from, to]) => `0x${formatZxid(from)} to 0x${formatZxid(to)}`)
  throw new BackupError(
    'BACKUP_POINT_UNREACHABLE',
    plain.length === 0
      ? `Each group of a partitioned ensemble has its own zxids, so pass --to-time. The backups can restore ${describeRanges(backups)}.`
      : `The backups do not cover zxid 0x${formatZxid(zxid)}. They can restore ${covered.join(', and ')}.`,
  )
}
