/** Lists the files of one replica by kind. A file without a row in file-kinds.ts is someone else's, and is never listed. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { unlessCode } from '@quorate/protocol/platform/if-readable'
import { type DataFile, fileSize } from '../disk/data-directories.ts'
import type { Disk } from '../disk/disk.ts'
import { currentStoreOf, fileKinds, folderOf, type KindName, type Volume } from './file-kinds.ts'

export interface ReplicaPlaces {
  readonly dataDir: string
  readonly dataLogDir: string
}

export interface ListedFile extends DataFile {
  readonly kind: KindName
  readonly volume: Volume
  /** Later records of a log must be ignored. */
  readonly lastZxid: Zxid
  /** The number of the repair that set it aside, or 0. */
  readonly repair: number
}

export interface StoredFile extends ListedFile {
  /** The space that it takes. Holes take none. */
  readonly bytes: number
  readonly writtenAtMs: number
}

/** In the order of the table, and oldest first within a kind. */
export type Inventory = readonly StoredFile[]

const kindNames = Object.keys(fileKinds) as KindName[]

/** It may read through a `FetchedDisk`. `undo-1` is listed after `version-2`, so a file that is being moved is not missed. */
export function listFiles(disk: Pick<Disk, 'list'>, places: ReplicaPlaces): ListedFile[] {
  const stores = folderOf('otherStore', places.dataDir)
  const current = `${stores}/tree.${currentStoreOf(namesIn(disk, stores)) ?? 0}`
  const unclaimedByFolder = new Map<string, Set<string>>()
  const matches: { kind: KindName; volume: Volume; folder: string }[] = []
  for (const kind of kindNames)
    for (const volume of ['data', 'log'] as const) {
      const row = fileKinds[kind]
      if (row.volume !== volume && row.volume !== 'both') continue
      const root = volume === 'data' ? places.dataDir : places.dataLogDir
      const folder = { '': root, 'store/current': current }[row.folder] ?? folderOf(kind, root)
      if (!unclaimedByFolder.has(folder))
        unclaimedByFolder.set(folder, new Set(namesIn(disk, folder)))
      matches.push({ kind, volume, folder })
    }
  return matches
    .flatMap((match) => claim(unclaimedByFolder.get(match.folder)!, match))
    .filter(({ path }) => path !== current)
}

/** Takes the files of one kind out of `names`. */
function claim(
  names: Set<string>,
  { kind, volume, folder }: Pick<ListedFile, 'kind' | 'volume'> & { readonly folder: string },
): ListedFile[] {
  const files: ListedFile[] = []
  for (const name of names) {
    const match = fileKinds[kind].name.exec(name)
    const { zxid: first = '0', last, repair = 0 } = match?.groups ?? {}
    const zxid = Number.parseInt(first, 16)
    if (match === null || !Number.isSafeInteger(zxid)) continue
    const lastZxid = last === undefined ? Infinity : Number.parseInt(last, 16)
    const path = `${folder}/${name}`
    files.push({ kind, volume, name, path, zxid, lastZxid, repair: Number(repair) })
    names.delete(name)
  }
  return files.toSorted((a, b) => a.repair - b.repair || a.zxid - b.zxid)
}

/** Other errors may be transient, and a partial listing could make needed files look needless. */
export function namesIn(disk: Pick<Disk, 'list'>, folder: string): readonly string[] {
  if (folder.endsWith('/version-2')) return disk.list(folder)
  return unlessCode(() => disk.list(folder), 'ENOTDIR', 'EACCES') ?? []
}

/** For a disk that has neither holes, links nor times. */
export function withSizes(disk: Disk, files: readonly ListedFile[]): Inventory {
  return files.map((file) => ({ ...file, bytes: fileSize(disk, file.path), writtenAtMs: 0 }))
}

export function ofKind<File extends ListedFile>(
  files: readonly File[],
  ...kinds: readonly KindName[]
): File[] {
  return files.filter(({ kind }) => kinds.includes(kind))
}

/** @param volume default: both */
export function bytesOf(files: Inventory, volume?: Volume): number {
  return files.reduce((sum, it) => sum + (it.volume === (volume ?? it.volume) ? it.bytes : 0), 0)
}

/** Of files that are sorted by zxid, the index of the last one that begins at or before this zxid, or else 0. */
export function indexAt(files: readonly DataFile[], zxid: Zxid): number {
  const index = files.findLastIndex((file) => file.zxid <= zxid)
  return Math.max(index, 0)
}
