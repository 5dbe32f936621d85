/**
 * The directory of scheduled backups. Each backup is a folder that can be restored by itself:
 *
 *     history-ID/                    one ensemble, between two restores
 *       TIME-serverN/
 *         backup.json                the manifest; a folder without it is incomplete
 *         snapshot.ZXID
 *         version-2/log.ZXID         the committed transactions after the snapshot
 *         groups/N/version-2/log.ZXID
 */
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { parseLogName, versionDirectory } from '../disk/data-directories.ts'
import type { Disk } from '../disk/disk.ts'
import { groupsDirectory } from '../disk/partition-marker.ts'
import { readFile } from '../disk/read-file.ts'
import { asError } from '../log-error.ts'

/** By group. An unpartitioned ensemble has only group 0. */
export type GroupZxids = Readonly<Record<number, Zxid>>

export interface BackupManifest {
  readonly format: 1
  /** The name of the chain's folder. */
  readonly history: string
  /** The server that took the snapshot. */
  readonly serverId: number
  readonly isPartitioned: boolean
  /** The snapshot's zxid and size. */
  readonly zxid: Zxid
  readonly bytes: number
  /** When the snapshot was complete. It holds no later transaction. */
  readonly fromMs: number
  /** The logs hold every transaction that was committed by this time. It is before `fromMs` until logs have been archived. */
  readonly untilMs: number
  /** The logs begin after these zxids. That of a later group begins after 0. */
  readonly starts: GroupZxids
  /** How far the logs reached just after `untilMs`, for the groups that existed then. The files may have later transactions. */
  readonly ends: GroupZxids
  /** These transactions were committed by `untilMs`, whatever their dates. Releases up to 0.8.0 do not write or update the field. */
  readonly committed?: GroupZxids
  /** By group, how many log files there were up to a transaction. Releases up to 0.8.0 do not write or update the field. */
  readonly logFiles?: Readonly<Record<number, { readonly count: number; readonly zxid: Zxid }>>
  /** Those of the transactions in `starts` that the logs had. Release 0.5.0 wrote neither this field nor the next. */
  readonly checksums?: Readonly<Record<number, number>>
  /** One more than that of the directory's previous backup. It orders the backups of an idle ensemble. */
  readonly sequence?: number
  /** The times that a clock shows twice, because it was set back during this backup or an earlier one. */
  readonly repeated?: { readonly fromMs: number; readonly untilMs: number }
}

export interface StoredBackup {
  readonly path: string
  readonly manifest: BackupManifest
}

export interface FoundBackups {
  /** By chain, and within each the oldest state first, whatever the clocks said. */
  readonly backups: readonly StoredBackup[]
  /** A sentence for each manifest that is damaged, unreadable or of a newer format. */
  readonly problems: readonly string[]
}

export const manifestName = 'backup.json'
/** In a server's `version-2`: which chain its data belongs to. */
export const backupRecordName = 'backups.json'
export const chainPattern: RegExp = /^history-\d{8}T\d{9}Z-[\da-f]{6}$/
export const backupFolderPattern: RegExp = /^\d{8}T\d{9}Z-server\d+$/
const manifestBytesMax = 1_048_576

export function archivedLogDirectory(backupPath: string, group: number): string {
  return versionDirectory(group === 0 ? backupPath : `${groupsDirectory(backupPath)}/${group}`)
}

/** Whether a group has fewer log files than the manifest records. @param names those in the group's folder of logs */
export function lacksLogFiles(
  { logFiles }: BackupManifest,
  group: number,
  names: readonly string[],
): boolean {
  const { count, zxid } = logFiles?.[group] ?? { count: 0, zxid: 0 }
  return names.filter((name) => (parseLogName(name) ?? Infinity) <= zxid).length < count
}

/** @param directory the backup directory, one chain in it, or one backup */
export function findBackups(disk: Disk, directory: string): FoundBackups {
  const backups: StoredBackup[] = []
  const problems: string[] = []
  const visit = (path: string, names: readonly string[]): void => {
    if (names.includes(manifestName))
      return void backups.push({ path, manifest: readManifest(disk, `${path}/${manifestName}`) })
    for (const name of names) {
      if (!chainPattern.test(name) && !backupFolderPattern.test(name)) continue
      attempt(`${path}/${name}`, () => visit(`${path}/${name}`, disk.list(`${path}/${name}`)))
    }
  }
  const attempt = (path: string, work: () => void): void => {
    try {
      work()
    } catch (error) {
      problems.push(`Cannot use ${path}: ${asError(error).message}.`)
    }
  }
  const names = disk.list(directory)
  attempt(directory, () => visit(directory, names))
  return { backups: backups.toSorted(compareBackups), problems }
}

export function compareBackups(
  { manifest: a }: StoredBackup,
  { manifest: b }: StoredBackup,
): number {
  if (a.history !== b.history) return a.history < b.history ? -1 : 1
  const order = compareZxids(a.starts, b.starts) || (a.sequence ?? 0) - (b.sequence ?? 0)
  return order || a.fromMs - b.fromMs
}

/** Orders two moments of one chain. The root group comes first, and its log records which other groups exist. */
export function compareZxids(a: GroupZxids, b: GroupZxids): number {
  const groups = Object.keys({ ...a, ...b }).map(Number)
  return groups.map((group) => (a[group] ?? 0) - (b[group] ?? 0)).find((it) => it !== 0) ?? 0
}

function readManifest(disk: Disk, path: string): BackupManifest {
  // A running server replaces the file every few seconds, so it is opened only once.
  const manifest = readFile(disk, path, (file) => {
    const bytes = new Uint8Array(Math.min(file.size(), manifestBytesMax))
    return parseManifest(utf8Decode(bytes.subarray(0, file.read(bytes, 0, bytes.length, 0))))
  })
  if (manifest !== undefined) return manifest
  throw new Error(`its ${manifestName} is damaged, or was written by a newer version of Quorate`)
}

/** Undefined unless the text is a valid manifest of format 1. */
export function parseManifest(text: string): BackupManifest | undefined {
  try {
    const found = JSON.parse(text) as BackupManifest
    const { serverId, zxid, bytes, fromMs, untilMs, starts, ends, repeated = found } = found
    const optional = [
      found.sequence ?? 0,
      ...Object.values(found.checksums ?? {}),
      ...Object.values(found.committed ?? {}),
      ...Object.values(found.logFiles ?? {}).flatMap((each) => [each.count, each.zxid]),
    ]
    const zxids = [starts, ends].flatMap((each) => [each[0], ...Object.values(each)])
    const isValid =
      found.format === 1 &&
      typeof found.history === 'string' &&
      typeof found.isPartitioned === 'boolean' &&
      [serverId, zxid, bytes, ...zxids, ...optional].every((each) =>
        isWhole(each, Number.MAX_SAFE_INTEGER),
      ) &&
      [fromMs, untilMs, repeated.fromMs, repeated.untilMs].every((each) => isWhole(each, timeMsMax))
    return isValid ? found : undefined
  } catch {
    return undefined
  }
}

/** The largest timestamp that a Date can represent. */
const timeMsMax = 8.64e15

function isWhole(value: unknown, max: number): boolean {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= max
}
