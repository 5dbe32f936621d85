/** Keeps a server from starting on a partitioned data directory without the settings that it was partitioned with. */
import type { ServerConfig } from '@quorate/config/server-config'
import { printable } from '@quorate/config/problems/config-problem'
import { partitionGuardName, versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import {
  groupsDirectory,
  type PartitionMarker,
  partitionMarkerName,
  readPartitionMarker,
  writePartitionMarker,
} from '@quorate/log/disk/partition-marker'
import { LogError } from '@quorate/log/log-error'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { describeDiskError } from '../disk/disk-full.ts'
import { whenDone } from '../disk/node-disk.ts'
import { ExitCode, ServerError } from '../lifecycle/server-error.ts'
import { type DirectoryTree, GroupDirectories } from './group-directories.ts'

const recoveryGuardName = 'recovering'

/** The file that exists while `quorate recover` changes the groups of a partitioned server. */
export function recoveryGuardPath(dataDir: string): string {
  return `${groupsDirectory(dataDir)}/${recoveryGuardName}`
}

/**
 * Changes no file. Accepts changed patterns if the server has no data groups, because the root group checks them once it has a leader.
 * @throws ServerError DATA_PARTITION_MISMATCH, RECOVERY_UNFINISHED
 */
export function checkPartitioning(disk: Disk, config: ServerConfig, tree?: DirectoryTree): void {
  const marker = markerOf(disk, config.dataDir)
  const { dataDir, dataLogDir, partitions } = config
  if (marker === undefined && partitions === undefined) return
  checkRecoveryFinished(disk, dataDir)
  const hasGroups = hasStoredGroups(new GroupDirectories(disk, config, tree))
  if (marker === undefined) {
    if (!hasGroups) return
    // A new root group would mistake these groups for its own groups with the same numbers.
    throw mismatch(
      `${groupsDirectory(dataDir)} holds data groups, but ${versionDirectory(dataDir)}/${partitionMarkerName} is missing. Restore version-2. If you removed it on purpose, move groups out of dataDir and dataLogDir too, and keep them until every group is in sync.`,
    )
  }
  const setting = printable(`quorate.partitions=${marker.patterns.join(',')}`)
  if (partitions === undefined) {
    const undo = hasGroups
      ? ''
      : ` If the ensemble has never run with the setting, delete ${versionDirectory(dataDir)}/${partitionMarkerName} and ${versionDirectory(dataLogDir)}/${partitionGuardName}.`
    throw mismatch(
      `The data in ${dataDir} is partitioned, but quorate.partitions is not set. Set ${setting}. To return to one group, then run "quorate partitions merge".${undo}`,
    )
  }
  if (!hasGroups) return
  if (marker.patterns.join() !== partitions.patterns.join())
    throw mismatch(
      `The data in ${dataDir} was partitioned with other patterns. Set ${setting}. To change the patterns, first return to one group with "quorate partitions merge".`,
    )
  const serverId = config.ensemble?.serverId ?? 0
  // A server that has yet to join has no ID, and its old data is set aside or refused.
  if (config.ensemble?.serverId === 0) return
  if (marker.serverId !== undefined && marker.serverId !== serverId)
    throw mismatch(
      `The data groups in ${dataDir} belong to ${describe(marker.serverId)}, but this is ${describe(serverId)}. Restore myid and the server lines. To move the data to other servers, use "quorate backup" and "quorate restore".`,
    )
}

/**
 * Marks the locked directories as partitioned, if the configuration is.
 * @throws ServerError DATA_DIRECTORY_UNUSABLE
 */
export async function markPartitioned(disk: Disk, config: ServerConfig): Promise<void> {
  if (config.partitions === undefined) return
  const wanted = { patterns: config.partitions.patterns, serverId: config.ensemble?.serverId ?? 0 }
  try {
    const isGuarded = disk.list(versionDirectory(config.dataLogDir)).includes(partitionGuardName)
    if (isGuarded && JSON.stringify(markerOf(disk, config.dataDir)) === JSON.stringify(wanted))
      return
    await whenDone((done) => writePartitionMarker(disk, config, wanted, done))
  } catch (cause) {
    const message = `Cannot mark ${config.dataDir} as partitioned: ${describeDiskError(cause)}. Fix the disk error and start the server again.`
    throw new ServerError('DATA_DIRECTORY_UNUSABLE', ExitCode.dataDirectory, message, { cause })
  }
}

/** @throws ServerError RECOVERY_UNFINISHED */
export function checkRecoveryFinished(disk: Disk, dataDir: string): void {
  // An unreadable directory is reported later, when the data groups start.
  const names = ifReadable(() => disk.list(groupsDirectory(dataDir))) ?? []
  if (!names.includes(recoveryGuardName)) return
  throw new ServerError(
    'RECOVERY_UNFINISHED',
    ExitCode.dataDirectory,
    `The recovery of ${dataDir} has not finished. Run the same "quorate recover" command again.`,
  )
}

function markerOf(disk: Disk, dataDir: string): PartitionMarker | undefined {
  try {
    return readPartitionMarker(disk, dataDir)
  } catch (error) {
    if (error instanceof LogError) throw mismatch(`${error.message}.`)
    // Recovery reports a directory that cannot be read.
    return undefined
  }
}

function hasStoredGroups(directories: GroupDirectories): boolean {
  // An unreadable directory is reported later, when the data groups start.
  return ifReadable(() => directories.stored().length > 0) ?? false
}

function describe(serverId: number): string {
  return serverId === 0 ? 'a standalone server' : `server ${serverId}`
}

function mismatch(message: string): ServerError {
  return new ServerError('DATA_PARTITION_MISMATCH', ExitCode.dataDirectory, message)
}
