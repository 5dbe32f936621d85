/**
 * Keeps fencing tokens rising if a restore names only a part of a backup directory. The rest of that directory may hold the backups of
 * an ensemble that was restored from the same part before, and has issued tokens in a later epoch.
 */
import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import {
  backupFolderPattern,
  findBackups,
  historyPattern,
  manifestName,
  type StoredBackup,
} from '@quorate/log/internal'
import type { Zxid } from '@quorate/protocol'
import { ifReadable } from '@quorate/protocol/internal'
import { toolDisk } from '../files/tool-disk.ts'
import { reasonOf } from '../reporting.ts'
import type { Source } from './load-source.ts'
import type { SourcePorts } from './local-source.ts'
import type { RestoreRequest } from './restoration.ts'
import { highestZxidOf } from './scheduled-backups.ts'

/** The highest zxid in the backup directories that contain the inputs, or 0. What cannot be checked is only a warning. */
export async function highestZxidBeside(
  { folder }: Source,
  { backup, logs, epoch }: RestoreRequest,
  { fetch, warn }: SourcePorts,
): Promise<Zxid> {
  const inputs = [folder ?? backup, ...logs]
  // A link may lead into a backup directory, or out of one.
  const paths = inputs.flatMap((it) => [resolve(it), targetOf(it)])
  const histories = paths.flatMap((it) => historyAround(it) ?? [])
  if (histories.length === 0) return 0
  const backups: StoredBackup[] = []
  const unchecked = new Set<string>()
  for (const directory of distinct([...histories.map((it) => dirname(it)), ...histories]))
    try {
      // The manifests below the named folder are already there.
      if (!`${directory}/`.startsWith(`${resolve(backup)}/`)) await fetch(directory, 'manifests')
      const found = findBackups(toolDisk, directory)
      backups.push(...found.backups)
      for (const problem of found.problems) unchecked.add(problem)
    } catch (error) {
      if (!(error instanceof Error && 'code' in error)) throw error
      unchecked.add(`Cannot list ${directory}: ${reasonOf(error)}.`)
    }
  const history = histories[0]!
  const isAlone = new Set(backups.map(({ manifest }) => manifest.history)).size <= 1
  if (isAlone && unchecked.size === 0 && dirname(history) !== resolve(backup))
    unchecked.add(`No other history is beside ${history}, which may be a copy.`)
  const [reason] = unchecked
  if (reason !== undefined && epoch === undefined)
    warn(
      `The epochs of other histories could not be checked. ${reason} If this ensemble has been restored before, pass an --epoch above the one that it has reached, or fencing tokens may be issued again.`,
    )
  return backups.length === 0 ? 0 : highestZxidOf(backups)
}

/** The folder of the history that a file or folder is part of. A history or a backup may have been renamed. */
function historyAround(path: string): string | undefined {
  const name = basename(path)
  if (historyPattern.test(name)) return path
  if (backupFolderPattern.test(name) || isBackup(path)) return dirname(path)
  // Only the files of the layout count, so that an unrelated `backup.json` further up is ignored.
  const isInside = /^(?:snapshot\..+|version-2|groups|\d+)$/.test(name)
  return isInside ? historyAround(dirname(path)) : undefined
}

function isBackup(folder: string): boolean {
  return existsSync(join(folder, manifestName))
}

/** Keeps the first name of each directory. */
function distinct(directories: readonly string[]): readonly string[] {
  const namesByDirectory = Map.groupBy(directories, targetOf)
  return Array.from(namesByDirectory.values(), ([first]) => first!)
}

/** A file can be readable although its real path is not, such as a deleted one behind `/dev/stdin`. */
function targetOf(path: string): string {
  return ifReadable(() => realpathSync.native(path)) ?? resolve(path)
}
