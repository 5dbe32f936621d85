/** A `BackupDirectory` in a real file system or bucket. Its calls block. */
import * as fs from 'node:fs'
import { join } from 'node:path'
import { BackupDirectory } from '@quorate/backup/directory/backup-directory'
import { BucketMedium } from '@quorate/backup/directory/bucket-medium'
import { type BackupFiles, FileMedium } from '@quorate/backup/directory/file-medium'
import { isBucketUrl } from '@quorate/config/storage/bucket-url'
import type { Disk } from '@quorate/log/disk/disk'
import { blockBytesOf } from '../../disk/disk-full.ts'
import { blockingDisk } from '../../disk/node-disk.ts'
import { Bucket } from './bucket/bucket.ts'
import { nodeEnvironment as environment } from './node-environment.ts'

export interface DirectorySettings {
  readonly directory: string
  readonly serverId: number
  /** The server's `dataDir` and `dataLogDir`. */
  readonly dataDirectories: readonly string[]
}

const reserveBytesMax = 2 * 2 ** 30

export function openBackupDirectory(settings: DirectorySettings): BackupDirectory {
  const { directory, serverId, dataDirectories } = settings
  const serverDisk = blockingDisk()
  const medium = isBucketUrl(directory)
    ? new BucketMedium(new Bucket(), serverDisk)
    : new FileMedium({
        serverId,
        files: new NodeFiles(dataDirectories),
        serverDisk,
        clock: environment,
      })
  return new BackupDirectory({ directory, serverId, medium, environment })
}

class NodeFiles implements BackupFiles {
  readonly disk: Disk = blockingDisk()
  readonly #dataDirectories: readonly string[]

  constructor(dataDirectories: readonly string[]) {
    this.#dataDirectories = dataDirectories
  }

  link(from: string, to: string): void {
    fs.linkSync(from, to)
  }

  filesBelow(folder: string): readonly string[] {
    const entries = fs.readdirSync(folder, { recursive: true, withFileTypes: true })
    return entries.filter((it) => !it.isDirectory()).map((it) => join(it.parentPath, it.name))
  }

  remove(path: string): void {
    const isFolder = fs.lstatSync(path, { throwIfNoEntry: false })?.isDirectory() === true
    fs.rmSync(path, { recursive: isFolder, force: true })
  }

  changedAtMs(folder: string): number {
    return fs.statSync(folder).mtimeMs
  }

  checkSpace(folder: string, bytes: number): void {
    const { dev } = fs.statSync(folder)
    if (!this.#dataDirectories.some((each) => fs.statSync(each).dev === dev)) return
    const stats = fs.statfsSync(folder)
    const freeBytes = stats.bavail * blockBytesOf(stats)
    const reserveBytes = Math.min((stats.blocks * blockBytesOf(stats)) / 10, reserveBytesMax)
    if (freeBytes - bytes >= reserveBytes) return
    throw new Error(
      `it is on the disk of the server's data, which has only ${Math.floor(freeBytes / 1_048_576)} MiB left`,
    )
  }
}
