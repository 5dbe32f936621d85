/** Keeps a server from starting on the data of another consensus engine or another ensemble. */
import type { EnsembleConfig } from '@quorate/config/ensemble/ensemble-config'
import type { ServerConfig } from '@quorate/config/server-config'
import { hardStateFileName } from '@quorate/consensus/engine/hard-state'
import { listSnapshots, versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import type { Step } from '@quorate/log/disk/steps'
import { readDurableMark } from '@quorate/log/damage/durable-mark'
import { repairNoteName } from '@quorate/log/damage/repair-note'
import { isLogFolderLost } from '@quorate/log/directory/log-continuity'
import { describeDiskError } from '../disk/disk-full.ts'
import { whenDone } from '../disk/node-disk.ts'
import { ExitCode, ServerError } from '../lifecycle/server-error.ts'
import {
  type DataEngine,
  readDataEngine,
  readSmallFile,
  rejoinAdvice,
  writeEngineMarker,
} from './data-engine.ts'
import type { DirectoryTree } from './group-directories.ts'
import type { Directories } from './log-marker.ts'
import { withLogAdvice } from './misplaced-log.ts'
import { checkPartitioning, markPartitioned } from './partition-check.ts'

/** The directories of one replica, and the engine that is to use them. */
export interface EngineClaim extends Directories {
  /** Undefined on a standalone server. */
  readonly ensemble: Pick<EnsembleConfig, 'consensus' | 'clusterId'> | undefined
}

/**
 * Only reads, and leaves unreadable directories, and damage that the replica can repair, for recovery to report.
 * @throws ServerError DATA_ENGINE_MISMATCH, DATA_CLUSTER_MISMATCH, CONVERSION_UNFINISHED, HARD_STATE_BAD
 */
export function checkDirectoryEngine(disk: Disk, config: EngineClaim): void {
  try {
    checkFiles(disk, config)
  } catch (error) {
    if (!isRepairable(disk, config, error as ServerError)) throw error
  }
}

/** Whether the replica finds this damage too. It needs a mark from the same engine, or logs that have outlived all of dataDir. */
function isRepairable(disk: Disk, config: EngineClaim, { code }: ServerError): boolean {
  const { dataDir, dataLogDir, ensemble } = config
  const { consensus = 'zab' } = ensemble ?? {}
  if (consensus === 'zab' || (code !== 'HARD_STATE_BAD' && code !== 'DATA_ENGINE_MISMATCH'))
    return false
  const directory = versionDirectory(dataDir)
  const names = disk.list(directory)
  // The directory is Zab's or another engine's, whatever a mark from before a conversion says.
  const hasState = names.includes('acceptedEpoch') || names.includes(hardStateFileName)
  if (code === 'DATA_ENGINE_MISMATCH' && hasState) return false
  const mark = readDurableMark(disk, directory)
  // A mark without a transaction does not reveal that all snapshots are missing.
  if (mark?.engine === consensus)
    return (
      mark.durable > 0 ||
      names.includes(repairNoteName) ||
      listSnapshots(disk, directory).length > 0
    )
  return !hasState && dataLogDir !== dataDir && listSnapshots(disk, directory).length === 0
}

function checkFiles(disk: Disk, config: EngineClaim): void {
  const found = ifReadable(() => readDataEngine(disk, config))
  if (found?.engine === undefined) return
  if (found.engine !== (config.ensemble?.consensus ?? 'zab')) throw otherEngine(config, found)
  const { hardState } = found
  if (hardState?.standing !== 'member') return
  if (ifReadable(() => isLogFolderLost(disk, config)) === true) throw logDirectoryLost(disk, config)
  const expected = config.ensemble?.clusterId
  if (expected === undefined || hardState.clusterId === expected) return
  throw new ServerError(
    'DATA_CLUSTER_MISMATCH',
    ExitCode.dataDirectory,
    `The data in ${config.dataDir} has consensus ID ${hardState.clusterId}, but quorate.clusterId is ${expected}. Check dataDir and its volume, or correct quorate.clusterId.`,
  )
}

/**
 * Checks a server's locked directories, and marks them for its engine and as partitioned if it is.
 * @throws ServerError as {@link claimEngine} and {@link checkPartitioning}
 */
export async function claimDirectory(
  disk: Disk,
  config: ServerConfig,
  tree?: DirectoryTree,
): Promise<void> {
  checkPartitioning(disk, config, tree)
  await claimEngine(disk, config)
  await markPartitioned(disk, config)
}

/**
 * Checks the directories of one replica, and marks them for the configured engine.
 * @throws ServerError DATA_DIRECTORY_UNUSABLE, and as {@link checkDirectoryEngine}
 */
export async function claimEngine(disk: Disk, config: EngineClaim): Promise<void> {
  const { dataDir, ensemble } = config
  const consensus = ensemble?.consensus ?? 'zab'
  const directory = versionDirectory(dataDir)
  checkDirectoryEngine(disk, config)
  const text = ifReadable(() => readSmallFile(disk, directory, 'currentEpoch')) ?? ''
  if ((/^quorate\/1 (\w+)\s*$/.exec(text)?.[1] ?? 'zab') === consensus) return
  const mark: Step = (done) => {
    if (consensus === 'zab') {
      // Another engine was configured before, but never stored anything.
      disk.remove(`${directory}/currentEpoch`)
      disk.syncNames(directory, done)
    } else {
      disk.makeDirectory(directory)
      writeEngineMarker(disk, dataDir, consensus, done)
    }
  }
  await whenDone(mark).catch((cause: unknown) => {
    const message = `Cannot write ${directory}/currentEpoch: ${describeDiskError(cause)}. Fix the disk error and start the server again.`
    throw new ServerError('DATA_DIRECTORY_UNUSABLE', ExitCode.dataDirectory, message, { cause })
  })
}

function logDirectoryLost(disk: Disk, places: Directories): ServerError {
  const problem = `${versionDirectory(places.dataLogDir)} does not exist, so this server could vote without the writes that it acknowledged. ${rejoinAdvice}`
  return new ServerError(
    'HARD_STATE_BAD',
    ExitCode.dataDirectory,
    withLogAdvice(disk, places, problem),
  )
}

function ifReadable<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (error instanceof ServerError) throw error
    return undefined
  }
}

function otherEngine(
  { dataDir, ensemble }: EngineClaim,
  { engine, hardState }: DataEngine,
): ServerError {
  const identity = hardState?.standing === 'member' ? ` (consensus ID ${hardState.clusterId})` : ''
  const wanted = ensemble?.consensus ?? 'zab'
  const conflict =
    ensemble === undefined
      ? 'this server is standalone. Restore its server lines'
      : `quorate.consensus is ${wanted}. Set quorate.consensus=${engine}`
  return new ServerError(
    'DATA_ENGINE_MISMATCH',
    ExitCode.dataDirectory,
    `The data in ${dataDir} belongs to the ${engine} engine${identity}, but ${conflict}, or stop the ensemble and run "quorate convert --to ${wanted}".`,
  )
}
