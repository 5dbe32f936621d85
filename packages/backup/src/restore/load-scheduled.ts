/** Loads the state at a point from a directory of scheduled backups. */
import { snapshotName } from '@quorate/log/disk/data-directories'
import type { StoredBackup } from '@quorate/log/backup/stored-backups'
import { readFile } from '@quorate/log/disk/read-file'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { formatTime } from '@quorate/protocol/platform/message-parts'
import { archiveCutOf } from './archive-cut.ts'
import { checkNoHiddenGap, explainGap } from './archive-gaps.ts'
import { checkOrigin, chooseBackup, highestZxidOf } from './backup-choice.ts'
import { checkClocks } from './clock-steps.ts'
import { incompleteSnapshot, loadState } from './load-state.ts'
import { describeRanges } from './restorable-times.ts'
import type { RestorePoint, RestorePorts, RestoreSource } from './restore-ports.ts'

/** The root, `/zookeeper`, and its `config` and `quota`. */
const systemNodeCount = 4

/**
 * @param found from `findBackups`, and not empty
 * @throws BackupError, or the error of a port
 */
export async function loadScheduled(
  found: readonly StoredBackup[],
  { toZxid, toTimeMs }: RestorePoint,
  ports: RestorePorts,
): Promise<RestoreSource> {
  const { files, fetch, say, warn } = ports
  const backups = await withoutRemains(found, ports)
  const chosen = await chooseBackup(backups, { toZxid, toTimeMs }, ports)
  const { path, manifest } = chosen
  const { isPartitioned, zxid, ends } = manifest
  say(`The backups can restore ${describeRanges(backups)}. Using ${path}.`)
  await fetch(path, 'logs')
  if (toTimeMs !== undefined) await checkClocks(chosen, backups, toTimeMs, ports)
  await fetch(path, 'snapshot')
  const logs = isPartitioned || ends[0]! > zxid ? [path] : []
  const cut = isPartitioned ? archiveCutOf(files, chosen, toTimeMs) : undefined
  const input = {
    snapshot: `${path}/${snapshotName(zxid)}`,
    logs,
    directories: logs,
    toZxid,
    toTimeMs,
    ...cut,
    completeZxids: ends,
    isPartitioned,
  }
  // A snapshot that is truncated between two of its sections still has valid checksums.
  const bytes = ifReadable(() => readFile(files.disk, input.snapshot, (file) => file.size()))
  if (bytes === undefined && !files.disk.list(path).includes(snapshotName(zxid)))
    throw incompleteSnapshot(input.snapshot, 'is missing')
  if (bytes !== undefined && bytes < manifest.bytes)
    throw incompleteSnapshot(input.snapshot, `has only ${bytes} of its ${manifest.bytes} bytes`)
  try {
    const { state, sourceZxid } = await loadState(input, ports)
    // A replay to a zxid needs nothing after that transaction.
    const lastZxid = state.tree.lastZxid - (toZxid === undefined ? 0 : 1)
    checkNoHiddenGap(files, chosen, (group) => cut?.boundsByGroup.get(group)?.min ?? lastZxid)
    const doubt = checkOrigin(chosen, backups, state.tree.znodes.count <= systemNodeCount)
    if (doubt !== undefined) warn(doubt)
    const { newestChangeMs } = state.summary
    if (newestChangeMs > (toTimeMs ?? Infinity))
      warn(
        `A clock was wrong: the snapshot is dated before the requested time, but has a change of ${formatTime(newestChangeMs)}. That change is restored too.`,
      )
    return { state, sourceZxid: Math.max(sourceZxid, highestZxidOf(found)), folder: path }
  } catch (error) {
    throw explainGap(files, error, { backup: chosen, all: backups })
  }
}

/** A manifest that reaches a bucket late can outlive the rest of a failed backup. It has never offered a time, so it is passed over. */
async function withoutRemains(
  found: readonly StoredBackup[],
  { files, fetch, warn }: RestorePorts,
): Promise<readonly StoredBackup[]> {
  const remains: StoredBackup[] = []
  for (const backup of found.filter(({ manifest }) => manifest.untilMs < manifest.fromMs)) {
    const { path, manifest } = backup
    await fetch(path, 'snapshot')
    if (!files.disk.list(path).includes(snapshotName(manifest.zxid))) remains.push(backup)
  }
  if (remains.length === found.length) return found
  for (const { path } of remains) warn(`Cannot use ${path}: its snapshot is missing.`)
  return found.filter((backup) => !remains.includes(backup))
}
