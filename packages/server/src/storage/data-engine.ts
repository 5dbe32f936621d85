/**
 * Which consensus engine a data directory belongs to (ADR 28). These files in `dataDir/version-2` decide:
 *
 *     consensusState    the hard state of Raft or Paxos, with the engine's name and the consensus ID
 *     currentEpoch      a number for Zab; otherwise a marker: "quorate/1 raft", "quorate/1 paxos" or "quorate/1 converting"
 *     conversion.json   exists while `quorate convert` has not finished with this server
 *
 * While `quorate restore` has not finished, the marker is "quorate/1 restoring" followed by the restored zxid in hex.
 *
 * A directory with data and none of the new files is Zab's. The marker is in `currentEpoch` because Apache ZooKeeper and Quorate 0.1.0
 * ignore unknown files but refuse to join an ensemble with an epoch that is not a number.
 */
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import {
  type HardState,
  hardStateFileName,
  parseHardState,
} from '@quorate/consensus/engine/hard-state'
import { listLogs, listSnapshots, versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk, Done } from '@quorate/log/disk/disk'
import { writeFileAtomically } from '@quorate/log/disk/epoch-files'
import { pendingReceivedState } from '@quorate/log/transfer/received-state'
import { readFile } from '@quorate/log/disk/read-file'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { ExitCode, ServerError } from '../lifecycle/server-error.ts'
import type { Directories } from './log-marker.ts'

export const conversionFileName = 'conversion.json'

export type EngineMarker = 'raft' | 'paxos' | 'converting'

export interface DataEngine {
  /** Undefined: no engine has stored anything, so any engine may use the directory. */
  readonly engine: ConsensusName | undefined
  readonly hardState: HardState | undefined
}

/** For damage that a member cannot repair by itself. Moving only some files would leave a voter that has forgotten what it acknowledged. */
export const rejoinAdvice =
  'Keep the files, which may be the last copy of some writes. If "quorate status" shows a leader among the other servers, move version-2 out of dataDir and dataLogDir, so that this server rejoins as an empty member. Otherwise "quorate accept-loss" continues with the data that is intact.'

/**
 * Only reads.
 * @throws ServerError CONVERSION_UNFINISHED, HARD_STATE_BAD
 */
export function readDataEngine(disk: Disk, directories: Directories): DataEngine {
  const marker = readEngineMarker(disk, directories.dataDir)
  const record = readSmallFile(disk, versionDirectory(directories.dataDir), conversionFileName)
  if (marker === 'converting' || record !== undefined) throw unfinished(directories.dataDir, record)
  return readStoredEngine(disk, directories)
}

/**
 * Like {@link readDataEngine}, but ignores a conversion that has not changed the directory yet.
 * @throws ServerError HARD_STATE_BAD
 */
export function readStoredEngine(disk: Disk, { dataDir, dataLogDir }: Directories): DataEngine {
  const directory = versionDirectory(dataDir)
  const marker = readEngineMarker(disk, dataDir)
  const hardState = readHardState(disk, directory)
  const snapshots = listSnapshots(disk, directory)
  const hasTransactions =
    snapshots.some(({ zxid }) => zxid > 0) ||
    listLogs(disk, versionDirectory(dataLogDir)).length > 0 ||
    pendingReceivedState(disk, directory) !== undefined
  if (hardState !== undefined) {
    if (hardState.standing === 'member' && !hasTransactions && snapshots.length === 0)
      throw badState(
        `${directory} has the file ${hardStateFileName} but no snapshot or log, so this server could vote without the writes that it acknowledged. Restore the files.`,
      )
    return { engine: hardState.engine, hardState }
  }
  if (marker !== undefined && hasTransactions)
    throw badState(
      `${directory} holds data of the ${marker} engine, but the file ${hardStateFileName} is missing. Restore the file.`,
    )
  const hasLeader = Number(readSmallFile(disk, directory, 'currentEpoch')) > 0
  return { engine: hasTransactions || hasLeader ? 'zab' : undefined, hardState }
}

/** @throws ServerError RESTORE_UNFINISHED; HARD_STATE_BAD for a marker of an unknown version */
export function readEngineMarker(disk: Disk, dataDir: string): EngineMarker | undefined {
  const directory = versionDirectory(dataDir)
  const text = readSmallFile(disk, directory, 'currentEpoch')
  if (text?.startsWith('quorate/') !== true) return undefined
  const marker = /^quorate\/1 (raft|paxos|converting)$/.exec(text.trimEnd())?.[1]
  if (marker !== undefined) return marker as EngineMarker
  if (readRestoreMarker(disk, dataDir) !== undefined)
    throw new ServerError(
      'RESTORE_UNFINISHED',
      ExitCode.dataDirectory,
      `The restore of ${dataDir} has not finished. Run the same "quorate restore" command again.`,
    )
  throw badState(
    `${directory}/currentEpoch contains ${JSON.stringify(text.slice(0, 40))}. It is damaged, or was written by a newer version of Quorate.`,
  )
}

export function writeEngineMarker(
  disk: Disk,
  dataDir: string,
  marker: EngineMarker,
  done: Done,
): void {
  const path = `${versionDirectory(dataDir)}/currentEpoch`
  writeFileAtomically(disk, path, Buffer.from(engineMarkerText(marker)), done)
}

export function engineMarkerText(marker: EngineMarker): string {
  return `quorate/1 ${marker}\n`
}

/** The zxid of the state that an unfinished restore is installing. */
export function readRestoreMarker(disk: Disk, dataDir: string): Zxid | undefined {
  const text = readSmallFile(disk, versionDirectory(dataDir), 'currentEpoch') ?? ''
  const hex = /^quorate\/1 restoring ([0-9a-f]{1,14})$/.exec(text.trimEnd())?.[1]
  return hex === undefined ? undefined : Number.parseInt(hex, 16)
}

export function writeRestoreMarker(disk: Disk, dataDir: string, zxid: Zxid, done: Done): void {
  const path = `${versionDirectory(dataDir)}/currentEpoch`
  writeFileAtomically(disk, path, Buffer.from(`quorate/1 restoring ${formatZxid(zxid)}\n`), done)
}

const smallFileBytesMax = 1_048_576

/** The text of a file, or undefined if it does not exist. */
export function readSmallFile(
  disk: Disk,
  directory: string,
  name: string,
  bytesMax: number = smallFileBytesMax,
): string | undefined {
  if (!disk.list(directory).includes(name)) return undefined
  return readFile(disk, `${directory}/${name}`, (file) => {
    const bytes = Buffer.alloc(Math.min(file.size(), bytesMax))
    return bytes.toString('utf8', 0, file.read(bytes, 0, bytes.length, 0))
  })
}

function readHardState(disk: Disk, directory: string): HardState | undefined {
  const text = readSmallFile(disk, directory, hardStateFileName)
  try {
    return text === undefined ? undefined : parseHardState(text)
  } catch (cause) {
    throw badState(
      `${directory}/${hardStateFileName} is damaged, or was written by a newer version of Quorate.`,
      cause,
    )
  }
}

function badState(problem: string, cause?: unknown): ServerError {
  return new ServerError('HARD_STATE_BAD', ExitCode.dataDirectory, `${problem} ${rejoinAdvice}`, {
    cause,
  })
}

function unfinished(dataDir: string, record: string | undefined): ServerError {
  return new ServerError(
    'CONVERSION_UNFINISHED',
    ExitCode.dataDirectory,
    `The conversion of ${dataDir} to another consensus engine has not finished. To finish it, run: ${commandIn(record) ?? 'quorate convert'}`,
  )
}

function commandIn(record: string | undefined): string | undefined {
  const found = ifReadable(() => JSON.parse(record ?? '') as { readonly command?: unknown })
  return typeof found?.command === 'string' ? found.command : undefined
}
