/**
 * Looks, before recovery, for signs that a server is about to start without some of its data.
 *
 * Recovery refuses less data than the durable mark says, logs without a snapshot, a gap in the log, files in the wrong one of the two
 * directories, and what lost-files.ts finds. {@link checkDataPlace} refuses to begin an empty tree beside data that nothing explains. Two
 * signs lead only to a warning, because they are also how an operator resets a server or rolls it back: `version-2` is empty, or it has
 * older logs and no mark.
 *
 * Compatibility: Quorate refuses to start empty when the data seems to be in another directory. ZooKeeper serves the empty tree.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, resolve } from 'node:path'
import type { ServerConfig } from '@quorate/config/server-config'
import {
  listLogs,
  listSnapshots,
  logName,
  type SnapshotFile,
  versionDirectory,
} from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { LogError } from '@quorate/log/log-error'
import { readDurableMark } from '@quorate/log/damage/durable-mark'
import { repairNoteName } from '@quorate/log/damage/repair-note'
import { currentStoreOf, folderOf } from '@quorate/log/directory/file-kinds'
import { isLogFolderLost } from '@quorate/log/directory/log-continuity'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { isDataFile } from '@quorate/replica/persistence/damage/ledger-repair'
import { withWaysOut } from '@quorate/replica/persistence/damage/verdict'
import { blockingDisk } from '../disk/node-disk.ts'
import { ExitCode, ServerError } from '../lifecycle/server-error.ts'
import type { LogLine } from '../logging/server-log.ts'
import { rejoinAdvice } from './data-engine.ts'
import { type Directories, type LogMarker, readLogMarker } from './log-marker.ts'
import { findLostFiles } from './lost-files.ts'
import { withLogAdvice } from './misplaced-log.ts'
import { recoveryFailed } from './recovery-failure.ts'
import { examineStopped } from './stopped-verdict.ts'

/** How many entries of a directory are searched for misplaced data. */
const entriesSearchedMax = 256

interface Findings extends Directories {
  readonly disk: Disk
  readonly marker: LogMarker | undefined
  readonly newestSnapshot: SnapshotFile | undefined
  readonly newestLogZxid: Zxid | undefined
}

/** The warnings for these directories. Only reads, and leaves unreadable directories for recovery to report. */
export function missingDataWarnings({ dataDir, dataLogDir }: Directories): readonly LogLine[] {
  const disk = blockingDisk()
  try {
    const found = findingsIn(disk, { dataDir, dataLogDir })
    const { newestSnapshot, newestLogZxid } = found
    // Recovery refuses logs in dataDir when dataLogDir is another directory, and its message is more precise.
    if (newestLogZxid === undefined && listLogs(disk, versionDirectory(dataDir)).length > 0)
      return []
    const isMarked = (readDurableMark(disk, versionDirectory(dataDir))?.durable ?? 0) > 0
    const isDamage = isMarked || findLostFiles(disk, found) !== undefined
    const missing = newestSnapshot ? logMissing : dataMissing
    return [dataElsewhere(found), isDamage ? undefined : missing(found)].filter(
      (line) => line !== undefined,
    )
  } catch {
    return []
  }
}

/**
 * Refuses a start that would begin an empty tree beside other data. That includes members: those that share the mistake form a quorum.
 * It also refuses a standalone server that has lost files, as its recovery would, but before the start has written anything.
 * @throws ServerError DATA_DIRECTORY_MISPLACED, RECOVERY_FAILED
 */
export function checkDataPlace(config: ServerConfig): void {
  const problem = misplacementOf(config)
  if (problem === undefined) return checkLostFiles(config)
  const message = `${problem} To start without that data, create the file ${resolve(config.dataDir, 'initialize')}.`
  throw new ServerError('DATA_DIRECTORY_MISPLACED', ExitCode.dataDirectory, message)
}

function checkLostFiles(config: ServerConfig): void {
  if (config.ensemble !== undefined) return
  const disk = blockingDisk()
  const lost = findLostFiles(disk, config)
  if (lost === undefined) return
  throw recoveryFailed(withWaysOut(new LogError('DATA_DAMAGED', withLogAdvice(disk, config, lost))))
}

function misplacementOf(config: ServerConfig): string | undefined {
  const disk = blockingDisk()
  const dataDir = resolve(config.dataDir)
  const dataLogDir = resolve(config.dataLogDir)
  const own = versionDirectory(dataDir)
  try {
    const found = findingsIn(disk, { dataDir, dataLogDir })
    if (!isEmpty(found) || existsSync(`${dataDir}/initialize`)) return undefined
    // Recovery refuses or repairs a directory that has had data.
    if (listLogs(disk, own).length > 0 || existsSync(`${own}/${repairNoteName}`)) return undefined
    if ((readDurableMark(disk, own)?.durable ?? 0) > 0) return undefined
    const isNew = found.newestSnapshot === undefined
    if (isNew && isForbidden(versionDirectory(`${dataDir}/data`)))
      return `${dataDir}/data may contain ZooKeeper data, but this user cannot read it. Correct its permissions.`
    // The first snapshot is empty, so a server that has only that one may still be missing its logs.
    const isSuspect = (place: string): boolean =>
      (isNew || listSnapshots(disk, place).length === 0) && !isExplained(dirname(place), config)
    return dataElsewhere(found, isSuspect)?.message
  } catch {
    // Recovery reports a directory that cannot be read.
    return undefined
  }
}

/** Whether a directory is known to hold set-aside files, a backup, or the data of another member or program. */
function isExplained(directory: string, { ensemble }: ServerConfig): boolean {
  if (/^(?:retired|replaced-\d+)$/.test(basename(directory)) || directory === tmpdir()) return true
  if (existsSync(`${directory}/backup.json`)) return true
  const id = Number(ifReadable(() => readFileSync(`${directory}/myid`, 'utf8')))
  return id !== ensemble?.serverId && ensemble?.membershipFiles.found.memberById.has(id) === true
}

function isForbidden(directory: string): boolean {
  try {
    readdirSync(directory)
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES' && existsSync(dirname(directory))
  }
}

/** For `quorate server --check`: the damage that shows without loading the history. A starting server reports it by itself. */
export function damageWarnings(disk: Disk, places: Directories): readonly LogLine[] {
  const sign = findLostFiles(disk, places) ?? signOfDamage(disk, places)?.replace(/\.$/, '')
  if (sign === undefined) return []
  const reason = withLogAdvice(disk, places, sign)
  const message = `This server may not trust its data: ${reason}. A member then repairs itself from a quorum of its peers. Without one, put the files back, restore a backup, or run "quorate accept-loss".`
  return [{ level: 'warn', code: 'DATA_DAMAGED', message }]
}

function signOfDamage(disk: Disk, places: Directories): string | undefined {
  const directory = versionDirectory(places.dataDir)
  const isMarked = readDurableMark(disk, directory) !== undefined
  if (!isMarked && !namesIn(disk, directory).includes(repairNoteName)) return undefined
  try {
    if (examineStopped(disk, places).length === 0) return undefined
    const found = findingsIn(disk, places)
    return found.newestSnapshot ? signOfMissingLog(found) : `${directory} has no snapshot`
  } catch (error) {
    return (error as Error).message.replace(` ${rejoinAdvice}`, '')
  }
}

function findingsIn(disk: Disk, { dataDir, dataLogDir }: Directories): Findings {
  const newestSnapshot = listSnapshots(disk, versionDirectory(dataDir))[0]
  const newestLogZxid = listLogs(disk, versionDirectory(dataLogDir)).at(-1)?.zxid
  return {
    disk,
    dataDir,
    dataLogDir,
    marker: readLogMarker(dataDir),
    newestSnapshot,
    newestLogZxid,
  }
}

function logMissing(found: Findings): LogLine | undefined {
  const sign = signOfOlderLog(found)
  if (sign === undefined) return undefined
  const { dataDir, dataLogDir } = found
  return {
    level: 'warn',
    code: 'LOG_FILES_MISSING',
    message: `Transaction log files are missing: ${sign}. Acknowledged writes after ${found.newestSnapshot!.name} may be absent from this server. Unless you have rolled the data back, stop the server and check dataLogDir and that its volume is mounted.`,
    fields: { dataDir, dataLogDir },
  }
}

function signOfOlderLog({ dataLogDir, marker, newestLogZxid = -1 }: Findings): string | undefined {
  if (marker?.newestLogZxid === undefined || newestLogZxid >= marker.newestLogZxid) return undefined
  const written = `${versionDirectory(marker.dataLogDir)}/${logName(marker.newestLogZxid)}`
  return `this server last wrote ${written}, but ${versionDirectory(dataLogDir)} has neither that file nor a newer one`
}

function signOfMissingLog(found: Findings): string | undefined {
  const { disk, dataLogDir, marker, newestSnapshot, newestLogZxid } = found
  const directory = versionDirectory(dataLogDir)
  const older = signOfOlderLog(found)
  if (older !== undefined) return older
  if (newestLogZxid !== undefined) return undefined
  if (isLogFolderLost(disk, found)) return `dataDir has a snapshot, but ${directory} does not exist`
  // The marker confirms that there was no log, as on a follower that has only received a snapshot.
  if (marker !== undefined || newestSnapshot!.zxid === 0) return undefined
  return `dataDir has a snapshot, but ${directory} has no log file`
}

function dataMissing(found: Findings): LogLine | undefined {
  const { disk, dataDir, dataLogDir, marker, newestLogZxid } = found
  if (newestLogZxid !== undefined || marker?.newestLogZxid === undefined) return undefined
  const directory = versionDirectory(dataDir)
  const stores = folderOf('unmarkedStore', dataDir)
  const hasStore = currentStoreOf(namesIn(disk, stores)) !== undefined
  const kept = hasStore
    ? ` Its RocksDB store is kept as ${stores}/unmarked.N while there is space.`
    : ''
  return {
    level: 'warn',
    code: 'DATA_FILES_MISSING',
    message: `${directory} has no snapshot and there is no transaction log, but this server has had data before. The server starts with an empty database; an ensemble member then copies the leader's data.${kept} Unless you removed the files on purpose, stop the server and check dataDir, dataLogDir and their volumes.`,
    fields: { dataDir, dataLogDir },
  }
}

function isEmpty({ newestLogZxid, newestSnapshot }: Findings): boolean {
  return newestLogZxid === undefined && (newestSnapshot?.zxid ?? 0) === 0
}

function dataElsewhere(
  found: Findings,
  isSuspect: (place: string) => boolean = () => true,
): LogLine | undefined {
  const { disk, dataDir, dataLogDir } = found
  const own = [versionDirectory(dataDir), versionDirectory(dataLogDir)]
  for (const [key, directory] of [
    ['dataDir', dataDir],
    ['dataLogDir', dataLogDir],
  ] as const) {
    // A server with data of its own may have backups nearby, but a path that ends in version-2 remains a mistake.
    const suspects = basename(directory) === 'version-2' ? [directory] : []
    const place = (isEmpty(found) ? placesNear(disk, directory) : suspects).find(
      (each) => !own.includes(each) && namesIn(disk, each).some(isDataFile) && isSuspect(each),
    )
    if (place === undefined) continue
    const remedy =
      basename(place) === 'version-2'
        ? `set ${listSnapshots(disk, place).length > 0 ? key : 'dataLogDir'}=${dirname(place)}`
        : `move the files to ${versionDirectory(directory)}`
    return {
      level: 'warn',
      code: 'DATA_FOUND_ELSEWHERE',
      message: `${place} contains snapshots or transaction logs that this server does not load, because ${key} is ${directory} and data is read from its subdirectory version-2. If they are this server's data, ${remedy}.`,
      fields: { dataDir, dataLogDir, found: place },
    }
  }
  return undefined
}

/** Where the files are if the configured path is one level too deep or too shallow, or is a volume that Bitnami's image had at /bitnami. */
function placesNear(disk: Disk, directory: string): readonly string[] {
  const children = [...namesIn(disk, directory).slice(0, entriesSearchedMax), 'zookeeper/data']
  return [
    directory,
    ...children.map((name) => versionDirectory(`${directory}/${name}`)),
    versionDirectory(dirname(directory)),
  ]
}

function namesIn(disk: Disk, directory: string): readonly string[] {
  // It is a file, or belongs to another user.
  return ifReadable(() => disk.list(directory)) ?? []
}
