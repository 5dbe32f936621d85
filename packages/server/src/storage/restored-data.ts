/**
 * Data that `quorate restore` has put into a directory. The file `version-2/restored` holds the line "quorate/1 restored ZXID", and
 * lapses with the first write. It lets a server with `--bootstrap` create an ensemble from the data, unless the line ends with " bound":
 * then the data was restored for a configured server.
 */
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import {
  formatHardState,
  hardStateFileName,
  memberHardState,
} from '@quorate/consensus/engine/hard-state'
import { listLogs, listSnapshots, versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { writeEpoch, writeFileAtomically } from '@quorate/log/disk/epoch-files'
import { rethrow } from '@quorate/log/disk/steps'
import { epochOf, formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { readEngineMarker, readSmallFile, writeEngineMarker } from './data-engine.ts'
import type { Directories } from './log-marker.ts'

export const restoredFileName = 'restored'

type Binding = 'bound' | 'unbound'

export function restoredFileText(zxid: Zxid, binding: Binding = 'unbound'): string {
  return `quorate/1 restored ${formatZxid(zxid)}${binding === 'bound' ? ' bound' : ''}\n`
}

/** Whether the directories hold restored data, and nothing else. @throws ServerError RESTORE_UNFINISHED */
export function isJustRestored(disk: Disk, directories: Directories): boolean {
  const zxid = restoredZxidOf(disk, directories) ?? restoredZxidOf(disk, directories, 'bound')
  return zxid !== undefined
}

/**
 * The zxid of the restored data. Undefined if the directories hold anything else.
 * @throws ServerError RESTORE_UNFINISHED
 */
export function restoredZxidOf(
  disk: Disk,
  { dataDir, dataLogDir }: Directories,
  binding: Binding = 'unbound',
): Zxid | undefined {
  const directory = versionDirectory(dataDir)
  if (!existsSync(directory)) return undefined
  readEngineMarker(disk, dataDir)
  const zxid = listSnapshots(disk, directory)[0]?.zxid
  if (zxid === undefined || listLogs(disk, versionDirectory(dataLogDir)).length > 0)
    return undefined
  const isMarked =
    readSmallFile(disk, directory, restoredFileName) === restoredFileText(zxid, binding)
  return isMarked ? zxid : undefined
}

/** Stores the engine state of a member that has the restored data. It can be repeated, with any engine. The disk must be a blocking one. */
export function adoptRestoredData(
  disk: Disk,
  dataDir: string,
  member: {
    readonly zxid: Zxid
    readonly engine: ConsensusName
    readonly clusterId: string | undefined
  },
): void {
  const { zxid, engine, clusterId = randomBytes(8).toString('hex') } = member
  const directory = versionDirectory(dataDir)
  const epoch = epochOf(zxid)
  const otherEngines = engine === 'zab' ? hardStateFileName : 'acceptedEpoch'
  if (disk.list(directory).includes(otherEngines)) disk.remove(`${directory}/${otherEngines}`)
  if (engine === 'zab') {
    for (const name of ['acceptedEpoch', 'currentEpoch'] as const)
      writeEpoch(disk, directory, { name, value: epoch }, rethrow)
    return
  }
  const text = formatHardState(memberHardState({ engine, clusterId, epoch }))
  writeFileAtomically(disk, `${directory}/${hardStateFileName}`, Buffer.from(text), rethrow)
  writeEngineMarker(disk, dataDir, engine, rethrow)
}
