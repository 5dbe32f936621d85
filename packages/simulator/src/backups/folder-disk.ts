/** A `MemoryDisk` that has folders, as the directory of backups needs. */
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { DiskError } from '@quorate/log/disk/memory-file'

export class FolderDisk extends MemoryDisk {
  /** A folder also exists while it has a file, which a crash may bring back. */
  readonly #folders = new Set<string>()

  override list(folder: string): readonly string[] {
    const prefix = `${folder}/`
    const paths = [...this.paths, ...this.#folders].filter((path) => path.startsWith(prefix))
    return [...new Set(paths.map((path) => path.slice(prefix.length).split('/', 1)[0]!))]
  }

  override makeDirectory(path: string): void {
    for (let end = path.length; end > 0; end = path.lastIndexOf('/', end - 1))
      this.#folders.add(path.slice(0, end))
  }

  checkFolder(path: string): void {
    if (!this.#folders.has(path) && this.pathsBelow(path).length === 0)
      throw new DiskError('ENOENT', `there is no folder ${path}`)
  }

  /** Removes a file, or a folder with its contents. */
  removeAll(path: string): void {
    for (const file of this.has(path) ? [path] : this.pathsBelow(path)) this.remove(file)
    for (const folder of this.#folders)
      if (`${folder}/`.startsWith(`${path}/`)) this.#folders.delete(folder)
  }
}
