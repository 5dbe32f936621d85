/** Loads the state to restore: the backup, advanced by the logs if there are any. */
import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { loadScheduled } from '@quorate/backup/restore/load-scheduled'
import { loadState } from '@quorate/backup/restore/load-state'
import { highestZxidAround } from '@quorate/backup/restore/neighbouring-backups'
import type { RestorePorts, RestoreSource } from '@quorate/backup/restore/restore-ports'
import { BackupError } from '@quorate/log/backup/backup-error'
import { BackupState } from '@quorate/log/backup/backup-state'
import { runSettling, type ScratchTree } from '@quorate/log/backup/scratch-tree'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import type { SlicedLoad } from '@quorate/log/recovery/sliced-load'
import { backupFolderPattern, findBackups } from '@quorate/log/backup/stored-backups'
import { findGroupFolders } from '@quorate/partition/restore/log-directories'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { markedZxidsIn } from '@quorate/server/storage/stopped-verdict'
import { backupPorts } from '../files/checkpoint-source.ts'
import { dataDirectoryOf } from '../files/data-directory.ts'
import { PinnedDisk } from '../files/pinned-disk.ts'
import { showLoad, withDiskProgress } from '../files/tool-disk.ts'
import { noProgress, type Progress, type Reporter } from '../reporting.ts'
import type { SourcePorts } from './local-source.ts'
import type { RestoreRequest } from './restoration.ts'
import { checkWhole } from './source-damage.ts'

/** A command with temporary files handles signals on the event loop. */
const pause = (): Promise<void> => setImmediate()

type SourceRequest = Pick<RestoreRequest, 'backup' | 'logs' | 'toZxid' | 'toTimeMs'>

export interface Loading extends Reporter, SourcePorts {
  /** Undefined loads the tree into memory. */
  readonly scratch: ScratchTree | undefined
}

/** @throws BackupError, or the error of the scratch store */
export async function loadSource(options: SourceRequest, loading: Loading): Promise<RestoreSource> {
  const { backup, logs } = options
  if (!existsSync(`${backup}/.`)) return await loadPinned(options, loading)
  const { backups, problems } = findBackups(backupPorts.disk, resolve(backup))
  for (const problem of problems) loading.warn(problem)
  if (backups.length > 0 && logs.length > 0)
    throw new BackupError(
      'BACKUP_AMBIGUOUS',
      'Scheduled backups have their own logs. Omit --logs, or name one snapshot file in place of the directory.',
    )
  if (backups.length > 0)
    return await loadScheduled(backups, options, portsOf(loading, backupPorts.disk))
  if (logs.length > 0) return await loadPinned(options, loading)
  if (!existsSync(versionDirectory(backup)) || backupFolderPattern.test(basename(backup)))
    throw new BackupError(
      'BACKUP_DAMAGED',
      `${backup} holds no complete scheduled backup. Name the whole quorate.backup.dir (in a bucket, with its prefix), a backup file or a server's data directory on disk. If each member has its own backup directory, the backups may be on another one.`,
    )
  const { dataLogDir } = dataDirectoryOf(backup, 'read')
  return await loadPinned({ ...options, logs: [dataLogDir] }, loading)
}

/** The files may be those of a running server. */
async function loadPinned(options: SourceRequest, loading: Loading): Promise<RestoreSource> {
  const { backup: dataDir, logs } = options
  const disk = new PinnedDisk()
  try {
    const logFolders = logs.map((it) => resolve(it))
    const snapshotFolders = logs.length === 0 ? [] : snapshotDirectoriesOf(dataDir)
    // The root group comes first, because its log says how far the others must reach.
    for (const folders of findGroupFolders(disk, [...snapshotFolders, ...logFolders]).values())
      for (const folder of folders) disk.pin(folder)
    if (logs.length === 1 && [dataDir, logs[0]!].every((it) => existsSync(versionDirectory(it))))
      checkWhole(disk, { dataDir, dataLogDir: logs[0]! }, options)
    const input = {
      ...options,
      snapshot: existsSync(`${dataDir}/.`) ? undefined : dataDir,
      directories: [...logFolders, ...snapshotFolders],
      markedZxidsIn: (folder: string) =>
        markedZxidsIn(disk, { dataDir: folder, dataLogDir: folder }),
    }
    return await loadState(input, portsOf(loading, disk))
  } catch (error) {
    if (error instanceof BackupError && disk.hasChanged)
      error.message +=
        ' A running server has changed these files meanwhile. Try again, or use "quorate backup".'
    throw error
  } finally {
    disk.close()
  }
}

/** The highest zxid in the source, and in the backup directories around it. */
export function highestZxidFor(
  source: RestoreSource,
  { backup, logs, epoch }: RestoreRequest,
  { fetch, warn }: SourcePorts,
): Promise<Zxid> {
  const named = { backup: resolve(backup), logs: logs.map((it) => resolve(it)), epoch }
  return highestZxidAround(source, named, { files: backupPorts, fetch, warn, targetOf })
}

/** A file can be readable although its real path is not, such as a deleted one behind `/dev/stdin`. */
function targetOf(path: string): string {
  return ifReadable(() => realpathSync.native(path)) ?? path
}

export function loadBackup(path: string, scratch: ScratchTree | undefined): Promise<BackupState> {
  return runLoad(BackupState.load({ ...backupPorts, path }, scratch), scratch, noProgress())
}

function portsOf({ say, warn, fetch, scratch, startProgress }: Loading, disk: Disk): RestorePorts {
  return {
    files: { ...backupPorts, disk },
    say,
    warn,
    fetch,
    scratch,
    runLoad: (steps) => runLoad(steps, scratch, startProgress('Verifying the snapshot')),
    runReplay: (steps) =>
      withDiskProgress(startProgress('Replaying the logs'), () =>
        runSettling(steps, scratch, pause),
      ),
  }
}

function runLoad(
  steps: SlicedLoad<BackupState>,
  scratch: ScratchTree | undefined,
  progress: Progress,
): Promise<BackupState> {
  const loaded = runSettling(steps, scratch, (now) => {
    showLoad(progress, now)
    return pause()
  })
  return loaded.finally(() => progress.end())
}

/** The snapshots of the data groups are beside that of the root group. */
function snapshotDirectoriesOf(backup: string): readonly string[] {
  if (existsSync(`${backup}/.`)) return [resolve(backup)]
  return [dirname(resolve(backup))].filter((folder) => basename(folder) === 'version-2')
}
