/** Moves a stopped replica's ledger out of the way, for a restore, a conversion, `accept-loss` or a rejoin. The disk must be a blocking one. */
import { versionDirectory } from '../disk/data-directories.ts'
import type { Disk } from '../disk/disk.ts'
import { rethrow } from '../disk/steps.ts'
import { fileKinds } from './file-kinds.ts'
import { type ListedFile, listFiles, type ReplicaPlaces } from './inventory.ts'

export interface Entries {
  /** dataDir or dataLogDir. */
  readonly root: string
  /** The root or its `version-2`. */
  readonly from: string
  readonly names: readonly string[]
}

/** The ledger's files in `version-2`, and then the other folders that hold any. A server ignores a store that no snapshot file marks. */
export function* ledgerEntries(
  disk: Disk,
  places: ReplicaPlaces,
  stays: (file: ListedFile) => boolean = () => false,
): Generator<Entries> {
  for (const isFolder of [false, true])
    for (const root of new Set([places.dataDir, places.dataLogDir])) {
      const names = new Set<string>()
      for (const file of listFiles(disk, places)) {
        const { isLedger, folder } = fileKinds[file.kind]
        const top = folder.split('/')[0]!
        if (!isLedger || stays(file) || !file.path.startsWith(`${root}/${top}/`)) continue
        if (isFolder === (top !== 'version-2')) names.add(isFolder ? top : file.name)
      }
      yield { root, from: isFolder ? root : versionDirectory(root), names: [...names] }
    }
}

/** The move is durable when this returns, and can be repeated after a crash. */
export function moveAside(
  disk: Disk,
  { from, names }: Omit<Entries, 'root'>,
  to: string,
  renamed: (name: string) => string = (name) => name,
): void {
  if (names.length > 0) disk.makeDirectory(to)
  for (const name of names)
    try {
      disk.rename(`${from}/${name}`, `${to}/${renamed(name)}`)
    } catch (error) {
      // Files reach `undo-1` by a rename or a link, so on another file system than `version-2` it has no values.
      const { code } = error as { readonly code?: unknown }
      if (name !== fileKinds.undoLog.folder || code !== 'EXDEV') throw error
    }
  // An interrupted run may have moved the files without making that durable.
  if (disk.list(to).length > 0) disk.syncNames(to, rethrow)
  disk.syncNames(from, rethrow)
}
