/**
 * All work on the backup directory, which is in a file system or a bucket. Its calls may block, so a server runs it in another process.
 * `stored-backups.ts` in the log package describes the layout.
 *
 * 1. A file gets its name only when it is durable, and a manifest names only files that are durable and verified.
 * 2. A log file is never changed or replaced. Of two members that continue the same log, one fails and reads the log's end again.
 * 3. Only the backups of the given chain are removed, and none whose manifest cannot be read.
 * 4. A backup that has lost its snapshot or a log file does not count towards the backups that are kept.
 */
import { checkBackupConsistent, readBackup } from '@quorate/log/backup/read-backup'
import { runSettling } from '@quorate/log/backup/scratch-tree'
import { logName, parseLogName, snapshotName } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { groupsDirectory } from '@quorate/log/disk/partition-marker'
import { LogError } from '@quorate/log/log-error'
import { LogFileReader } from '@quorate/log/txn-log/log-file-reader'
import {
  archivedLogDirectory,
  backupFolderPattern,
  lacksLogFiles,
  manifestName,
  type StoredBackup,
} from '@quorate/log/backup/stored-backups'
import {
  frameStartLength,
  logHeaderLength,
  txnZxid,
  writeLogHeader,
} from '@quorate/log/txn-log/log-format'
import { adler32 } from '@quorate/protocol/platform/adler32'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { LogCursor } from '@quorate/replica/persistence/log-page'
import { SnapshotCheck } from '@quorate/tree/snapshot/snapshot-check'
import { compactTime } from '../compact-time.ts'
import type { BackupEnvironment } from '../environment.ts'
import type { BackupMedium } from './backup-medium.ts'

export interface DirectoryParts {
  readonly directory: string
  readonly serverId: number
  readonly medium: BackupMedium
  readonly environment: Pick<BackupEnvironment, 'wallMs' | 'yieldToInput' | 'decompressor'>
}

/** A backup whose logs can be continued. */
export interface OpenBackup extends StoredBackup {
  readonly tailByGroup: Map<number, LogCursor>
  readonly fileCountByGroup: Map<number, number>
}

/** A group has no tail if the end of its log is missing or damaged. */
export interface NewestBackup extends OpenBackup {
  /** False if files of the backup are missing or damaged. */
  readonly isWhole: boolean
}

/** The memory for finding duplicate nodes and missing parents. Checksums and the digest are verified for any size. */
const structureBytesMax = 32 * 1_048_576
/** Another member's incomplete backup is removed after this long without a change. */
const abandonedAfterMs = 86_400_000

export class BackupDirectory {
  readonly #directory: string
  /** Ends the names of this server's backups. */
  readonly #suffix: string
  readonly #medium: BackupMedium
  readonly #environment: DirectoryParts['environment']

  constructor(parts: DirectoryParts) {
    this.#directory = parts.directory
    this.#suffix = `-server${parts.serverId}`
    this.#medium = parts.medium
    this.#environment = parts.environment
  }

  /** The names in the directory, which need not exist. */
  async list(): Promise<readonly string[]> {
    return await this.#medium.list(this.#directory)
  }

  async newest(chain: string): Promise<NewestBackup | undefined> {
    let found: NewestBackup | undefined
    // Files are also missing if another member has just replaced the backup with a newer one.
    while (found?.isWhole !== true) {
      const backup = (await this.#backupsOf(chain)).at(-1)
      if (backup === undefined || backup.path === found?.path) break
      found = await this.#withTails(backup)
    }
    return found
  }

  /** The chain's backups that have their snapshot, oldest first. */
  async restorable(chain: string): Promise<readonly StoredBackup[]> {
    const found: StoredBackup[] = []
    for (const backup of await this.#backupsOf(chain))
      if (await this.#medium.hasSnapshot(backup)) found.push(backup)
    return found
  }

  /** Whether the backup has its snapshot, and as many log files as its manifest records. No file is read. */
  async isWhole(backup: StoredBackup): Promise<boolean> {
    const { path, manifest } = backup
    for (const group of Object.keys(manifest.logFiles ?? {}).map(Number))
      if (
        lacksLogFiles(manifest, group, await this.#medium.list(archivedLogDirectory(path, group)))
      )
        return false
    return await this.#medium.hasSnapshot(backup)
  }

  async #withTails(backup: StoredBackup): Promise<NewestBackup> {
    const { path, manifest } = backup
    const tailByGroup = new Map<number, LogCursor>()
    const fileCountByGroup = new Map<number, number>()
    let isWhole = await this.#medium.hasSnapshot(backup)
    const listed = await this.#medium.list(groupsDirectory(path))
    const groups = [...Object.keys(manifest.starts), ...listed, ...Object.keys(manifest.ends)]
    for (const group of new Set(groups.map(Number))) {
      const names = await this.#medium.list(archivedLogDirectory(path, group))
      const zxids = names.flatMap((name) => parseLogName(name) ?? [])
      const tail = await this.#tailOf(backup, group, zxids)
      if (tail !== undefined && tail.zxid >= (manifest.ends[group] ?? 0))
        tailByGroup.set(group, tail)
      fileCountByGroup.set(group, zxids.length)
      isWhole &&= tailByGroup.has(group) && !lacksLogFiles(manifest, group, names)
    }
    return { ...backup, tailByGroup, fileCountByGroup, isWhole }
  }

  /** Removes what earlier attempts have left, and creates the folder of a new backup. @returns its path */
  async begin(chain: string): Promise<string> {
    // What cannot be removed must not prevent a backup. `prune` reports it.
    await this.#removeAbandoned(chain).catch(() => {})
    const path = `${this.#directory}/${chain}/${compactTime(this.#environment.wallMs)}${this.#suffix}`
    await this.#medium.create(path)
    return path
  }

  /** Copies a snapshot into a new backup, and verifies the copy. @returns its size */
  async store(
    path: string,
    source: { readonly path: string; readonly zxid: Zxid },
    structureBytes: number,
  ): Promise<number> {
    const { zxid } = source
    const { decompressor } = this.#environment
    const verify = async (disk: Disk, file: string): Promise<void> => {
      const check = new SnapshotCheck(Math.min(structureBytesMax, structureBytes))
      const reading = readBackup({ disk, path: file, decompressor, zxid }, check, check)
      const summary = await runSettling(reading, undefined, () => this.#environment.yieldToInput())
      checkBackupConsistent(summary, zxid)
    }
    return await this.#medium.copy(source.path, `${path}/${snapshotName(zxid)}`, verify)
  }

  /** Adds a log file with these records, which must not be empty. */
  async append(path: string, group: number, pages: readonly Uint8Array[]): Promise<void> {
    const header = new Uint8Array(logHeaderLength)
    writeLogHeader(header, 0)
    const first = txnZxid(pages[0]!, frameStartLength, pages[0]!.length)
    const file = `${archivedLogDirectory(path, group)}/${logName(first)}`
    await this.#medium.add(file, [header, ...pages], path)
  }

  async writeManifest(backup: StoredBackup): Promise<void> {
    await this.#medium.writeManifest(backup, `${JSON.stringify(backup.manifest)}\n`)
  }

  /** Removes the chain's oldest backups, except those in `keptPaths`. */
  async prune(chain: string, retainCount: number, keptPaths: readonly string[]): Promise<void> {
    const old = [...(await this.#backupsOf(chain))]
    for (let count = 0; count < retainCount && old.length > 0;)
      if (await this.isWhole(old.pop()!)) count++
    for (const { path } of old) if (!keptPaths.includes(path)) await this.remove(path)
    await this.#removeAbandoned(chain)
  }

  remove(path: string): Promise<void> {
    return this.#medium.remove(path)
  }

  async #removeAbandoned(chain: string): Promise<void> {
    const medium = this.#medium
    const parent = `${this.#directory}/${chain}`
    for (const name of await medium.list(parent)) {
      const path = `${parent}/${name}`
      if (!backupFolderPattern.test(name)) continue
      if ((await medium.list(path)).includes(manifestName)) continue
      const isOwn = name.endsWith(this.#suffix)
      if (isOwn || this.#environment.wallMs - (await medium.changedAtMs(path)) > abandonedAfterMs)
        await this.remove(path)
    }
  }

  async #backupsOf(chain: string): Promise<readonly StoredBackup[]> {
    const backups = await this.#medium.backupsIn(`${this.#directory}/${chain}`)
    return backups.filter(({ manifest }) => manifest.history === chain)
  }

  /** Undefined if the last file is damaged. @param zxids those in the names of the group's log files */
  async #tailOf(
    { path, manifest }: StoredBackup,
    group: number,
    zxids: readonly Zxid[],
  ): Promise<LogCursor | undefined> {
    const folder = archivedLogDirectory(path, group)
    if (zxids.length === 0)
      return { zxid: manifest.starts[group] ?? 0, checksum: manifest.checksums?.[group] }
    const file = `${folder}/${logName(zxids.reduce((a, b) => Math.max(a, b)))}`
    let reader: LogFileReader | undefined
    try {
      reader = new LogFileReader(await this.#medium.diskWith(file), file)
      let tail: LogCursor | undefined
      while (reader.next()) {
        const { zxid, bytes, start, end } = reader
        tail = { zxid, checksum: adler32(1, bytes, start, end) }
      }
      return reader.tail?.kind === 'clean' ? tail : undefined
    } catch (error) {
      if (error instanceof LogError) return undefined
      throw error
    } finally {
      reader?.close()
    }
  }
}
