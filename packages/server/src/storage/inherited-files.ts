/**
 * Keeps the snapshots and logs that Apache ZooKeeper has written, which may be its operator's only way back in time (ADR 96).
 *
 * A start links them into the folder `inherited` before it changes anything. They then outlast purges, a snapshot from a leader and a
 * change of the storage mode, and the log in `version-2` never has a gap. The rule of removal decides when they go.
 */
import { constants } from 'node:fs'
import { copyFile, link, mkdir, rename, rm, stat } from 'node:fs/promises'
import type { ServerConfig } from '@quorate/config/server-config'
import {
  type DataFile,
  listLogs,
  listSnapshots,
  versionDirectory,
} from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { findPurgeable } from '@quorate/log/recovery/purge'
import { readDurableMark } from '@quorate/log/damage/durable-mark'
import { readRepairNote } from '@quorate/log/damage/repair-note'
import { folderOf } from '@quorate/log/directory/file-kinds'
import { describeDiskError } from '../disk/disk-full.ts'
import { syncDirectory } from '../disk/durable-directory.ts'
import { blockingDisk } from '../disk/node-disk.ts'
import type { LogLine } from '../logging/server-log.ts'
import { type Directories, readLogMarker } from './log-marker.ts'
import { findLostFiles } from './lost-files.ts'
import { dataDirectoryMode } from '../disk/file-modes.ts'

interface InheritedFiles {
  readonly snapshots: readonly DataFile[]
  readonly logs: readonly DataFile[]
}

const none: InheritedFiles = { snapshots: [], logs: [] }

/**
 * The directories must be locked. It never rejects, because the server can run without these files.
 * @returns the line for the log, if there is anything to report
 */
export async function keepInheritedFiles(config: ServerConfig): Promise<LogLine | undefined> {
  // A damaged server changes no file, and its repair keeps them all.
  if (findLostFiles(blockingDisk(), config) !== undefined) return undefined
  return await linkInheritedFiles(config)
}

/** Like {@link keepInheritedFiles}, but also if files are missing. */
export async function linkInheritedFiles(config: ServerConfig): Promise<LogLine | undefined> {
  if (config.isPurgeRequested) return undefined
  const disk = blockingDisk()
  const { dataDir, dataLogDir } = config
  const folders = [...new Set([dataDir, dataLogDir])].map((it) => folderOf('inheritedLog', it))
  let files = none
  try {
    files = inheritedFilesIn(disk, config)
    const count = files.snapshots.length + files.logs.length
    if (count === 0) return undefined
    const purgeable = purgeablePaths(disk, config)
    await keep(files.snapshots, dataDir, purgeable)
    await keep(files.logs, dataLogDir, purgeable)
    const message = `Keeping ${count} snapshots and logs of Apache ZooKeeper in ${folders.join(' and ')}. You may delete them at any time.`
    return { level: 'info', code: 'FILES_INHERITED', message }
  } catch (error) {
    // Recovery reports a directory that cannot be read.
    if (files === none) return undefined
    const message = `Cannot keep the old snapshots and logs of Apache ZooKeeper in ${folders.join(' and ')}: ${describeDiskError(error)}.`
    return { level: 'warn', code: 'FILES_INHERITED', message }
  }
}

/** The files after the last log and transaction that Quorate has recorded. Before its first start, that is all of them. */
function inheritedFilesIn(disk: Disk, { dataDir, dataLogDir }: Directories): InheritedFiles {
  const directory = versionDirectory(dataDir)
  const mark = readDurableMark(disk, directory)
  const marker = readLogMarker(dataDir)
  // The data tools leave a marker without a log, and no mark.
  const isFromTool = mark === undefined && marker !== undefined && !marker.newestLogZxid
  if (isFromTool || readRepairNote(disk, directory) !== undefined) return none
  const ownZxid = Math.max(mark?.durable ?? 0, marker?.newestLogZxid ?? 0)
  const logs = listLogs(disk, versionDirectory(dataLogDir)).filter(({ zxid }) => zxid > ownZxid)
  const snapshots = listSnapshots(disk, directory).filter(({ zxid }) => zxid >= ownZxid)
  const isFirstStart = mark === undefined && marker === undefined
  return logs.length > 0 || (isFirstStart && snapshots.length > 1) ? { snapshots, logs } : none
}

function purgeablePaths(disk: Disk, config: ServerConfig): ReadonlySet<string> {
  if (config.purgeIntervalMs === 0) return new Set()
  const files = findPurgeable({
    disk,
    dataDirectory: versionDirectory(config.dataDir),
    logDirectory: versionDirectory(config.dataLogDir),
    retainCount: config.snapRetainCount,
  })
  return new Set(files.map(({ path }) => path))
}

async function keep(
  files: readonly DataFile[],
  root: string,
  purgeable: ReadonlySet<string>,
): Promise<void> {
  if (files.length === 0) return
  const folder = folderOf('inheritedLog', root)
  // The files hold every value, so no more users may read them than before.
  const { mode } = await stat(versionDirectory(root))
  await mkdir(folder, { mode: mode & dataDirectoryMode, recursive: true })
  for (const { name, path } of files) {
    const target = `${folder}/${name}`
    await link(path, target).catch(async ({ code }: NodeJS.ErrnoException) => {
      if (code !== 'EEXIST') await moveOrCopy(path, target, purgeable.has(path))
    })
  }
  await syncDirectory(folder)
  await syncDirectory(root)
}

/** For a file system without hard links. A file that the first purge would remove needs no copy. */
async function moveOrCopy(path: string, target: string, isPurgeable: boolean): Promise<void> {
  try {
    if (isPurgeable) return await rename(path, target)
  } catch {
    // `version-2` is on a volume of its own.
  }
  try {
    await copyFile(path, target, constants.COPYFILE_FICLONE)
  } catch (error) {
    await rm(target, { force: true })
    throw error
  }
}
