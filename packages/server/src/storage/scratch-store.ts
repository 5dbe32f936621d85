/** The temporary RocksDB store in which a restore for the `rocksdb` mode prepares its tree. It lies on the disk of the restored data. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmdirSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ScratchTree } from '@quorate/log/backup/scratch-tree'
import { RocksDirectory } from './rocksdb/rocks-directory.ts'

const prefix = 'restore-scratch-'

export class ScratchStore {
  readonly tree: ScratchTree
  readonly path: string
  /** The outermost directory that was created for the store, if dataDir did not exist. */
  readonly #created: string | undefined
  readonly #directory: RocksDirectory

  /** @param budgetBytes is shared equally between the tree's cache and RocksDB */
  constructor(dataDir: string, budgetBytes: number) {
    this.#created = mkdirSync(dataDir, { recursive: true, mode: 0o700 })
    this.path = mkdtempSync(join(dataDir, prefix))
    this.#directory = new RocksDirectory({ dataDir: this.path, budgetBytes })
    try {
      this.tree = new ScratchTree(this.#directory.create(), budgetBytes / 2)
    } catch (error) {
      this.remove()
      throw error
    }
  }

  remove(): void {
    this.#directory.close()
    // RocksDirectory may still be deleting files in the background.
    rmSync(this.path, { recursive: true, force: true, maxRetries: 5 })
    if (this.#created === undefined) return
    for (let path = dirname(this.path); path.startsWith(this.#created); path = dirname(path))
      if (existsSync(path) && readdirSync(path).length === 0) rmdirSync(path)
  }
}

/** Removes the stores of restores that were killed. The data directory must be locked. */
export function removeScratchStores(dataDir: string, inUse?: ScratchStore): void {
  for (const name of readdirSync(dataDir)) {
    const path = join(dataDir, name)
    if (name.startsWith(prefix) && path !== inUse?.path)
      rmSync(path, { recursive: true, force: true })
  }
}
