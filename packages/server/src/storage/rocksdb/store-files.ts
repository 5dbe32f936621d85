/**
 * The files of the `rocksdb` storage mode. Their names alone record the state, so switching stores needs no free space.
 *
 *     store/
 *       tree.2/                 the current store: the highest number without a .new marker
 *         db/                   a RocksDB database
 *         checkpoint.1000a3f/   a copy of it at this zxid, whose table files are hard links
 *       tree.3/                 a store that is still being filled
 *       tree.3.new              its marker, which is durable before the directory is created
 *       damaged.1/              the store that the last repair replaced, with the number of that repair
 *       unmarked.1/             a store that was found beside an empty version-2
 *       trash.5c1e…/            renamed in order to be removed, not yet complete, or being sent to another server
 */
import { randomUUID } from 'node:crypto'
import { closeSync, existsSync, openSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { copyFile, link, mkdir, open, readdir, rm, rmdir, stat } from 'node:fs/promises'
import { rethrow } from '@quorate/log/disk/steps'
import { currentStoreOf, folderOf } from '@quorate/log/directory/file-kinds'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { unlessCode } from '@quorate/protocol/platform/if-readable'
import { on } from '../../disk/background-files.ts'
import { makeDurableDirectory, syncDirectory, syncNames } from '../../disk/durable-directory.ts'
import { inPoolShare } from '../../disk/pool-shares.ts'
import { withDescriptor } from '../../network/descriptor-reserve.ts'
import { releaseDatabase } from './database.ts'
import { dataDirectoryMode, dataFileMode } from '../../disk/file-modes.ts'

export function storeDirectoryOf(dataDir: string): string {
  return folderOf('otherStore', dataDir)
}

export class StoreFiles {
  readonly #root: string

  constructor(dataDir: string) {
    this.#root = storeDirectoryOf(dataDir)
  }

  exists(): boolean {
    return (
      existsSync(this.#root) && namesIn(this.#root).some((name) => /^(tree|trash)\./.test(name))
    )
  }

  /** The size of all stores and checkpoints. A file that they share counts once. What cannot be read counts as 0. */
  async measureBytes(): Promise<number> {
    const sizeByInode = new Map<number, number>()
    const paths = [this.#root]
    for (const path of paths)
      await inPoolShare(async () => {
        const stats = await stat(path)
        if (stats.isFile()) sizeByInode.set(stats.ino, stats.size)
        else for (const name of await readdir(path)) paths.push(`${path}/${name}`)
      }).catch(() => {})
    return [...sizeByInode.values()].reduce((sum, size) => sum + size, 0)
  }

  /** The number of the current store. */
  current(): number | undefined {
    return currentStoreOf(namesIn(this.#root))
  }

  /** Like {@link current}, without blocking. It returns 0 if there is no store. */
  async findCurrent(): Promise<number> {
    return currentStoreOf(await findNames(this.#root)) ?? 0
  }

  databasePath(store: number): string {
    return `${this.#path(store)}/db`
  }

  checkpointPath(store: number, zxid: Zxid): string {
    return `${this.#path(store)}/checkpoint.${zxid.toString(16)}`
  }

  /** Newest first. */
  checkpoints(store: number): Zxid[] {
    return numbersIn(namesIn(this.#path(store)), /^checkpoint\.([0-9a-f]+)$/, 16)
  }

  /** Creates the directory of a store that is not yet current. @returns its number */
  create(): number {
    makeDurableDirectory(this.#root)
    const store = (numbersIn(namesIn(this.#root), /^tree\.(\d+)/, 10)[0] ?? 0) + 1
    closeSync(withDescriptor(() => openSync(`${this.#path(store)}.new`, 'w', dataFileMode)))
    syncNames(this.#root, 'blocking', rethrow)
    makeDurableDirectory(this.databasePath(store))
    return store
  }

  /** Afterwards, the store is current unless a complete store has a higher number. */
  async markComplete(store: number): Promise<void> {
    rmSync(`${this.#path(store)}.new`)
    await syncDirectory(this.#root)
  }

  /** Removes all stores except `kept`, oldest first, so that no crash makes an older one current again. */
  removeStores(kept: ReadonlySet<number>): void {
    const names = namesIn(this.#root)
    for (const store of storeNumbers(names).toReversed()) {
      if (kept.has(store)) continue
      releaseDatabase(this.databasePath(store))
      this.discard(this.#path(store))
      syncNames(this.#root, 'blocking', rethrow)
    }
    for (const store of numbersIn(names, /^tree\.(\d+)\.new$/, 10))
      if (!kept.has(store)) rmSync(`${this.#path(store)}.new`)
  }

  /** Keeps a closed store. A repair that is repeated keeps its first. */
  setAside({ store, repair }: { readonly store: number; readonly repair: number }): void {
    if (existsSync(`${this.#root}/damaged.${repair}`) || !existsSync(this.#path(store))) return
    releaseDatabase(this.databasePath(store))
    renameSync(this.#path(store), `${this.#root}/damaged.${repair}`)
  }

  /** Durably keeps a closed store that has lost its marker files. */
  async keepUnmarked(store: number): Promise<void> {
    const [last = 0] = numbersIn(await findNames(this.#root), /^unmarked\.(\d+)$/, 10)
    releaseDatabase(this.databasePath(store))
    renameSync(this.#path(store), `${this.#root}/unmarked.${last + 1}`)
    await syncDirectory(this.#root)
  }

  /** Removes what a crash left. No checkpoint may be in progress. */
  emptyTrash(): void {
    for (const name of namesIn(this.#root))
      if (name.startsWith('trash.')) void removeQuietly(`${this.#root}/${name}`)
  }

  /** Removes the root with its trash. It must hold no store. A root that is a mount point or a symbolic link remains. */
  async removeRoot(): Promise<void> {
    for (const name of namesIn(this.#root))
      if (name.startsWith('trash.')) await removeQuietly(`${this.#root}/${name}`)
    await rmdir(this.#root).catch(() => {})
  }

  /** Moves a directory to the trash at once, and deletes its files in the background. */
  discard(path: string): void {
    const trash = this.moveToTrash(path)
    if (trash !== undefined) void removeQuietly(trash)
  }

  moveToTrash(path: string): string | undefined {
    if (!existsSync(path)) return undefined
    const trash = this.#newTrashPath()
    renameSync(path, trash)
    return trash
  }

  /** Has `create` build a directory that the next start removes. @returns its path */
  async createTemporary(create: (path: string) => Promise<void>): Promise<string> {
    const path = this.#newTrashPath()
    try {
      await create(path)
      return path
    } catch (error) {
      void removeQuietly(path)
      throw error
    }
  }

  /** Has `create` build a durable directory elsewhere, and then moves it to `path`, replacing what is there. */
  async install(path: string, create: (path: string) => Promise<void>): Promise<void> {
    const temporary = await this.createTemporary(create)
    try {
      releaseDatabase(path)
      this.discard(path)
      renameSync(temporary, path)
    } catch (error) {
      void removeQuietly(temporary)
      throw error
    }
    await syncDirectory(path.slice(0, path.lastIndexOf('/')))
  }

  #path(store: number): string {
    return `${this.#root}/tree.${store}`
  }

  #newTrashPath(): string {
    return `${this.#root}/trash.${randomUUID()}`
  }
}

/** Whether a copy of a database needs the file. It needs no lock, no information log and no write-ahead log, which is always empty. */
export function isDatabaseFile(name: string): boolean {
  return /^(CURRENT|IDENTITY|(MANIFEST|OPTIONS)-\d+|\d+\.(sst|blob))$/.test(name)
}

/** Makes a durable copy of a closed database. RocksDB never modifies table and blob files, so the copy shares them. */
export async function copyDatabase(from: string, to: string): Promise<void> {
  await mkdir(to, dataDirectoryMode)
  for (const name of await readdir(from)) {
    const source = `${from}/${name}`
    const target = `${to}/${name}`
    if (/\.(sst|blob)$/.test(name)) await link(source, target).catch(() => copy(source, target))
    else if (isDatabaseFile(name)) await copy(source, target)
  }
  await syncDirectory(to)
}

async function copy(source: string, target: string): Promise<void> {
  await copyFile(source, target)
  const file = await open(target, 'r+')
  try {
    await file.sync()
  } finally {
    await file.close()
  }
}

/** Ignores errors, because the next start retries the removal. */
export async function removeQuietly(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true, maxRetries: 3 }).catch(() => {})
}

function namesIn(directory: string): string[] {
  return unlessCode(() => withDescriptor(() => readdirSync(directory)), 'ENOENT', 'ENOTDIR') ?? []
}

export function findNames(directory: string): Promise<string[]> {
  return inPoolShare(() => readdir(directory)).catch(on('ENOENT', () => []))
}

function storeNumbers(names: readonly string[]): number[] {
  return numbersIn(names, /^tree\.(\d+)$/, 10)
}

/** The numbers in the names that match, highest first. */
function numbersIn(names: readonly string[], pattern: RegExp, radix: number): number[] {
  return names
    .flatMap((name) => pattern.exec(name)?.[1] ?? [])
    .map((digits) => Number.parseInt(digits, radix))
    .toSorted((a, b) => b - a)
}
