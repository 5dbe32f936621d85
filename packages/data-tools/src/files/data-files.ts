/** The log and snapshot files that a directory stands for on the command line of `quorate log` and `quorate snapshot`. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { listLogs, listSnapshots, versionDirectory } from '@quorate/log/disk/data-directories'
import { groupDirectory, groupsDirectory } from '@quorate/log/disk/partition-marker'
import { isBucketUrl } from '@quorate/config/storage/bucket-url'
import { dataDirectoryOf, DirectoryError, namesDirectory } from './data-directory.ts'
import { toolDisk } from './tool-disk.ts'

type FileKind = 'logs' | 'snapshots' | 'newest snapshot'

/**
 * Replaces each directory with its files: those of the root group first, and each group's oldest first.
 * @throws DirectoryError if a directory has none
 */
export function filesNamed(names: readonly string[], kind: FileKind): readonly string[] {
  if (names.some(isBucketUrl))
    throw new DirectoryError(
      'This command reads only local files. Copy them with any S3 tool, or verify a backup in a bucket with "quorate restore --dry-run".',
    )
  return names.flatMap((name) => (namesDirectory(name) ? filesIn(name, kind) : name))
}

function filesIn(name: string, kind: FileKind): readonly string[] {
  const { dataDir, dataLogDir } = dataDirectoryOf(name, 'read')
  const parent = kind === 'logs' ? dataLogDir : dataDir
  const groups = toolDisk
    .list(groupsDirectory(parent))
    .filter((each) => /^\d+$/.test(each))
    .map(Number)
    .toSorted((a, b) => a - b)
  const folders = existsSync(versionDirectory(parent))
    ? [parent, ...groups.map((group) => groupDirectory(parent, group))].map(versionDirectory)
    : [parent]
  const files = folders.flatMap((folder) => list(folder, kind))
  if (files.length > 0) return files
  const member = join(dataDir, 'server1', 'data')
  const example = existsSync(member) ? `, such as ${member}` : ''
  throw new DirectoryError(
    `${parent} has no ${kind === 'logs' ? 'transaction logs' : 'snapshots'}. Name a file, or the data directory of one server${example}.`,
  )
}

function list(folder: string, kind: FileKind): readonly string[] {
  const files =
    kind === 'logs' ? listLogs(toolDisk, folder) : listSnapshots(toolDisk, folder).toReversed()
  return files.slice(kind === 'newest snapshot' ? -1 : 0).map(({ path }) => path)
}
