/**
 * The resources that the test kit and tests replace: disks, directory locks, and connections to other servers. {@link thisMachine} is
 * the real machine; the test kit passes one that is in memory.
 */
import { randomBytes } from 'node:crypto'
import { statSync } from 'node:fs'
import { open, rm, statfs } from 'node:fs/promises'
import { connect, type NetConnectOpts, type Socket } from 'node:net'
import type { Disk } from '@quorate/log/disk/disk'
import { lockDirectories, type Releasable } from './storage/data-lock.ts'
import {
  type ConfigurationDisk,
  NodeConfigurationDisk,
} from './membership-store/configuration-disk.ts'
import { blockBytesOf } from './disk/disk-full.ts'
import { inPoolShare } from './disk/pool-shares.ts'
import { NodeDisk, type NodeDiskOptions } from './disk/node-disk.ts'
import type { ServerConfig } from '@quorate/config/server-config'
import type { LogLine } from './logging/server-log.ts'
import type { SecretDisk } from './secrets/secret-file.ts'
import type { DirectoryTree } from './storage/group-directories.ts'
import { keepInheritedFiles } from './storage/inherited-files.ts'
import type { Directories } from './storage/log-marker.ts'
import { findLostFiles } from './storage/lost-files.ts'
import { checkDataPlace, missingDataWarnings } from './storage/missing-data.ts'
import type { OpenStores } from './storage/tree-stores.ts'
import type { MemoryGauge } from './memory/process-memory.ts'
import { dataFileMode } from './disk/file-modes.ts'

export interface Machine {
  /**
   * Locks the data directory and the log directory.
   * @throws ServerError DATA_DIRECTORY_IN_USE, DATA_DIRECTORY_UNUSABLE
   */
  lock(directories: Parameters<typeof lockDirectories>[0]): Releasable
  /** Returns warnings if data seems to be missing from the directories or stored elsewhere. */
  missingDataWarnings(directories: Directories): readonly LogLine[]
  /** Throws if the server would begin an empty tree beside other data, or serve a snapshot without its log. */
  checkDataPlace(config: ServerConfig): void
  /** Returns why files seem to be missing that no durable mark describes. */
  findLostFiles(disk: Disk, directories: Directories): string | undefined
  /** Keeps the files that Apache ZooKeeper has left, and resolves with a line for the log. */
  keepInheritedFiles(config: ServerConfig): Promise<LogLine | undefined>
  /** A server opens several disks, which differ in how they sync; all show the same files. */
  openDisk(options: NodeDiskOptions): Disk
  /** The key-value stores of a data directory. It changes no file. Default: RocksDB on the real disk. */
  readonly openStores?: OpenStores
  /** Lists and removes the directories of data groups. Default: on the real disk. */
  readonly directoryTree?: DirectoryTree
  /** Measures the memory that counts against the budget. Default: that of this process. */
  readonly memory?: MemoryGauge
  /** For zoo.cfg and the files beside it. */
  readonly configurationDisk: ConfigurationDisk
  /** For `session-secret.json` and `admin-password`. Default: the real disk. */
  readonly secretDisk?: SecretDisk
  /** Free space on the disk that holds the directory; 0 if it has no free inodes. */
  freeBytes(directory: string): Promise<number>
  /** Whether `freeBytes` accounts for everything that can make a write fail, so that retries on a full disk need no back-off. */
  readonly isFreeSpaceExact?: boolean
  /** Whether so many bytes can really be written in the directory, which a quota may prevent. */
  canWrite(directory: string, sizeBytes: number): Promise<boolean>
  /** Waits between the steps of the background file check and between its looks for deleted files, and rejects when the signal aborts. Default: uses the real clock. */
  pauseFileCheck?(delayMs: number, signal: AbortSignal): Promise<void>
  /** Dials another member of the ensemble. */
  connect(serverId: number, options: NetConnectOpts): Socket
}

export const thisMachine: Machine = {
  lock: lockDirectories,
  missingDataWarnings,
  checkDataPlace,
  findLostFiles,
  keepInheritedFiles,
  openDisk: (options) => new NodeDisk(options),
  configurationDisk: new NodeConfigurationDisk('threaded'),
  freeBytes: async (directory) => {
    const { freeBytes, takesFiles } = await spaceIn(thisMachine, directory)
    return takesFiles ? freeBytes : 0
  },
  canWrite,
  connect: (_serverId, options) => connect(options),
}

export interface VolumeSpace {
  readonly freeBytes: number
  /** Further blocks that ext4 reserves for root, if the server runs as root. */
  readonly reservedBytes: number
  /** False if no inode is free. Open files can still grow. */
  readonly takesFiles: boolean
}

/** It withholds some blocks even from root. */
const ext4 = { type: 0xef53, ownBlockCount: 4_096 }
/** In a user namespace, /proc does not belong to its root. */
let procOwner: number | undefined

/** A machine with its own `freeBytes` reports nothing else. */
export async function spaceIn(machine: Machine, directory: string): Promise<VolumeSpace> {
  if (machine.freeBytes !== thisMachine.freeBytes)
    return { freeBytes: await machine.freeBytes(directory), reservedBytes: 0, takesFiles: true }
  const stats = await inPoolShare(() => statfs(directory))
  const { bavail, bfree, blocks, files, ffree } = stats
  const hasReserve =
    stats.type === ext4.type &&
    process.geteuid?.() === 0 &&
    (procOwner ??= statSync('/proc', { throwIfNoEntry: false })?.uid ?? -1) === 0
  const reservedCount = hasReserve ? Math.max(bfree - bavail - ext4.ownBlockCount, 0) : 0
  return {
    // Some FUSE file systems report no size at all.
    freeBytes: blocks === 0 ? Infinity : bavail * blockBytesOf(stats),
    reservedBytes: reservedCount * blockBytesOf(stats),
    // A file system that allocates inodes dynamically may report a total of 0.
    takesFiles: files === 0 || ffree > 0,
  }
}

const chunkBytes = 1_048_576

/**
 * Whether a temporary file of this size can be written and fsynced in the directory. `statfs` shows neither user quotas nor the limits of
 * many network file systems.
 */
export async function canWrite(directory: string, sizeBytes: number): Promise<boolean> {
  const path = `${directory}/quorate.probe`
  // A compressing file system would store zeros in no space.
  const chunk = randomBytes(chunkBytes)
  try {
    const file = await open(path, 'w', dataFileMode)
    try {
      for (let size = 0; size < sizeBytes; size += chunkBytes) await file.writeFile(chunk)
      await file.datasync()
    } finally {
      await file.close()
    }
    return true
  } catch {
    return false
  } finally {
    await rm(path, { force: true }).catch(() => {})
  }
}
