/** Loads the state to restore: the backup, advanced by the logs if there are any. */
import { existsSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import {
  BackupError,
  type BackupSource,
  BackupState,
  type Disk,
  replayLogsInSteps,
  runSettling,
  type ScratchTree,
  snapshotName,
  versionDirectory,
} from '@quorate/log'
import {
  backupFolderPattern,
  findBackups,
  type GroupZxids,
  type StoredBackup,
} from '@quorate/log/internal'
import { findGroupFolders, PointInTime, type ReplayedGroup } from '@quorate/partition/internal'
import { formatZxid, type Zxid } from '@quorate/protocol'
import { markedZxidsIn } from '@quorate/server/internal'
import { backupPorts } from '../files/checkpoint-source.ts'
import { dataDirectoryOf } from '../files/data-directory.ts'
import { PinnedDisk } from '../files/pinned-disk.ts'
import { showLoad, withDiskProgress } from '../files/tool-disk.ts'
import { counted, formatTime, type Messages, type Progress, type Reporter } from '../reporting.ts'
import { checkWhole } from './source-damage.ts'
import { type ArchiveCut, archiveCutOf } from './archive-cut.ts'
import { checkClocks } from './clock-steps.ts'
import type { SourcePorts } from './local-source.ts'
import type { RestoreRequest } from './restoration.ts'
import {
  checkOrigin,
  chooseBackup,
  describeRanges,
  explainGap,
  highestZxidOf,
} from './scheduled-backups.ts'

const replayLabel = 'Replaying the logs'
/** The root, `/zookeeper`, and its `config` and `quota`. */
const systemNodeCount = 4
/** A command with temporary files handles signals on the event loop. */
const pause = (): Promise<void> => setImmediate()

export interface Source {
  readonly state: BackupState
  /** The highest zxid in the backup and the logs. */
  readonly sourceZxid: Zxid
  /** The folder of the scheduled backup, if the state comes from one. */
  readonly folder?: string
}

type SourceRequest = Pick<RestoreRequest, 'backup' | 'logs' | 'toZxid' | 'toTimeMs'>

/** A snapshot file or a data directory, and the logs to replay on it. */
interface Input extends SourceRequest {
  readonly disk: Disk
  /** For archived logs: how far each group's log must reach. */
  readonly completeZxids?: GroupZxids
  readonly boundsByGroup?: ArchiveCut['boundsByGroup']
  /** Whether a manifest says that the snapshot has a cut section. */
  readonly isPartitioned?: boolean
}

export interface Loading extends Reporter, SourcePorts {
  /** Undefined loads the tree into memory. */
  readonly scratch: ScratchTree | undefined
}

/** @throws BackupError, or the error of the scratch store */
export async function loadSource(options: SourceRequest, loading: Loading): Promise<Source> {
  const { backup, logs } = options
  if (!existsSync(`${backup}/.`)) return await loadPinned(options, loading)
  const { backups, problems } = findBackups(backupPorts.disk, resolve(backup))
  for (const problem of problems) loading.warn(problem)
  if (backups.length > 0) return await loadScheduled(backups, options, loading)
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
async function loadPinned(options: SourceRequest, loading: Loading): Promise<Source> {
  const { backup: dataDir, logs } = options
  const disk = new PinnedDisk()
  try {
    // The root group comes first, because its log says how far the others must reach.
    const directories =
      logs.length === 0 ? [] : [...snapshotDirectoriesOf(dataDir), ...logs.map((it) => resolve(it))]
    for (const folders of findGroupFolders(disk, directories).values())
      for (const folder of folders) disk.pin(folder)
    if (logs.length === 1 && [dataDir, logs[0]!].every((it) => existsSync(versionDirectory(it))))
      checkWhole(disk, { dataDir, dataLogDir: logs[0]! }, options)
    return await load({ ...options, disk }, loading)
  } catch (error) {
    if (error instanceof BackupError && disk.hasChanged)
      error.message +=
        ' A running server has changed these files meanwhile. Try again, or use "quorate backup".'
    throw error
  } finally {
    disk.close()
  }
}

async function loadScheduled(
  backups: readonly StoredBackup[],
  options: SourceRequest,
  loading: Loading,
): Promise<Source> {
  if (options.logs.length > 0)
    throw new BackupError(
      'BACKUP_AMBIGUOUS',
      'Scheduled backups have their own logs. Omit --logs, or name one snapshot file in place of the directory.',
    )
  const chosen = await chooseBackup(backups, options, loading)
  const { path, manifest } = chosen
  const { isPartitioned, zxid, ends } = manifest
  loading.say(`The backups can restore ${describeRanges(backups)}. Using ${path}.`)
  const { toZxid, toTimeMs } = options
  await loading.fetch(path, 'logs')
  if (toTimeMs !== undefined) await checkClocks(chosen, backups, toTimeMs, loading)
  await loading.fetch(path, 'snapshot')
  const input = {
    disk: backupPorts.disk,
    backup: join(path, snapshotName(zxid)),
    logs: isPartitioned || ends[0]! > zxid ? [path] : [],
    toZxid,
    toTimeMs,
    ...(isPartitioned && archiveCutOf(chosen, toTimeMs)),
    completeZxids: ends,
    isPartitioned,
  }
  // A snapshot that is truncated between two of its sections still has valid checksums.
  const bytes = statSync(input.backup, { throwIfNoEntry: false })?.size
  if (bytes === undefined) throw incomplete(input.backup, 'is missing')
  if (bytes < manifest.bytes)
    throw incomplete(input.backup, `has only ${bytes} of its ${manifest.bytes} bytes`)
  try {
    const { state, sourceZxid } = await load(input, loading)
    const doubt = checkOrigin(chosen, backups, state.tree.znodes.count <= systemNodeCount)
    if (doubt !== undefined) loading.warn(doubt)
    const { newestChangeMs } = state.summary
    if (newestChangeMs > (toTimeMs ?? Infinity))
      loading.warn(
        `A clock was wrong: the snapshot is dated before the requested time, but has a change of ${formatTime(newestChangeMs)}. That change is restored too.`,
      )
    return { state, sourceZxid: Math.max(sourceZxid, highestZxidOf(backups)), folder: path }
  } catch (error) {
    throw explainGap(error, chosen, backups)
  }
}

function incomplete(snapshot: string, problem: string): BackupError {
  return new BackupError(
    'BACKUP_DAMAGED',
    `${snapshot} ${problem}. Copy the file again, or name the folder of an earlier backup.`,
  )
}

async function load(options: Input, loading: Loading): Promise<Source> {
  const { backup, logs } = options
  const isDirectory = existsSync(`${backup}/.`)
  const point = logs.length === 0 ? undefined : pointInTime(options)
  const path = isDirectory ? point!.newestSnapshot() : backup
  const { scratch, startProgress } = loading
  const progress = startProgress('Verifying the snapshot')
  const state = await loadBackup(
    path,
    scratch,
    { disk: options.disk, read: (point ?? backupPorts).read },
    progress,
  )
  const { lastZxid, znodes } = state.tree
  const name = isDirectory ? `Snapshot ${path}` : 'Backup'
  loading.say(`${name}: zxid 0x${formatZxid(lastZxid)}, ${counted(znodes.count, 'node')}.`)
  if (point === undefined) return { state, sourceZxid: lastZxid }
  const replay = await withDiskProgress(startProgress(replayLabel), () =>
    runSettling(point.replay(state), scratch, pause),
  )
  if (replay === undefined && options.isPartitioned === true)
    throw incomplete(path, "lacks the section that records where each group's log continues")
  if (replay === undefined)
    return { state, sourceZxid: await replayOneLog(state, options, loading) }
  for (const group of replay.groups) reportGroup(group, loading)
  return { state, sourceZxid: replay.highestZxid }
}

export function loadBackup(
  path: string,
  scratch: ScratchTree | undefined,
  ports: Pick<BackupSource, 'disk' | 'read'> = backupPorts,
  progress?: Progress,
): Promise<BackupState> {
  const steps = BackupState.load({ ...backupPorts, ...ports, path }, scratch)
  const loaded = runSettling(steps, scratch, (now) => {
    if (progress) showLoad(progress, now)
    return pause()
  })
  return loaded.finally(() => progress?.end())
}

/** The snapshots of the data groups are beside that of the root group. */
function snapshotDirectoriesOf(backup: string): readonly string[] {
  if (existsSync(`${backup}/.`)) return [resolve(backup)]
  return [dirname(resolve(backup))].filter((folder) => basename(folder) === 'version-2')
}

function pointInTime(options: Input): PointInTime {
  const logs = options.logs.map((directory) => resolve(directory))
  const directories = [...logs, ...snapshotDirectoriesOf(options.backup)]
  return new PointInTime({ ...backupPorts, ...options, directories, formatTime })
}

/** @returns the highest zxid in the backup and the logs */
async function replayOneLog(
  state: BackupState,
  { disk, logs: [logs = '', other], toZxid, toTimeMs, completeZxids }: Input,
  { say, scratch, startProgress }: Loading,
): Promise<Zxid> {
  if (other !== undefined)
    throw new BackupError(
      'BACKUP_LOG_GAP',
      'The backup records no groups of a partitioned ensemble, so it takes the logs of only one server. Pass --logs once.',
    )
  const directory = existsSync(versionDirectory(logs)) ? versionDirectory(logs) : logs
  const expectedZxids = markedZxidsIn(disk, { dataDir: logs, dataLogDir: logs })
  const storedZxid = toTimeMs === undefined ? expectedZxids.at(-1) : undefined
  const limits = { toZxid, toTimeMs, expectedZxids, completeZxid: completeZxids?.[0] ?? storedZxid }
  const steps = replayLogsInSteps(state, { ...backupPorts, disk, directory, ...limits })
  const { count, lastTimeMs, highestZxid } = await withDiskProgress(
    startProgress(replayLabel),
    () => runSettling(steps, scratch, pause),
  )
  const time = lastTimeMs === undefined ? '' : ` of ${formatTime(lastTimeMs)}`
  say(
    `Replayed ${counted(count, 'transaction')}, up to zxid 0x${formatZxid(state.tree.lastZxid)}${time}.`,
  )
  return highestZxid
}

function reportGroup(replayed: ReplayedGroup, { say, warn }: Messages): void {
  const { group, folder, count, lastTimeMs, stoppedBy } = replayed
  const name = group === 0 ? 'Root group' : `Group ${group}`
  const time = lastTimeMs === undefined ? '' : `, up to ${formatTime(lastTimeMs)}`
  say(`${name}: replayed ${counted(count, 'transaction')} from ${folder}${time}.`)
  if (replayed.hasClockGoneBack)
    warn(
      `${name} may stop early, because a clock was set back: its log has later transactions that are dated before the requested time. Check with "quorate log". To include them, use a later backup, or omit --to-time.`,
    )
  if (stoppedBy !== undefined)
    warn(
      `${name} stops before the requested time. By another group's clock, a move of ${JSON.stringify(stoppedBy)} had not got that far. To include the move, pass a later time.`,
    )
}
