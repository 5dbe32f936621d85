/**
 * Keeps fencing tokens rising if a restore names only a part of a backup directory. The rest of that directory may hold the backups of
 * an ensemble that was restored from the same part before, and has issued tokens in a later epoch.
 */
import { fileSize } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import {
  backupFolderPattern,
  findBackups,
  chainPattern,
  manifestName,
  type StoredBackup,
} from '@quorate/log/backup/stored-backups'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { nameOf, parentOf } from '../paths.ts'
import { highestZxidOf } from './backup-choice.ts'
import type { RestorePorts, RestoreSource } from './restore-ports.ts'

export interface NeighbourPorts extends Pick<RestorePorts, 'files' | 'fetch' | 'warn'> {
  /** The path with its links resolved. */
  readonly targetOf: (path: string) => string
}

/** What the operator named, as absolute paths. */
interface Named {
  readonly backup: string
  readonly logs: readonly string[]
  readonly epoch: number | undefined
}

/** The highest zxid in the source, and in the backup directories that contain the inputs. What cannot be checked is only a warning. */
export async function highestZxidAround(
  { folder, sourceZxid }: RestoreSource,
  { backup, logs, epoch }: Named,
  { files: { disk }, fetch, warn, targetOf }: NeighbourPorts,
): Promise<Zxid> {
  // A link may lead into a backup directory, or out of one.
  const paths = [folder ?? backup, ...logs].flatMap((it) => [it, targetOf(it)])
  const chains = paths.flatMap((it) => chainAround(disk, it) ?? [])
  if (chains.length === 0) return sourceZxid
  const backups: StoredBackup[] = []
  const unchecked = new Set<string>()
  const namesByDirectory = Map.groupBy([...chains.map(parentOf), ...chains], targetOf)
  for (const [directory = ''] of namesByDirectory.values())
    try {
      // The manifests below the named folder are already there.
      if (!`${directory}/`.startsWith(`${backup}/`)) await fetch(directory, 'manifests')
      const found = findBackups(disk, directory)
      backups.push(...found.backups)
      for (const problem of found.problems) unchecked.add(problem)
    } catch (error) {
      if (!(error instanceof Error && 'code' in error)) throw error
      unchecked.add(`Cannot list ${directory}: ${error.message.trim().replace(/\.$/, '')}.`)
    }
  const chain = chains[0]!
  const isAlone = new Set(backups.map(({ manifest }) => manifest.history)).size <= 1
  if (isAlone && unchecked.size === 0 && parentOf(chain) !== backup)
    unchecked.add(`No other history is beside ${chain}, which may be a copy.`)
  const [reason] = unchecked
  if (reason !== undefined && epoch === undefined)
    warn(
      `The epochs of other histories could not be checked. ${reason} If this ensemble has been restored before, pass an --epoch above the one that it has reached, or fencing tokens may be issued again.`,
    )
  return backups.length === 0 ? sourceZxid : Math.max(sourceZxid, highestZxidOf(backups))
}

/** The folder of the chain that a file or folder is part of. A chain or a backup may have been renamed. */
function chainAround(disk: Disk, path: string): string | undefined {
  const name = nameOf(path)
  if (chainPattern.test(name)) return path
  const isBackup = fileSize(disk, `${path}/${manifestName}`) > 0
  if (isBackup || backupFolderPattern.test(name)) return parentOf(path)
  // Only the files of the layout count, so that an unrelated `backup.json` further up is ignored.
  const isInside = /^(?:snapshot\..+|version-2|groups|\d+)$/.test(name)
  return isInside ? chainAround(disk, parentOf(path)) : undefined
}
