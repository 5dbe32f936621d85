/** What `BackupDirectory` needs from a file system or a bucket. A file appears only when it is whole and durable. */
import type { Disk } from '@quorate/log/disk/disk'
import type { StoredBackup } from '@quorate/log/backup/stored-backups'

type Awaitable<T> = T | Promise<T>

/** Rejects unless the file is an intact snapshot. */
export type Verify = (disk: Disk, path: string) => Promise<void>

export interface BackupMedium {
  /** The names in a folder, which need not exist. */
  list(folder: string): Awaitable<readonly string[]>
  /** Those in a chain's folder that have a valid manifest, oldest first. */
  backupsIn(folder: string): Awaitable<readonly StoredBackup[]>
  /** Whether the snapshot exists, with the size that the manifest records. */
  hasSnapshot(backup: StoredBackup): Awaitable<boolean>
  changedAtMs(folder: string): Awaitable<number>
  /** A disk from which this small file can be read. */
  diskWith(file: string): Awaitable<Disk>
  /** Creates a backup's folder. Fails if nothing can be written there. */
  create(folder: string): Awaitable<void>
  /** Copies one of the server's files, if `verify` accepts a file with the same bytes. @returns its size */
  copy(from: string, to: string, verify: Verify): Promise<number>
  /** Adds a file to the backup in `folder`, and never replaces one. */
  add(file: string, parts: readonly Uint8Array[], folder: string): Awaitable<void>
  /** Fails if the backup has been removed. */
  writeManifest(backup: StoredBackup, text: string): Awaitable<void>
  /** Removes a backup's folder, beginning with its manifest. */
  remove(folder: string): Promise<void>
}
